/** The entries of a folder on an agent: from one stream or, on an agent before 0.4.0, from a request for each. */
import { posix } from 'node:path';
import { PassThrough } from 'node:stream';
import { errorMessage, MeteError } from '../../../base/errors.js';
import { nameOf, quoteName } from '../../../base/file-names.js';
import { type TarEntry, tarEntries } from '../../../containers/archive/tar-entries.js';
import type { TakeData } from '../../../platform/http/read-remote-file.js';
import { type SkipCause, SKIPPED_ATTRIBUTE } from '../../../protocol/agent-responses.js';
import type { FileJson } from '../../../protocol/master-responses.js';
import type { AgentFiles } from './agent-files.js';

export type FolderSource = Pick<AgentFiles, 'list' | 'size' | 'read' | 'readArchive'>;

export interface RemoteFile {
  readonly kind: 'file';
  readonly mode: number;
  /** In seconds; undefined if it is unknown. */
  readonly mtime: number | undefined;
  /** Call it before the next entry. */
  readonly read: (onData: TakeData) => Promise<void>;
}

/** `ambiguous`: an older agent lists several files under its name. */
export type Skipped = SkipCause | 'ambiguous';

/** `name`: its path in the folder, as `quoteName` writes it. */
export type RemoteEntry = { readonly name: string } & (
  RemoteFile | { readonly kind: 'folder' | Skipped; readonly mtime?: number }
);

const CAUSES: readonly SkipCause[] = ['loop', 'link', 'special'];

/** An older agent shows a loop as an endless repetition. No real tree repeats so often, and the kernel still follows it. */
const LOOP_ROUNDS = 10;

export function remoteFile(files: FolderSource, path: string, listed: FileJson | undefined): RemoteFile {
  const { mode = '', mtime } = listed ?? {};
  return {
    kind: 'file',
    mtime,
    mode: [...mode.slice(1, 10)].reduce((bits, letter) => 2 * bits + Number(/[a-z]/.test(letter)), 0),
    read: (onData) => files.read(path, { from: 0 }, onData),
  };
}

function entryOf({ header, content }: TarEntry): RemoteEntry {
  const name = quoteName(nameOf(Buffer.from(header.name, 'latin1')));
  const mtime = header.exactMtime ?? header.mtime;
  if (header.type === 'directory') return { name, kind: 'folder', mtime };
  if (header.type !== 'file') {
    return { name, kind: CAUSES.find((cause) => cause === header.attributes.get(SKIPPED_ATTRIBUTE)) ?? 'unreadable' };
  }

  const read = async (onData: TakeData): Promise<void> => {
    for await (const bytes of content()) await onData(bytes);
  };
  return { name, kind: 'file', mode: header.mode, mtime, read };
}

async function* streamedEntries(files: FolderSource, path: string): AsyncGenerator<RemoteEntry> {
  const stream = new PassThrough().on('error', () => undefined);
  let resume = (): void => undefined;
  const write = async (bytes: Uint8Array): Promise<void> => {
    if (stream.destroyed) throw new Error('the download has ended');
    if (!stream.write(bytes)) await new Promise<void>((done) => (resume = done));
  };
  for (const event of ['drain', 'close']) stream.on(event, () => resume());
  files.readArchive(path, write).then(
    () => stream.end(),
    (error: Error) => stream.destroy(error),
  );

  // The reader of tar accepts an archive without its closing blocks, but here they show that it is complete.
  const chunks = async function* (): AsyncGenerator<Buffer> {
    yield* stream;
    throw broken(path, 'the archive is truncated');
  };
  try {
    for await (const entry of tarEntries(chunks())) yield entryOf(entry);
  } catch (error) {
    throw error instanceof MeteError ? error : broken(path, errorMessage(error));
  }
}

function broken(path: string, reason: string): MeteError {
  return new MeteError('UNAVAILABLE', { field: 'path', value: path, reason, hint: 'download it again' });
}

async function listingOf(files: FolderSource, path: string): Promise<FileJson[] | undefined> {
  return (await files.list(path))?.map((entry) => ({ ...entry, path: posix.basename(entry.path) }));
}

/** `above`: by path, the listings of the folders around it. */
async function* listedEntries(
  files: FolderSource,
  root: string,
  folder: string,
  above: ReadonlyMap<string, string>,
): AsyncGenerator<RemoteEntry> {
  const path = posix.join(root, folder);
  const entries = await listingOf(files, path);
  if (entries === undefined) {
    yield { name: folder, kind: 'unreadable' };
    return;
  }

  const listing = JSON.stringify(entries);
  for (const [outer, known] of above) {
    const repeated = path + path.slice(outer.length).repeat(LOOP_ROUNDS);
    const isLoop = known === listing && JSON.stringify(await listingOf(files, repeated)) === listing;
    if (isLoop) {
      yield { name: folder, kind: 'loop' };
      return;
    }
  }
  yield { name: folder, kind: 'folder' };

  const seen = new Set<string>();
  for (const listed of entries) {
    const { path: part, mode } = listed;
    if (['', '.', '..'].includes(part)) continue;

    const name = posix.join(folder, part);
    if (seen.has(part)) yield { name, kind: 'ambiguous' };
    else if (mode.startsWith('d')) yield* listedEntries(files, root, name, new Map(above).set(path, listing));
    else if (mode.startsWith('-')) yield { name, ...remoteFile(files, posix.join(root, name), listed) };
    else yield { name, kind: mode.startsWith('l') ? 'link' : 'special' };
    seen.add(part);
  }
}

/** Folders come before their contents. Throws MeteError. */
export async function* entriesIn(files: FolderSource, path: string): AsyncGenerator<RemoteEntry> {
  try {
    yield* streamedEntries(files, path);
  } catch (error) {
    if (!(error instanceof MeteError) || error.code !== 'NOT_FOUND') throw error;
    yield* listedEntries(files, posix.resolve('/', path), '', new Map());
  }
}
