/** The entries of a folder on an agent, from one stream. */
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

/** `name`: its path in the folder, as `quoteName` writes it. */
export type RemoteEntry = { readonly name: string } & (
  RemoteFile | { readonly kind: 'folder' | SkipCause; readonly mtime?: number }
);

const CAUSES: readonly SkipCause[] = ['loop', 'link', 'special'];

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

/** Folders come before their contents. Throws MeteError. */
export async function* entriesIn(files: FolderSource, path: string): AsyncGenerator<RemoteEntry> {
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
