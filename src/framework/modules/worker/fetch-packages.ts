/**
 * Downloads the packages of a bundle into the sandbox, once for all threads of an executor. A thread unpacks into a
 * folder of its own and renames it, so a folder with the final name is complete. The lock only saves downloads.
 */
import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { createGunzip } from 'node:zlib';
import { orElse } from '../../../base/or-else.js';
import { download } from './client-address.js';
import { frameReader } from './frames.js';
import { type ArchiveAddress, ArchiveFrame } from './sent-code.js';

const POLL_MS = 50;
const TOUCH_MS = 1000;
/** A lock that was not touched for this time is that of a thread that was terminated. */
const STALE_MS = 10_000;

async function unpack({ url, ca }: ArchiveAddress, key: string, target: string): Promise<void> {
  let file: number | null = null;
  const close = (): void => {
    if (file !== null) closeSync(file);
    file = null;
  };
  const read = frameReader((type, mode, body) => {
    if (type === ArchiveFrame.DATA) return writeFileSync(file!, body);

    close();
    const path = join(target, body.toString());
    mkdirSync(dirname(path), { recursive: true });
    file = openSync(path, 'wx', mode);
  });

  try {
    // gzip detects a truncated or corrupted archive.
    await pipeline(await download({ url: `${url}/${key}`, ca }), createGunzip(), async (chunks) => {
      for await (const chunk of chunks) read(chunk as Buffer);
    });
  } finally {
    close();
  }
}

function tryLock(lock: string): boolean {
  try {
    mkdirSync(lock);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    if (Date.now() - orElse(() => statSync(lock).mtimeMs, Infinity) > STALE_MS)
      rmSync(lock, { recursive: true, force: true });
    return false;
  }
}

/** Returns the folder in `parent` that has the packages in its `node_modules`. `adapt` changes it before its first use. */
export async function fetchPackages(
  address: ArchiveAddress,
  key: string,
  parent: string,
  adapt: (folder: string) => void,
): Promise<string> {
  const target = join(parent, `packages-${key.slice(0, 16)}`);
  const lock = `${target}.lock`;
  while (!existsSync(target) && !tryLock(lock)) await sleep(POLL_MS);
  if (existsSync(target)) return target;

  const own = mkdtempSync(`${target}-`);
  const timer = setInterval(() => orElse(() => utimesSync(lock, new Date(), new Date()), undefined), TOUCH_MS);
  try {
    await unpack(address, key, own);
    adapt(own);
    renameSync(own, target);
  } catch (cause) {
    if (!existsSync(target)) throw new Error(`failed to fetch the packages: ${(cause as Error).message}`, { cause });
  } finally {
    clearInterval(timer);
    for (const path of [own, lock]) rmSync(path, { recursive: true, force: true });
  }
  return target;
}
