/** The socket of a command host. Unix sockets have paths of at most 107 bytes; longer ones use an open directory. */
import { closeSync, openSync } from 'node:fs';
import { join } from 'node:path';

/** Name of the socket in the directory of a host. */
export const HOST_SOCKET = 'socket';

const MAX_BYTES = 107;

/** A usable path for a socket in a directory. Call `release` when the socket is closed. */
export function socketPath(directory: string, name: string): { readonly path: string; readonly release: () => void } {
  const path = join(directory, name);
  if (Buffer.byteLength(path) <= MAX_BYTES) return { path, release: () => undefined };
  const descriptor = openSync(directory, 'r');
  return { path: `/proc/self/fd/${descriptor}/${name}`, release: () => closeSync(descriptor) };
}
