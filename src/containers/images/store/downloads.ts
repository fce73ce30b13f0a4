/**
 * Files for downloads. A process adds its id to the name of the file that it writes to, so no two write to one; the
 * rest of an interrupted download is continued by the next pull that needs it.
 */
import { readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { DownloadSteps } from '../registry/registry-source.js';
import { ifPresent, isAbandoned, OWNER } from './store-files.js';

/** Images may have the same blob as different layers, so a process may download it several times at once. */
let downloads = 0;

/** Takes over the unfinished file of a blob, if there is one. */
async function claim(folder: string, name: string, own: string): Promise<void> {
  for (const file of await readdir(folder)) {
    if (!file.startsWith(name)) continue;
    const path = join(folder, file);
    const isFree = file === name || (await isAbandoned(path));
    if (isFree && (await ifPresent(rename(path, own).then(() => true))) === true) return;
  }
}

/**
 * Downloads a blob to a file and passes it to `use`, then removes it. What an interrupted download received stays for
 * the next attempt.
 */
export async function withDownload(folder: string, digest: string, { download, use }: DownloadSteps): Promise<void> {
  const name = digest.slice('sha256:'.length);
  const own = join(folder, `${name}.${OWNER}-${++downloads}`);
  await claim(folder, name, own);
  try {
    await download(own);
  } catch (error) {
    await ifPresent(rename(own, join(folder, name)));
    throw error;
  }
  try {
    await use(own);
  } finally {
    await rm(own, { force: true });
  }
}
