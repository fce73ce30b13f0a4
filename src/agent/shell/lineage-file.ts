/**
 * The file with the tokens of a work directory. It is one disk sector that is overwritten in place, which is atomic
 * and also works on a full disk.
 */
import { closeSync, existsSync, fdatasyncSync, openSync, readFileSync, writeSync } from 'node:fs';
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

export function readLineage(directory: string): { entries: CheckpointEntry[]; damage: string[] } {
  const path = join(directory, FILE);
  if (!existsSync(path)) return { entries: [], damage: [] };

  try {
    const sector = readFileSync(path);
    const record = decodeCheckpoint(sector.subarray(LENGTH_BYTES, LENGTH_BYTES + sector.readUInt16BE()));
    return { entries: [[KEYS.lineage, record]], damage: [] };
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
    if (existsSync(path)) overwrite(path, sector);
    else replaceFile(path, sector, { survives: 'power-failure', mode: 0o600 });
  } catch (cause) {
    const detail = { field: 'checkpoint', value: path, reason: errorMessage(cause), cause };
    throw new MeteError('CHECKPOINT_FAILED', { ...detail, hint: 'check the disk and its free space' });
  }
}
