/**
 * The file with the tokens of a work directory. It is one disk sector that is overwritten in place, which is atomic
 * and also works on a full disk. The end of the sector identifies the directory in its file system, which exposes copies.
 */
import { closeSync, existsSync, fdatasyncSync, openSync, readFileSync, statSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage, MeteError } from '../../base/errors.js';
import { replaceFile } from '../../base/replace-file.js';
import { type CheckpointRecord, decodeCheckpoint, encodeCheckpoint } from '../../protocol/stored/checkpoint.js';
import { KEYS } from '../core/checkpoint.js';
import type { CheckpointEntry } from '../core/recovered.js';

const FILE = 'lineage';
const SECTOR_BYTES = 512;
/** The record follows its length. */
const LENGTH_BYTES = 2;
const ORIGIN_OFFSET = SECTOR_BYTES - 32;

/**
 * Facts of a directory that a rename or a reboot keeps, and that a copy lacks; the more reliable one first. Inode numbers
 * are reused. Where the system has no birth time, Node reports 0 or the time of the last change.
 */
function originsOf(directory: string): { readonly best: string; readonly all: readonly string[] } {
  const { ino, birthtimeNs, ctimeNs } = statSync(directory, { bigint: true });
  const [birth, inode] = [`birth ${birthtimeNs}`, `inode ${ino}`];
  return { best: birthtimeNs > 0n && birthtimeNs !== ctimeNs ? birth : inode, all: [birth, inode] };
}

/** Releases until 0.7.0 stored no origin. */
function isCopied(directory: string, sector: Buffer): boolean {
  const origin = sector.toString('latin1', ORIGIN_OFFSET).replaceAll('\0', '');
  return origin !== '' && !originsOf(directory).all.includes(origin);
}

export function readLineage(directory: string): { entries: CheckpointEntry[]; damage: string[] } {
  const path = join(directory, FILE);
  if (!existsSync(path)) return { entries: [], damage: [] };

  try {
    const sector = readFileSync(path);
    const record = decodeCheckpoint(sector.subarray(LENGTH_BYTES, LENGTH_BYTES + sector.readUInt16BE()));
    const isCopy = record.type === 'LINEAGE' && isCopied(directory, sector);
    return { entries: [[KEYS.lineage, isCopy ? { ...record, isCopied: true } : record]], damage: [] };
  } catch (error) {
    return { entries: [], damage: [`${path}: ${errorMessage(error)}`] };
  }
}

function overwrite(path: string, sector: Uint8Array): void {
  const file = openSync(path, 'r+');
  try {
    writeSync(file, sector);
    fdatasyncSync(file);
  } finally {
    closeSync(file);
  }
}

/** Throws MeteError CHECKPOINT_FAILED. */
export function writeLineage(directory: string, record: CheckpointRecord): void {
  const path = join(directory, FILE);
  const bytes = encodeCheckpoint(record);
  const sector = Buffer.alloc(SECTOR_BYTES);
  sector.writeUInt16BE(bytes.length);
  sector.set(bytes, LENGTH_BYTES);

  try {
    sector.write(originsOf(directory).best, ORIGIN_OFFSET, 'latin1');
    if (existsSync(path)) overwrite(path, sector);
    else replaceFile(path, sector, { survives: 'power-failure', mode: 0o600 });
  } catch (cause) {
    const detail = { field: 'checkpoint', value: path, reason: errorMessage(cause), cause };
    throw new MeteError('CHECKPOINT_FAILED', { ...detail, hint: 'check the disk and its free space' });
  }
}
