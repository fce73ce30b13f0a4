/** The limit for the messages of executors that an agent or a master keeps while it cannot pass them on. */

/** Applies to each framework in each process. A message that would exceed it is dropped. */
export const MAX_KEPT_BYTES = 64 * 2 ** 20;

/** The memory of a kept message besides its data. */
const RECORD_BYTES = 256;

/** How much a message counts against the limit. */
export function keptBytesOf({ data }: { readonly data: Uint8Array }): number {
  return data.length + RECORD_BYTES;
}
