/**
 * The fetcher: downloads or copies the files of CommandInfo.uris into the sandbox before a command starts. Archives are
 * extracted by the system's tar and unzip.
 *
 * Everything that accesses the sandbox, or reads local files for it, runs as the user of the container. So no user gets
 * a file of another user, and no archive or link leads outside the sandbox. Downloads are stored in a directory of the
 * agent, with limits for size and time, and copied from there. Facts: `fetcher.cpp` of Mesos.
 */
import { createHash, randomUUID } from 'node:crypto';
import { chmodSync, mkdirSync, rmSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { dirname, isAbsolute, join, normalize } from 'node:path';
import { MeteError } from '../../base/errors.js';
import { timeoutSignal } from '../../base/long-timer.js';
import { displayUri } from '../../base/url-passwords.js';
import { isContent, parseClientUri, parseStoreUri } from '../../protocol/file-store.js';
import type { CommandInfo } from '../../protocol/messages/common.js';
import type { FillRequest, SentFolders } from '../folders/sent-folders.js';
import { statOnHost } from '../processes/host-files.js';
import { awaitNewest, type DatedEntry, withTimes } from './content-times.js';
import { download } from './download.js';
import { ensureTimes } from './exact-times.js';
import { createFetchCache } from './fetch-cache.js';
import { clientOrigin, openContent, type OpenContent, storeOrigin, type StoreSource } from './stored-content.js';
import { keepingAccess } from './keep-access.js';
import { runTool, type ToolOptions } from './tool.js';
import { unpackerOf } from './unpackers.js';
import type { User } from '../launch/users.js';

/** `executable` makes the file executable instead of extracting it; `extract` is true by default. */
export type FetchUri = Readonly<NonNullable<CommandInfo['uris']>[number]>;

export interface FetchOptions extends Pick<FillRequest, 'range'> {
  readonly uris: readonly FetchUri[];
  /** The sandbox. It exists and is owned by `user`. */
  readonly directory: string;
  /** Null: the user of this process. */
  readonly user: User | null;
  /** Of the framework. Only its own clients share cached parts. */
  readonly principal?: string | undefined;
  /** Cancels the fetch. */
  readonly signal: AbortSignal;
}

export interface FetcherLimits {
  /** Maximum size of a file. */
  readonly maxBytes: number;
  /** Timeout of a transfer without data. */
  readonly stallTimeoutMs: number;
  /** Timeout for all files of a container. */
  readonly totalTimeoutMs: number;
  /** Maximum size of the cache. */
  readonly maxCacheBytes: number;
}

export interface Fetcher {
  /** Fetches all files sequentially. Rejects with MeteError that names the URI and the cause. */
  fetch(options: FetchOptions): Promise<void>;
  /** The container of a sandbox has ended, or has not started. */
  ended(directory: string): void;
  /** Metrics under Mesos' names. */
  figures(): Record<string, number>;
}

const GIB = 2 ** 30;

export const DEFAULT_LIMITS: FetcherLimits = {
  maxBytes: 8 * GIB,
  stallTimeoutMs: 60_000,
  totalTimeoutMs: 1_800_000,
  maxCacheBytes: 2 * GIB,
};

function refused(uri: FetchUri, reason: string, hint: string, cause?: unknown): MeteError {
  return new MeteError('INVALID_ARGUMENT', { field: 'uri', value: displayUri(uri.value), reason, hint, cause });
}

type Location = { readonly path: string } | { readonly url: URL } | { readonly content: Uint8Array };

/** The content of a `data:` URI (RFC 2397). */
function contentOf(uri: FetchUri): Uint8Array {
  const comma = uri.value.indexOf(',');
  if (comma < 0) throw refused(uri, 'it has no comma', 'write data:,TEXT or data:;base64,DATA');
  const bytes = Buffer.from(uri.value.slice(comma + 1))
    .toString('latin1')
    .replace(/%([0-9a-f]{2})/gi, (_all, hex: string) => String.fromCharCode(parseInt(hex, 16)));
  return Buffer.from(bytes, uri.value.slice(0, comma).endsWith(';base64') ? 'base64' : 'latin1');
}

/** Parses a URI into a local path, a remote URL or its content. Throws MeteError for unsupported URIs. */
function parseLocation(uri: FetchUri): Location {
  const { value } = uri;
  if (value.startsWith('data:')) return { content: contentOf(uri) };
  if (value.startsWith('/')) return { path: value };
  const url = URL.canParse(value) ? new URL(value) : null;
  if (url?.protocol === 'http:' || url?.protocol === 'https:') return { url };
  if (value.startsWith('file:///')) return { path: value.slice('file://'.length) };
  throw refused(uri, 'unsupported URI', 'use an absolute path, or file://, http:// or https://');
}

/** The path of a file relative to the sandbox. Throws MeteError if it is outside. */
function nameOf(uri: FetchUri, place: Location): string {
  const path = 'url' in place ? place.url.pathname : 'path' in place ? place.path : '';
  const given = uri.outputFile ?? path.slice(path.lastIndexOf('/') + 1);
  const name = normalize(given);
  const leadsOut = isAbsolute(name) || name === '..' || name.startsWith('../');
  if (given === '' || name === '.' || name.endsWith('/') || leadsOut || name.includes('\0')) {
    throw refused(uri, `invalid name in the sandbox: '${given}'`, 'set output_file to a path inside the sandbox');
  }
  return name;
}

/**
 * Copies one file into the sandbox and extracts it if needed. Downloaded files are opened by the agent, since their
 * directory is not accessible to the user; local files are opened as the user.
 */
async function bring(
  uri: FetchUri,
  { from, isDownloaded }: { from: string; isDownloaded: boolean },
  name: string,
  tool: ToolOptions,
): Promise<void> {
  // The prefix `./` keeps a leading dash from being parsed as an option.
  const to = `./${name}`;
  if (dirname(name) !== '.') await runTool('mkdir', ['-p', dirname(to)], tool);
  if (isDownloaded) await runTool('cp', ['/dev/stdin', to], { ...tool, input: from });
  else await runTool('cp', [from, to], tool);
  await runTool('chmod', [uri.executable === true ? 'u+rwx,go+rx' : 'u+rw', to], tool);
  await extractFile(uri, name, tool);
}

/** Extracts a file of the sandbox if its URI and its name say so. */
async function extractFile(uri: FetchUri, name: string, tool: ToolOptions): Promise<void> {
  const to = `./${name}`;
  const unpacker = unpackerOf(uri, name);
  if (unpacker === null) return;
  const [, program, args] = unpacker;
  await keepingAccess(tool.directory, () => runTool(program, args(to), tool));
  // As in Mesos: the archive is kept, unless it is a copy of a cached file.
  if (uri.cache === true) await runTool('rm', ['-f', to], tool);
}

async function checkLocal(uri: FetchUri, path: string, maxBytes: number): Promise<void> {
  let stat;
  try {
    stat = await statOnHost(path);
  } catch (cause) {
    throw refused(uri, `it cannot be read: ${(cause as Error).message}`, 'copy the file to every agent', cause);
  }
  if (!stat.isFile) throw refused(uri, 'not a regular file', 'pack directories into an archive');
  if (stat.size <= maxBytes) return;
  throw refused(uri, `${stat.size} bytes exceed the limit of ${maxBytes}`, 'fetch a smaller file');
}

/** Files get the modes and times in the archive, but not its owner. */
const UNPACK_CONTENT = ['-x', '-p', '-o', '-f', '-'];

async function unpackContent(
  uri: FetchUri,
  { archive, ages }: OpenContent,
  newestMs: number,
  tool: ToolOptions,
): Promise<void> {
  const entries: DatedEntry[] = [];
  const input = withTimes(archive, ages, newestMs, (entry) => entries.push(entry));
  await runTool('tar', UNPACK_CONTENT, { ...tool, input });
  await ensureTimes(tool.directory, entries);

  // Clients of 0.7.0 set `extract` on all their contents, which have no file.
  if (uri.extract === true && uri.outputFile !== undefined) await extractFile(uri, nameOf(uri, { path: '' }), tool);
}

/** Whether a file came with the job. It is then the same at each fetch, and for each user. */
export function isSent(uri: FetchUri): boolean {
  return isContent(uri) || uri.value.startsWith('data:');
}

/** Names the files of a user if they are the same at each fetch. It covers the tickets, and so the access to them. */
function keyOf(uris: readonly FetchUri[], user: User | null): string | null {
  if (!uris.every(isSent)) return null;

  return createHash('sha256')
    .update(JSON.stringify([user?.uid, user?.gid, uris]))
    .digest('hex');
}

/** Creates a fetcher with its own directory, which is emptied first. Without `source` it cannot read the store. */
export function createFetcher(
  directory: string,
  more: Partial<FetcherLimits> = {},
  source?: StoreSource,
  folders?: SentFolders,
): Fetcher {
  const limits = { ...DEFAULT_LIMITS, ...more };
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  // Other users can traverse the directory but not list it.
  chmodSync(directory, 0o711);
  const cache = createFetchCache(directory, limits.maxCacheBytes);
  const counts = { succeeded: 0, failed: 0 };

  /** REQUIRES: `isContent`. */
  const open = (uri: FetchUri, owner: string, signal: AbortSignal): Promise<OpenContent> => {
    const request = { cache, timeoutMs: limits.stallTimeoutMs, signal };
    const served = parseClientUri(uri.value);
    if (served !== null) return openContent({ ...request, digest: served.digest, origin: clientOrigin(served, owner) });

    const { digest, grant } = parseStoreUri(uri.value)!;
    if (source === undefined) throw refused(uri, 'only an agent can read the store', 'use a command task');
    if (grant === undefined) throw refused(uri, 'it has no ticket', 'start the master with --store');
    return openContent({ ...request, digest, origin: storeOrigin(source, digest, grant) });
  };

  const fetchOne = async (uri: FetchUri, tool: ToolOptions): Promise<void> => {
    const where = parseLocation(uri);
    const name = nameOf(uri, where);
    if ('path' in where) {
      await checkLocal(uri, where.path, limits.maxBytes);
      return bring(uri, { from: where.path, isDownloaded: false }, name, tool);
    }
    if ('url' in where && uri.cache === true) {
      const { url } = where;
      const load = (path: string): Promise<number> => download(url, path, { ...limits, signal: tool.signal });
      return cache.use(`${tool.user?.name ?? ''} ${url.href}`, load, (from) =>
        bring(uri, { from, isDownloaded: true }, name, tool),
      );
    }
    const path = join(directory, randomUUID());
    try {
      if ('content' in where) await writeFile(path, where.content);
      else await download(where.url, path, { ...limits, signal: tool.signal });
      await bring(uri, { from: path, isDownloaded: true }, name, tool);
    } finally {
      await rm(path, { force: true });
    }
  };

  const fetchAll: Fetcher['fetch'] = async ({ uris, range, principal, ...place }) => {
    const owner = JSON.stringify([principal, place.user?.uid]);
    const unpack: FillRequest['unpack'] = async ({ signal, ...to }, startMs) => {
      const timeout = timeoutSignal(limits.totalTimeoutMs);
      const tool = { ...to, signal: AbortSignal.any([signal, timeout]) };
      const step = async (uri: FetchUri, work: () => Promise<unknown>): Promise<void> => {
        try {
          await work();
        } catch (error) {
          if (signal.aborted) throw refused(uri, 'cancelled: the container is terminating', 'launch it again', error);
          if (timeout.aborted) throw refused(uri, `timed out after ${limits.totalTimeoutMs} ms`, 'fetch less', error);
          if (!(error instanceof MeteError) || ['uri', 'files'].includes(error.field)) throw error;
          throw refused(uri, `${error.field} ${String(error.value)}: ${error.reason}`, error.hint, error);
        }
      };

      // The times keep their order across all contents, so their manifests come first.
      const contents = new Map<number, OpenContent>();
      for (const [i, uri] of uris.entries()) {
        if (isContent(uri)) await step(uri, async () => contents.set(i, await open(uri, owner, tool.signal)));
      }
      const all = [...contents.values()];
      const ages = all.flatMap((content) => content.ages);
      const newestMs = all.length === 0 ? startMs : await awaitNewest(startMs, ages);

      for (const [i, uri] of uris.entries()) {
        const content = contents.get(i);
        await step(uri, () =>
          content === undefined ? fetchOne(uri, tool) : unpackContent(uri, content, newestMs, tool),
        );
      }
      return all.reduce((sum, { bytes }) => sum + bytes, 0);
    };

    if (folders === undefined || !uris.some(isContent)) await unpack(place, Date.now());
    else await folders.fill({ ...place, range, unpack, key: keyOf(uris, place.user) });
  };

  return {
    async fetch(options) {
      try {
        await fetchAll(options);
        counts.succeeded++;
      } catch (error) {
        counts.failed++;
        throw error;
      }
    },
    ended: (sandbox) => void folders?.end(sandbox),
    figures: () => ({
      'containerizer/fetcher/task_fetches_succeeded': counts.succeeded,
      'containerizer/fetcher/task_fetches_failed': counts.failed,
      'containerizer/fetcher/cache_size_total_bytes': limits.maxCacheBytes,
      'containerizer/fetcher/cache_size_used_bytes': cache.bytes,
    }),
  };
}
