/**
 * The uuid of a task's last status that needs an acknowledgement, as four 32-bit words in the task's record. Its bytes
 * would keep the whole frame in memory, and a list would be two more objects that the garbage collector must copy.
 */
import { UUID_BYTES } from '../../../protocol/messages/task.js';

export interface UpdateUuid {
  /** Null: there is no uuid. */
  uuidWord0: number | null;
  uuidWord1: number;
  uuidWord2: number;
  uuidWord3: number;
}

function wordAt(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
}

/** `at`: where the uuid begins. */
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

/** REQUIRES: the task has a uuid. */
export function updateUuidOf({ uuidWord0, uuidWord1, uuidWord2, uuidWord3 }: UpdateUuid): Uint8Array {
  const bytes = new Uint8Array(UUID_BYTES);
  const view = new DataView(bytes.buffer);
  [uuidWord0!, uuidWord1, uuidWord2, uuidWord3].forEach((word, i) => view.setInt32(4 * i, word, true));
  return bytes;
}
