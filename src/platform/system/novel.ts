/** The novel that demonstrations and benchmarks count the words of. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliDecompressSync } from 'node:zlib';
import { packageFolder } from '../../base/package-folder.js';

export const NOVEL_NAME = 'anna-karenina.txt';

/** A clone has the text; the npm package has only a compressed copy. */
export function readNovel(): Buffer {
  const text = join(packageFolder(), 'data', NOVEL_NAME);
  if (existsSync(text)) return readFileSync(text);

  return brotliDecompressSync(readFileSync(join(packageFolder(), 'dist', `${NOVEL_NAME}.br`)));
}
