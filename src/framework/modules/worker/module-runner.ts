/**
 * Runs the pieces of a user's module in a worker thread, with the values, console, errors and packages that functions
 * have. To executors it is the module. The framework sends it, so all this works on agents of every version.
 */
import type { Socket } from 'node:net';
import { isMainThread } from 'node:worker_threads';
import { MeteError } from '../../../base/errors.js';
import { orElse } from '../../../base/or-else.js';
import type { AnyModule, RunContext } from '../../../modules/definition.js';
import { type ClientAddress, connectTo } from './client-address.js';
import { frameReader, type SentFrame, writeFrames } from './frames.js';
import { loadCode } from './load-code.js';
import { type RunFailure, RunnerFrame, type RunnerPart, type RunnerPiece } from './module-wire.js';
import { FILE_NOTICES } from './notices.js';
import { forwardOutput } from './output.js';
import type { SentCode } from './sent-code.js';
import { decodeValue, encodeValue } from './values.js';

/** The framework defines it before the bundle of this file. */
declare const METE_MODULE_CODE: SentCode;

/** The connection of a thread. It is open before `run` starts, so even code that never yields shows its output. */
class Channel {
  private hasNews = false;
  private readonly waiting: (() => void)[] = [];

  constructor(private readonly socket: Socket) {
    socket.on(
      'data',
      frameReader(() => this.waiting.shift()?.()),
    );
    // In a main thread, the standard streams are not the module's alone.
    const endOutput = isMainThread
      ? undefined
      : forwardOutput(socket, (index, bytes) => this.send([RunnerFrame.OUTPUT, index, bytes]));
    socket.on('error', () => undefined);
    socket.on('close', () => {
      endOutput?.();
      for (const done of this.waiting.splice(0)) done();
    });
  }

  get isOpen(): boolean {
    return this.socket.writable;
  }

  send(frame: SentFrame): void {
    this.hasNews = true;
    if (this.isOpen) writeFrames(this.socket, [frame]);
  }

  /** Waits until the framework has all frames. The status of the task takes another way, and must not overtake them. */
  async flush(): Promise<void> {
    if (!this.hasNews || !this.isOpen) return;
    this.hasNews = false;
    await new Promise<void>((done) => {
      this.waiting.push(done);
      writeFrames(this.socket, [[RunnerFrame.SYNC, 0]]);
    });
  }
}

/** By URL. */
const channels = new Map<string, Channel>();
let loading: Promise<unknown> | undefined;

async function channelTo(address: ClientAddress): Promise<Channel> {
  const known = channels.get(address.url);
  if (known?.isOpen === true) return known;

  const channel = new Channel(await connectTo(address));
  channels.set(address.url, channel);
  return channel;
}

async function loadModule({ source }: RunnerPiece): Promise<AnyModule> {
  try {
    return (await (loading ??= loadCode(METE_MODULE_CODE, source))) as AnyModule;
  } catch (error) {
    loading = undefined;
    throw error;
  }
}

/** Executors reuse the buffer of a read. So each chunk is copied, unless the module says that it keeps none. */
function safeContext(context: RunContext<never>, onRead: (input: number) => void): RunContext<never> {
  function* chunksOf(input: number, chunks: Iterable<Uint8Array>, reuse: boolean): Generator<Uint8Array> {
    for (const chunk of chunks) {
      onRead(input);
      yield reuse ? chunk : new Uint8Array(chunk);
    }
  }

  return {
    options: context.options,
    progress: (doneUnits) => context.progress(doneUnits),
    get cancelled() {
      return context.cancelled;
    },
    read: (input, from, to, options) => {
      onRead(input);
      return chunksOf(input, context.read(input, from, to), options?.reuse === true);
    },
  };
}

async function run(piece: RunnerPiece, context: RunContext<never>): Promise<RunnerPart> {
  const startMs = performance.now();
  const channel = await channelTo(piece);
  let input: number | undefined;
  const notices = FILE_NOTICES.subscribe((one) => channel.send([RunnerFrame.FILE_NOTICE, 0, encodeValue(one, 'file')]));
  process.on('exit', notices.flush);

  try {
    const module = await loadModule(piece);
    const setupMs = performance.now() - startMs;
    const part = await module.run(
      decodeValue(piece.value),
      safeContext(context, (index) => (input = index)),
    );
    return { value: encodeValue(part, 'result'), setupMs };
  } catch (thrown) {
    const failure: RunFailure = { taskId: piece.taskId, input };
    const whole = orElse(() => encodeValue({ ...failure, thrown }, 'error'), null);
    channel.send([RunnerFrame.FAILURE, 0, whole ?? encodeValue(failure, 'error')]);

    // The executor does not know this bundle's class, and would report the frames of mete.
    if (thrown instanceof MeteError) thrown.stack = thrown.message;
    throw thrown;
  } finally {
    process.off('exit', notices.flush);
    notices.end();
    await channel.flush();
  }
}

export default { run };
