/** The socket at which the runner of a range asks for the folder of its next index (native/launcher/range.h). */
import { once } from 'node:events';
import { lchownSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { socketPath } from '../../platform/system/system.js';
import type { User } from '../launch/users.js';

const SOCKET_FILE = '.mete-folders';

/**
 * Answers each request with a byte when `next` has succeeded. Otherwise it disconnects, which ends the range. The
 * result stops the service, and resolves when no `next` runs.
 */
export async function serveRange(
  sandbox: string,
  user: User | null,
  next: () => Promise<boolean>,
): Promise<() => Promise<void>> {
  const { path, release } = socketPath(sandbox, SOCKET_FILE);
  let runner: Socket | undefined;
  let serving: Promise<unknown> = Promise.resolve();

  const serve = async (socket: Socket): Promise<void> => {
    const requests = socket[Symbol.asyncIterator]();
    while ((await requests.next()).done !== true && (await next())) socket.write('\n');
    socket.destroy();
  };
  const server = createServer((socket) => {
    // The runner connects before its first command starts.
    server.close();
    runner = socket.unref().on('error', () => undefined);
    serving = serve(socket).catch(() => socket.destroy());
  });
  const stop = async (): Promise<void> => {
    // Closing removes the socket by its path, which must still be valid.
    if (server.listening) server.close();
    release();
    runner?.destroy();
    await serving;
  };

  try {
    await once(server.unref().listen({ path, exclusive: true }), 'listening');
    server.on('error', () => undefined);
    if (user !== null) lchownSync(path, user.uid, user.gid);
  } catch {
    // As on a file system without sockets: the range ends after its first index.
    await stop();
  }
  return stop;
}
