/**
 * The echo server of the transport benchmark, in a separate process. It reports its port, responds to each IPC message
 * with its CPU time, and exits with its parent.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { realpathSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { chooseTransport, type TransportChoice } from '../../../src/platform/transport/choose-transport.js';
import type { ListenOptions, TransportLimits } from '../../../src/platform/transport/transport.js';
import { cpuMs } from '../../harness/cpu-clock.js';

const SCRIPT = fileURLToPath(import.meta.url);
const HOST = '127.0.0.1';

/** Idle connections are not closed during a benchmark. */
export const LIMITS: Partial<TransportLimits> = { firstFrameTimeoutMs: 3_600_000, idleTimeoutMs: 3_600_000 };

export const ECHO: ListenOptions = {
  host: HOST,
  port: 0,
  limits: LIMITS,
  onLink: () => ({ frame: (link, bytes) => void link.send(bytes), closed: () => undefined }),
};

export interface EchoServer {
  readonly port: number;
  /** CPU time of the process in milliseconds. */
  cpuMs(): Promise<number>;
  close(): void;
}

/** Starts the server process. */
export async function startEchoServer(transport: TransportChoice): Promise<EchoServer> {
  const child = fork(SCRIPT, [transport]);
  const port = await nextNumber(child);
  return {
    port,
    cpuMs: () => {
      child.send('cpu');
      return nextNumber(child);
    },
    close: () => child.disconnect(),
  };
}

function nextNumber(child: ChildProcess): Promise<number> {
  return new Promise((resolve, reject) => {
    const fail = (): void => reject(new Error('the listening process exited'));
    child.once('exit', fail);
    child.once('message', (message) => {
      child.off('exit', fail);
      resolve(message as number);
    });
  });
}

if (process.argv[1] !== undefined && realpathSync(process.argv[1]) === SCRIPT && process.send !== undefined) {
  const { transport } = await chooseTransport(process.argv[2] as TransportChoice);
  const { port } = await transport.listen(ECHO);
  process.on('message', () => process.send!(cpuMs()));
  process.on('disconnect', () => process.exit(0));
  process.send(port);
}
