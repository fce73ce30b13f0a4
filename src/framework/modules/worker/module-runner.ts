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
import { forwardOutput } from './output.js';
import { forgetAnswers, type GuardOwner, takeFault } from './project-guard.js';
import { withRealPaths } from './real-paths.js';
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
/** It fails all later pieces of this thread, too, since the module may have kept what it has made of the file. */
let fault: string | null = null;
/** Ends the running piece for a fault; null between pieces, when the executor opens their inputs. */
let interrupt: (() => void) | null = null;

const OWNER: GuardOwner = { applies: () => interrupt !== null, onFault: () => interrupt?.() };

async function channelTo(address: ClientAddress): Promise<Channel> {
  const known = channels.get(address.url);
  if (known?.isOpen === true) return known;

  const channel = new Channel(await connectTo(address));
  channels.set(address.url, channel);
  return channel;
}

async function loadModule(piece: RunnerPiece): Promise<AnyModule> {
  try {
    return (await (loading ??= loadCode(METE_MODULE_CODE, piece, OWNER))) as AnyModule;
  } catch (error) {
    loading = undefined;
    throw error;
  }
}

/** Executors reuse the buffer of a read. So each chunk is copied, unless the module says that it keeps none. */
function safeContext(context: RunContext<never>, onRead: (input: number) => void): RunContext<never> {
  function* chunksOf(input: number, chunks: Iterable<Uint8Array>, reuse: boolean): Generator<Uint8Array> {
    // The executor may open the input again, and checks by itself that it is the caller's.
    const all = chunks[Symbol.iterator]();
    const next = (): IteratorResult<Uint8Array> => withRealPaths(() => all.next());
    try {
      for (let chunk = next(); chunk.done !== true; chunk = next()) {
        onRead(input);
        yield reuse ? chunk.value : new Uint8Array(chunk.value);
      }
    } finally {
      all.return?.();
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
      return chunksOf(
        input,
        withRealPaths(() => context.read(input, from, to)),
        options?.reuse === true,
      );
    },
  };
}

async function run(piece: RunnerPiece, context: RunContext<never>): Promise<RunnerPart> {
  const startMs = performance.now();
  const channel = await channelTo(piece);
  let input: number | undefined;

  const reportFault = (): boolean => {
    fault ??= takeFault();
    if (fault !== null) channel.send([RunnerFrame.FAILURE, 0, encodeValue({ taskId: piece.taskId, fault }, 'error')]);
    return fault !== null;
  };
  const work = async (): Promise<RunnerPart> => {
    const module = await loadModule(piece);
    const setupMs = performance.now() - startMs;
    const part = await module.run(
      decodeValue(piece.value),
      safeContext(context, (index) => (input = index)),
    );
    return { value: encodeValue(part, 'result'), setupMs };
  };

  forgetAnswers();
  process.on('exit', reportFault);
  try {
    const part = await new Promise<RunnerPart | null>((done, fail) => {
      interrupt = () => done(null);
      if (fault === null) work().then(done, fail);
      else interrupt();
    });
    if (part === null || (fault ??= takeFault()) !== null) throw new Error('a file was not sent');
    return part;
  } catch (thrown) {
    const failure: RunFailure = { taskId: piece.taskId, input };
    const whole = orElse(() => encodeValue({ ...failure, thrown }, 'error'), null);
    if (!reportFault()) channel.send([RunnerFrame.FAILURE, 0, whole ?? encodeValue(failure, 'error')]);

    // The executor does not know this bundle's class, and would report the frames of mete.
    if (thrown instanceof MeteError) thrown.stack = thrown.message;
    throw thrown;
  } finally {
    interrupt = null;
    process.off('exit', reportFault);
    await channel.flush();
  }
}

export default { run };
