/**
 * Transports alone: opaque messages of 100 bytes, several per frame, are echoed. With uws and ws, client and server are
 * separate processes connected over loopback, and the client is the one that mete uses (the npm package ws); memory
 * works only within one process. Nothing is encoded: the codec has its own benchmark.
 */
import type { Link } from '../../../src/base/link.js';
import { chooseTransport } from '../../../src/platform/transport/choose-transport.js';
import { cpuMs, cpuTickMs } from '../../harness/cpu-clock.js';
import { memoryTransport } from './memory-transport.js';
import { linkUrl, type Transport } from '../../../src/platform/transport/transport.js';
import { type Benchmark, ns, problem, type TransportContender } from '../../harness/problem.js';
import { ECHO, type EchoServer, LIMITS, startEchoServer } from './echo-server.js';

const MESSAGE_BYTES = 100;
const SAMPLES = 7;

interface LinksSize extends Record<string, number> {
  readonly links: number;
  readonly messages: number;
  readonly frames: number;
  readonly echoes: number;
}

/** Client and server in this process, so their CPU time cannot be separated. */
async function inOneProcess(transport: Transport): Promise<EchoServer> {
  const listener = await transport.listen(ECHO);
  return { port: listener.port, cpuMs: () => Promise.resolve(0), close: () => void listener.close() };
}

/**
 * Sends batches on all connections, each the next one when the previous has been echoed, until all echoes have arrived.
 */
class EchoClients {
  private readonly frame: Uint8Array;
  private readonly links: { readonly link: Link; missing: number }[] = [];
  private toSend = 0;
  private pendingEchoes = 0;
  private done: () => void = () => undefined;
  bytes = 0;

  constructor(private readonly size: LinksSize) {
    this.frame = new Uint8Array(MESSAGE_BYTES * size.messages).fill(7);
  }

  async connect(transport: Transport, port: number): Promise<void> {
    const url = linkUrl('127.0.0.1', port);
    for (let i = 0; i < this.size.links; i++) {
      const index = i;
      const handlers = {
        frame: (_: Link, bytes: Uint8Array): void => this.onEcho(index, bytes),
        closed: (_: Link, reason: string): void => {
          if (this.pendingEchoes > 0) throw new Error(reason);
        },
      };
      this.links.push({ link: await transport.connect({ url, handlers, limits: LIMITS }), missing: 0 });
    }
  }

  /** Resolves when about this number of messages has been echoed; returns the exact number. */
  async exchange(messages: number): Promise<number> {
    const { size } = this;
    const frames = Math.max(size.links * size.frames, Math.ceil(messages / size.messages));
    const whole = Math.ceil(frames / size.frames) * size.frames;
    this.toSend = this.pendingEchoes = whole;
    await new Promise<void>((resolve) => {
      this.done = resolve;
      for (let i = 0; i < this.links.length; i++) this.sendBatch(i);
    });
    return whole * size.messages;
  }

  close(): void {
    for (const { link } of this.links) link.close('over');
  }

  private sendBatch(index: number): void {
    const { frames } = this.size;
    if (this.toSend < frames) return;
    this.toSend -= frames;
    const client = this.links[index]!;
    client.missing = frames;
    for (let i = 0; i < frames; i++) {
      if (client.link.send(this.frame) === 'dropped') throw new Error('a frame was dropped');
    }
  }

  private onEcho(index: number, bytes: Uint8Array): void {
    this.bytes += bytes.length;
    if (--this.pendingEchoes === 0) return this.done();
    if (--this.links[index]!.missing === 0) this.sendBatch(index);
  }
}

function runOver(name: TransportContender): Benchmark<LinksSize> {
  return async (run, size) => {
    const transport = name === 'memory' ? memoryTransport() : (await chooseTransport(name)).transport;
    const server = await (name === 'memory' ? inOneProcess(transport) : startEchoServer(name));
    const clients = new EchoClients(size);
    await clients.connect(transport, server.port);
    await clients.exchange(size.echoes);
    for (let i = 0; i < SAMPLES; i++) {
      const before = { theirs: await server.cpuMs(), ours: cpuMs(), at: performance.now() };
      const messages = await clients.exchange(size.echoes);
      const wallMs = performance.now() - before.at;
      const ours = cpuMs() - before.ours;
      const theirs = (await server.cpuMs()) - before.theirs;
      run.addSample('message', wallMs / messages);
      run.addCpuSample('cpu', ours + theirs, cpuTickMs(), messages);
      if (name !== 'memory') run.addCpuSample('server cpu', theirs, cpuTickMs(), messages);
    }
    run.report('bytes that came back', clients.bytes);
    clients.close();
    server.close();
  };
}

export default problem<LinksSize>({
  name: 'transport',
  title: 'Connections: round trips of 100-byte messages',
  shape:
    'A client opens connections to an echo server; each has one batch in flight. Server and client are separate ' +
    'processes, except for memory.',
  parameters: {
    links: 'open connections',
    messages: 'messages in a frame',
    frames: 'frames sent at once on a connection',
    echoes: 'messages in one sample',
  },
  metrics: {
    message: ns('round trip time per message'),
    cpu: ns('CPU time per message, both ends'),
    'server cpu': ns('CPU time per message, listening end'),
  },
  mainSteps: { message: 'a round trip' },
  compared: ['uws', 'ws'],
  scales: {
    tiny: [{ name: 'large', size: { links: 3, messages: 2, frames: 2, echoes: 24 } }],
    quick: [
      { name: 'one, 1', size: { links: 1, messages: 1, frames: 1, echoes: 2000 } },
      { name: 'large', size: { links: 100, messages: 64, frames: 1, echoes: 64_000 } },
    ],
    default: [
      { name: 'one, 1', size: { links: 1, messages: 1, frames: 1, echoes: 10_000 } },
      { name: 'one, 64', size: { links: 1, messages: 64, frames: 1, echoes: 400_000 } },
      { name: 'hundred, 1', size: { links: 100, messages: 1, frames: 1, echoes: 40_000 } },
      { name: 'large', size: { links: 100, messages: 64, frames: 1, echoes: 600_000 } },
      { name: 'hundred, 64 frames', size: { links: 100, messages: 1, frames: 64, echoes: 300_000 } },
    ],
  },
  contenders: { uws: runOver('uws'), ws: runOver('ws'), memory: runOver('memory') },
});
