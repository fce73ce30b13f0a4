/** The framework's side of module-runner.ts: the code for agents, and the connections of their threads. */
import { createHash, randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import { frameReader, writeFrames } from '../worker/frames.js';
import { type RunFailure, RunnerFrame } from '../worker/module-wire.js';
import { STREAMS } from '../worker/output.js';
import type { SentCode } from '../worker/sent-code.js';
import { decodeValue } from '../worker/values.js';
import { type Bundled, bundleWorker } from './bundle.js';

export type OnOutput = (stream: (typeof STREAMS)[number], bytes: Uint8Array) => void;

const LINE_END = 10;
/** A line that grows longer is passed on in parts. */
const MAX_LINE_BYTES = 64 * 1024;

export function bundleRunner(): Promise<Bundled> {
  return bundleWorker('framework/modules/worker/module-runner');
}

/** What executors load: the runner, with the bundle of the module as data. */
export function codeForAgents(
  runner: Bundled,
  { sha256, code, packages }: Bundled,
): { readonly sha256: string; readonly bytes: Uint8Array } {
  const sent: SentCode = { sha256, packages, bytes: Buffer.from(code).toString() };
  const bytes = Buffer.concat([Buffer.from(`const METE_MODULE_CODE = ${JSON.stringify(sent)};\n`), runner.code]);
  return { sha256: createHash('sha256').update(bytes).digest('hex'), bytes };
}

export class RunnerLinks {
  /** Where threads connect; it is a secret. */
  readonly path = `/threads/${randomBytes(16).toString('hex')}`;
  private readonly failures = new Map<string, RunFailure>();
  private readonly sockets = new Set<Socket>();

  /** `onOutput` gets whole lines, so that those of different threads do not mix. */
  constructor(private readonly onOutput: OnOutput) {}

  readonly onUpgrade = (path: string): ((socket: Socket) => void) | undefined =>
    path === this.path ? (socket) => this.accept(socket) : undefined;

  /** What the runner has sent before the task failed; undefined if its thread has died. */
  takeFailure(taskId: string): RunFailure | undefined {
    const failure = this.failures.get(taskId);
    this.failures.delete(taskId);
    return failure;
  }

  close(): void {
    for (const socket of this.sockets) socket.destroy();
  }

  private accept(socket: Socket): void {
    const unfinished = STREAMS.map(() => Buffer.alloc(0));
    const write = (index: number, bytes: Uint8Array): void => {
      const all = Buffer.concat([unfinished[index]!, bytes]);
      const lines = all.lastIndexOf(LINE_END) + 1;
      const end = all.length - lines > MAX_LINE_BYTES ? all.length : lines;
      unfinished[index] = all.subarray(end);
      if (end > 0) this.onOutput(STREAMS[index]!, all.subarray(0, end));
    };
    const finishLines = (): void => {
      for (const [index, rest] of unfinished.entries()) if (rest.length > 0) write(index, Uint8Array.of(LINE_END));
    };

    const read = frameReader((type, number, body) => {
      if (type === RunnerFrame.OUTPUT) return write(number, body);
      if (type === RunnerFrame.FAILURE) {
        const failure = decodeValue(body) as RunFailure;
        this.failures.set(failure.taskId, failure);
        return;
      }
      finishLines();
      writeFrames(socket, [[RunnerFrame.SYNC, 0]]);
    });

    this.sockets.add(socket);
    socket.on('data', (chunk: Buffer) => {
      try {
        read(chunk);
      } catch {
        socket.destroy(); // the module has written to the socket
      }
    });
    for (const event of ['error', 'end']) socket.on(event, () => socket.destroy());
    socket.on('close', () => {
      finishLines();
      this.sockets.delete(socket);
    });
  }
}
