/** Streams the files of a tar archive, because some traces are published as archives. */
import { tarEntries } from '../../containers/archive/tar-entries.js';

/** A chunk of one file. */
export interface TarPiece {
  /** One object per file, whatever its name. */
  readonly file: { readonly name: string };
  readonly bytes: Buffer;
}

/**
 * Chunks of all matching regular files (by name without directory), one file after the other. Hidden files, which macOS
 * adds, are skipped. Throws Error if the data is not a tar archive.
 */
export async function* tarFiles(
  source: AsyncIterable<Buffer>,
  isWanted: (name: string) => boolean,
): AsyncGenerator<TarPiece> {
  for await (const { header, content } of tarEntries(source)) {
    const file = { name: header.name.replace(/^.*\//, '') };
    if (header.type !== 'file' || file.name.startsWith('.') || !isWanted(file.name)) continue;
    for await (const bytes of content()) yield { file, bytes };
  }
}
