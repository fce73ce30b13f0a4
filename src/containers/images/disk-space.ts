/** Keeps images from filling the disk, which tasks and the agent need, too. */
import { statfs } from 'node:fs/promises';
import { MeteError } from '../../base/errors.js';

/** Share of the disk that images leave free. */
const RESERVE = 0.02;

/** Rejects with MeteError LIMIT_EXCEEDED if the disk of a folder has no space for more bytes. */
export async function checkDiskSpace(folder: string, bytes = 0): Promise<void> {
  const { blocks, bavail, bsize } = await statfs(folder);
  const free = Math.max(0, Math.floor((bavail - blocks * RESERVE) * bsize));
  if (free > bytes) return;
  const reason = `the disk is full: images may use ${free} more bytes, to keep ${100 * RESERVE}% of the disk free`;
  const hint = 'free up disk space, or remove unused images';
  throw new MeteError('LIMIT_EXCEEDED', { field: 'image store', value: folder, reason, hint });
}
