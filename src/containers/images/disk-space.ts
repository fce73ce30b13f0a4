/** Keeps images from filling the disk, which tasks and the agent need, too. */
import { MeteError } from '../../base/errors.js';
import { diskSpace } from '../../platform/system/disk-space.js';

/** Share of the disk that images leave free. */
const RESERVE = 0.02;

/** Throws MeteError LIMIT_EXCEEDED if the disk of a folder has no space for more bytes. */
export function checkDiskSpace(folder: string, bytes = 0): void {
  const { totalBytes, freeBytes } = diskSpace(folder);
  const free = Math.max(0, Math.floor(freeBytes - totalBytes * RESERVE));
  if (totalBytes === 0 || free > bytes) return;
  const reason = `the disk is full: images may use ${free} more bytes, to keep ${100 * RESERVE}% of the disk free`;
  const hint = 'free up disk space, or remove unused images';
  throw new MeteError('LIMIT_EXCEEDED', { field: 'image store', value: folder, reason, hint });
}
