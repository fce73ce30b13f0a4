/**
 * How much output of a process was rotated away from its file. With this number, a position in all of its output is
 * known whatever the file has now. A hidden file beside the log keeps it.
 */
import { closeSync, readSync, writeSync } from 'node:fs';
import { parseRotation, rotationNotes } from '../../platform/system/rotation-notes.js';
import { openNotes } from './sandbox.js';

const MAX_BYTES = 16;

/** Notes that so many more bytes were rotated. Throws an error if that is not possible. */
export function noteRotation(log: string, bytes: number): void {
  const file = openNotes(rotationNotes(log));
  try {
    const known = Buffer.alloc(MAX_BYTES);
    const total = parseRotation(known.toString('latin1', 0, readSync(file, known, 0, MAX_BYTES, 0))) + bytes;
    writeSync(file, `${total}\n`, 0);
  } finally {
    closeSync(file);
  }
}
