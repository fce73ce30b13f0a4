/** A TCP proxy for tests that drops responses, and refuses or closes connections. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export interface LossyProxy {
  readonly port: number;
  /** Drops all further responses. */
  loseAnswers(): void;
  /** The present connections become silent; new ones work. */
  forget(): void;
  /** Closes all connections; new ones are refused if `isBlocked`, and work normally otherwise. */
  cut(isBlocked: boolean): void;
  close(): void;
}

export async function startLossyProxy(target: number): Promise<LossyProxy> {
  const sockets = new Set<Socket>();
  let losesAnswers = false;
  let refuses = false;
  const server = createServer((client) => {
    if (refuses) return void client.destroy();
    const upstream = connect(target, '127.0.0.1');
    for (const [socket, other] of [
      [client, upstream],
      [upstream, client],
    ] as const) {
      sockets.add(socket);
      socket
        .on('error', () => undefined)
        .on('close', () => {
          sockets.delete(socket);
          other.destroy();
        });
    }
    client.on('data', (data) => upstream.write(data));
    upstream.on('data', (data) => {
      if (!losesAnswers) client.write(data);
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const cut = (isBlocked: boolean): void => {
    refuses = isBlocked;
    losesAnswers = false;
    for (const socket of sockets) socket.destroy();
  };
  return {
    port: (server.address() as AddressInfo).port,
    loseAnswers: () => void (losesAnswers = true),
    forget: () => sockets.forEach((socket) => socket.removeAllListeners('data')),
    cut,
    close() {
      cut(true);
      server.close();
    },
  };
}
