/**
 * Stores the uuid of a task's unacknowledged status as four 32-bit words in the task's record. Keeping the received
 * bytes would pin the whole network buffer, and a copy would add objects for the garbage collector.
 */
import { UUID_BYTES } from '../../../protocol/messages/task.js';

export interface UpdateUuid {
  /** The first 32 bits of the uuid; null if no uuid is stored. */
  uuidWord0: number | null;
  uuidWord1: number;
  uuidWord2: number;
  uuidWord3: number;
}

function wordAt(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
}

/** Stores the uuid that starts at the offset `at`. */
export function setUpdateUuid(task: UpdateUuid, bytes: Uint8Array, at: number): void {
  task.uuidWord0 = wordAt(bytes, at);
  task.uuidWord1 = wordAt(bytes, at + 4);
  task.uuidWord2 = wordAt(bytes, at + 8);
  task.uuidWord3 = wordAt(bytes, at + 12);
}

export function clearUpdateUuid(task: UpdateUuid): void {
  task.uuidWord0 = null;
}

export function hasUpdateUuid(task: UpdateUuid): boolean {
  return task.uuidWord0 !== null;
}

export function isUpdateUuid(task: UpdateUuid, bytes: Uint8Array, at: number): boolean {
  return (
    task.uuidWord0 === wordAt(bytes, at) &&
    task.uuidWord1 === wordAt(bytes, at + 4) &&
    task.uuidWord2 === wordAt(bytes, at + 8) &&
    task.uuidWord3 === wordAt(bytes, at + 12)
  );
}

/** The stored uuid as bytes. REQUIRES: the task has one. */
export function updateUuidOf({ uuidWord0, uuidWord1, uuidWord2, uuidWord3 }: UpdateUuid): Uint8Array {
  const bytes = new Uint8Array(UUID_BYTES);
  const view = new DataView(bytes.buffer);
  [uuidWord0!, uuidWord1, uuidWord2, uuidWord3].forEach((word, i) => view.setInt32(4 * i, word, true));
  return bytes;
}
