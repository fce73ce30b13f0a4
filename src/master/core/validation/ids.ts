/** Validates the uuids of status updates and operations. */
import type { Refusal } from './refusal.js';

/** A uuid has 16 bytes. (Mesos also checks the version; here uuids are only compared.) */
export function validateUuid(uuid: Uint8Array): Refusal {
  return uuid.length === 16 ? null : 'Not a valid UUID';
}
