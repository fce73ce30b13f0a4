/**
 * Finds and loads the native engine (`mete_engine.node`), or collects the reasons why it is unavailable. The order is
 * that of node-gyp-build: local builds (cmake-js, then node-gyp), then a prebuilt binary of the package. It neither
 * throws nor prints: the caller uses the TypeScript engine instead and logs the reasons once. A binary of another
 * version of mete is rejected, since its interface may differ.
 */
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, relative, resolve } from 'node:path';
import { errorMessage } from '../../base/errors.js';
import { Op } from '../engine/opcodes.js';
import { findPackageFolder } from '../../base/package-folder.js';

/**
 * The addon's file system calls, which src/containers/folders uses on Linux. Each path in `paths` ends with NUL.
 * Relative paths start at the open directory `root`.
 */
export interface FileCalls {
  /** Writes five numbers for each path that exists: its inode, ctime, mtime, size and mode. Returns 0. */
  readonly stampFiles: (root: number, paths: Uint8Array, stamps: Float64Array) => number;
  /** Swaps two paths atomically; returns 0 or an errno value. */
  readonly exchangeFiles: (paths: Uint8Array) => number;
  /** The length of the names of a file's extended attributes; -1 if they are not supported. */
  readonly attributeBytes: (descriptor: number) => number;
  /** Reads and changes the first byte of a file, which must have one, through mmap(2). Returns 0 or an errno value. */
  readonly writeMapped: (descriptor: number) => number;
  /** Returns the descriptor of a new fanotify group, or -1. */
  readonly openWatch: () => number;
  /** Watches the inodes of the paths for all changes, and writes a key for each. Returns 0 or an errno value. */
  readonly watchFiles: (watch: number, root: number, paths: Uint8Array, keys: Float64Array) => number;
  /** Writes the keys of the next changes, and returns their number; -1 if some were lost. */
  readonly readWatch: (watch: number, keys: Float64Array) => number;
  /** Returns a nonblocking inotify descriptor that watches the inodes of the paths for all changes, or -1. */
  readonly openInotify: (paths: Uint8Array, count: number) => number;
}

export interface NativeAddon extends Partial<FileCalls> {
  /** The version of mete that the binary was built from. */
  readonly version: string;
  /** The last known opcode plus one. */
  readonly operations: number;
  /** The C++ version of `mix32` in src/base/mix32.ts. It takes any number modulo 2^32. */
  readonly mix32: (value: number) => number;
  /** Creates an engine; for the arguments see `EngineOptions`. */
  readonly createEngine: (
    kinds: number,
    seed: number,
    randomRoles: boolean,
    randomFrameworks: boolean,
    hierarchicalRoles: boolean,
    incremental: boolean,
  ) => NativeFunctions;
  /**
   * Acquires an exclusive flock(2) lock on an open file; returns 0 or an errno value (EWOULDBLOCK: another process has
   * it). Older addons lack this function.
   */
  readonly lockFile?: (descriptor: number) => number;
  /**
   * Sets the ACL of an open directory, so that only its owner and these users, in ascending order, can enter it;
   * returns 0 or an errno value. Older addons lack this function.
   */
  readonly admitUsers?: (descriptor: number, uids: Float64Array) => number;
  /**
   * Looks up a TCP socket by its two addresses, each followed by NUL, and their ports; without such a connection, the
   * socket that listens on the local end. Writes its state, uid, inode and cgroup id; returns 0 or an errno value.
   */
  readonly findSocket: (addresses: Uint8Array, localPort: number, remotePort: number, found: Float64Array) => number;
}

/**
 * The methods of a native engine, as in `AllocationEngine`, but with the caller's buffers, which may change between
 * calls. They throw a RangeError for an invalid number or size, a TypeError for a wrong type, and, except for `close`,
 * a TypeError after `close`. An engine that runs out of memory throws a RangeError and is closed.
 */
export interface NativeFunctions {
  /** Runs a program, and returns the length of its output. The output replaces the program in `ops` if it fits. */
  readonly apply: (ops: Float64Array, length: number) => number;
  /**
   * Applies a program, runs a cycle, and copies the grants into the buffers. Returns the number of grants, or -1 minus
   * that number if they do not fit.
   */
  readonly cycle: (run: number, allAgents: boolean, grants: Int32Array, ops: Float64Array, length: number) => number;
  /** Copies the grants of the last cycle again, and returns their number. */
  readonly fetchGrants: (grants: Int32Array) => number;
  /** Copies the output of the last cycle or program again, and returns its length. */
  readonly fetchOutput: (out: Float64Array) => number;
  readonly outputLength: () => number;
  readonly sort: (root: number, out: Int32Array) => number;
  readonly shuffle: (root: number, salt: number, out: Int32Array) => number;
  readonly readNode: (node: number, out: Float64Array) => number;
  readonly readQuota: (role: number, out: Float64Array) => number;
  readonly counters: () => { cycles: number; visits: number; clientChecks: number; grants: number; sorts: number };
  readonly close: () => void;
}

/** The addon and its file, or the reasons why it is unavailable (at least one). */
export type AddonLoad =
  { readonly addon: NativeAddon; readonly path: string } | { readonly reasons: readonly string[] };

export interface AddonLoadOptions {
  /** The package's folder. The default is the folder of this package; only then is METE_ADDON used. */
  readonly root?: string;
  /** Loads only this file. */
  readonly path?: string | undefined;
}

const FILE = 'mete_engine.node';
const OPERATIONS = Math.max(...Object.values(Op)) + 1;

/** Loads the first valid candidate and collects the errors of the others. */
export function loadAddon(options: AddonLoadOptions = {}): AddonLoad {
  const root = options.root ?? findPackageFolder();
  if (root === null) return { reasons: ['this program is a bundle, and the package mete is not installed beside it'] };
  const only = options.path ?? (options.root === undefined ? process.env['METE_ADDON'] : undefined);
  const version = versionIn(root);
  const reasons: string[] = [];
  for (const path of only === undefined || only === '' ? candidates(root) : [only]) {
    const loaded = tryLoad(root, path, version);
    if (typeof loaded !== 'string') return { addon: loaded, path };
    reasons.push(`${shorten(root, path)} ${loaded}`);
  }
  if (reasons.length === 0) reasons.push(...buildReasons(root));
  return { reasons };
}

/** The existing candidates in order of preference. */
function candidates(root: string): string[] {
  const prebuilds = join(root, 'prebuilds', `${process.platform}-${process.arch}`);
  const names = existsSync(prebuilds) ? readdirSync(prebuilds).sort() : [];
  const prebuilt = names.filter((name) => name.endsWith('.node')).map((name) => join(prebuilds, name));
  const built = [join(root, 'build/Release', FILE), join(root, 'build-gyp/build/Release', FILE)];
  return [...built.filter((path) => existsSync(path)), ...prebuilt];
}

/** Returns the loaded addon, or an error text that is meant to follow the file's name. */
function tryLoad(root: string, path: string, version: string): NativeAddon | string {
  let addon: Partial<NativeAddon> | undefined;
  try {
    addon = createRequire(resolve(root, 'package.json'))(path) as Partial<NativeAddon> | undefined;
  } catch (error) {
    const message = errorMessage(error);
    return `does not load: ${message.split('\n')[0]}`;
  }
  if (addon?.version !== version) return `is of version ${addon?.version ?? 'unknown'}, not ${version}`;
  if (addon.operations !== OPERATIONS) return 'was built from other sources; rebuild it with npm run build';
  return addon as NativeAddon;
}

/** The errors of the last build, if there was one. */
function buildReasons(root: string): string[] {
  const nothing = [`${FILE} was not built and there is no prebuilt one for ${process.platform}-${process.arch}`];
  try {
    const stamp = JSON.parse(readFileSync(join(root, 'build/addon.json'), 'utf8')) as { reasons?: unknown };
    const reasons = Array.isArray(stamp.reasons) ? stamp.reasons.map(String) : [];
    return reasons.length > 0 ? reasons : nothing;
  } catch {
    return nothing; // there was no build
  }
}

function versionIn(folder: string): string {
  try {
    return (JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as { version: string }).version;
  } catch {
    return ''; // no package.json here
  }
}

/** Makes a path relative to the package's folder if it is inside that folder. */
function shorten(root: string, path: string): string {
  const inside = relative(root, path);
  return inside.startsWith('..') ? path : inside;
}
