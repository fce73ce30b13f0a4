/** The packages that travel with a bundle, as an archive that a client serves to worker threads. */
import { createHash } from 'node:crypto';
import { createReadStream, lstatSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { constants, createGzip } from 'node:zlib';
import { invalid } from '../../../base/errors.js';
import type { Route } from '../../../platform/http/router.js';
import { type FileServer, notServed } from '../../task/shell/file-server.js';
import {
  type IgnoreRules,
  isIgnored,
  rulesAbove,
  rulesBehindLink,
  rulesBelow,
  rulesIn,
} from '../../task/shell/ignore-rules.js';
import { type SentFrame, writeFrames } from '../worker/frames.js';
import { ArchiveFrame } from '../worker/sent-code.js';
import { packageOf } from './package-folders.js';

const ROUTE = '/packages';
/** Packages in `node_modules` have their own places. */
const LEFT_OUT: ReadonlySet<string> = new Set(['node_modules', '.git']);

export interface ArchivedFile {
  /** Its path in the archive, which begins with `node_modules/`. */
  readonly name: string;
  readonly path: string;
  readonly bytes: number;
  readonly mode: number;
  readonly mtimeMs: number;
}

/** A linked package is a folder of the user's project, and may have files such as `.env`. An installed one is sent whole. */
function rulesOf(folder: string): IgnoreRules {
  return packageOf(`${folder}/`) === null ? rulesAbove(folder, true, process.cwd()).rules : [];
}

/** Follows links, except those that lead nowhere, to what is ignored, or to a directory around them. */
function* filesIn(
  folder: string,
  name: string,
  around: readonly string[],
  above: IgnoreRules,
): Generator<ArchivedFile> {
  const real = realpathSync(folder);
  if (around.includes(real)) return;

  const rules = above.length === 0 ? above : rulesIn(folder, above);
  for (const entry of readdirSync(folder).sort()) {
    if (around.length === 0 && LEFT_OUT.has(entry)) continue;
    const path = join(folder, entry);
    const found = statSync(path, { throwIfNoEntry: false });
    if (found === undefined || isIgnored(rules, entry, found.isDirectory())) continue;

    const roots = [...around, real];
    const isOwnLink = above.length > 0 && lstatSync(path).isSymbolicLink();
    const behind = isOwnLink ? rulesBehindLink(realpathSync(path), found.isDirectory(), process.cwd(), roots) : [];
    if (behind === null) continue;

    if (found.isDirectory()) yield* filesIn(path, `${name}/${entry}`, roots, [...rulesBelow(rules, entry), ...behind]);
    if (!found.isFile()) continue;
    yield { name: `${name}/${entry}`, path, bytes: found.size, mode: found.mode & 0o777, mtimeMs: found.mtimeMs };
  }
}

function encoded(frame: SentFrame): Uint8Array[] {
  const parts: Uint8Array[] = [];
  writeFrames({ write: (part: Uint8Array) => parts.push(part) > 0 }, [frame]);
  return parts;
}

async function* framesOf(files: readonly ArchivedFile[]): AsyncGenerator<Uint8Array> {
  for (const { name, path, bytes, mode, mtimeMs } of files) {
    const now = statSync(path, { throwIfNoEntry: false });
    if (now?.size !== bytes || now.mtimeMs !== mtimeMs) {
      throw invalid('package', path, 'it has changed since this process loaded it', 'restart the program');
    }

    yield* encoded([ArchiveFrame.FILE, mode, Buffer.from(name)]);
    for await (const chunk of createReadStream(path)) yield* encoded([ArchiveFrame.DATA, 0, chunk as Buffer]);
  }
}

export class PackageArchive {
  readonly files: readonly ArchivedFile[];
  /** A hash of the names, sizes and times of its files. Agents that have the packages never need their content. */
  readonly key: string;
  private packed: Promise<Buffer> | undefined;

  /** `folders`: by path in the archive. `variant`: what else decides what a worker makes of the archive. */
  constructor(folders: ReadonlyMap<string, string>, variant: unknown) {
    this.files = [...folders].flatMap(([name, folder]) => [...filesIn(folder, name, [], rulesOf(folder))]);
    this.key = createHash('sha256')
      .update(JSON.stringify([hostname(), variant, this.files]))
      .digest('hex');
  }

  /** Packs the files at the first call. Rejects with MeteError if one has changed. */
  bytes(): Promise<Buffer> {
    return (this.packed ??= pipeline(framesOf(this.files), createGzip({ level: constants.Z_BEST_SPEED }), buffer));
  }
}

/** Serves archives by key. */
export function archiveRoute(archives: ReadonlyMap<string, PackageArchive>): Route {
  return {
    method: 'GET',
    path: `${ROUTE}/:key`,
    handle: async (exchange, { key = '' }) => {
      const archive = archives.get(key);
      if (archive === undefined) throw notServed('packages', key);
      exchange.respond(200, { 'content-type': 'application/gzip' }, await archive.bytes());
    },
  };
}

/** The URL of `archiveRoute`, without the key and without the certificate in its fragment. */
export function archivesUrlOf(server: FileServer): string {
  return server.secretUrlOf(ROUTE).replace(/#.*/, '');
}
