/**
 * Validates the ids of tasks, executors, frameworks, agents, volumes and containers, with the texts of Mesos. Ids
 * become directory names and parts of keys, so they must be valid on every file system.
 */
import { utf8Length } from '../base/utf8.js';

const MAX_BYTES = 255;
const SLASH = 47;
const BACKSLASH = 92;
const DELETE = 127;

/** Why an id is invalid; null if it is valid. */
export function validateId(id: string): string | null {
  if (id.length === 0) return 'ID must not be empty';
  // A UTF-16 code unit has at most three bytes in UTF-8.
  if (id.length * 3 > MAX_BYTES && utf8Length(id) > MAX_BYTES) {
    return `ID must not be greater than ${MAX_BYTES} characters`;
  }
  if (id === '.' || id === '..') return `'${id}' is disallowed`;
  for (let i = 0; i < id.length; i++) {
    const code = id.charCodeAt(i);
    if (code < 32 || code === SLASH || code === BACKSLASH || code === DELETE) {
      return `'${id}' contains invalid characters`;
    }
  }
  return null;
}

/** A uuid has 16 bytes. (Mesos also checks the version; here uuids are only compared.) */
export function validateUuid(uuid: Uint8Array): string | null {
  return uuid.length === 16 ? null : 'Not a valid UUID';
}
