/** Plays a recording to a master whose frames are decoded and encoded by front threads. */
import { on } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { Message } from '../../src/protocol/messages/messages.js';
import type { LinkBatch } from '../../src/platform/runner/runner.js';
import { compiled } from '../cluster/compiled.js';
import type { BenchMaster } from '../failover/master.js';
import { BatchReader, BatchWriter } from './batch.js';
import type { FrontData, FrontResult } from './front.js';
import { readMessage, writeMessage } from './handover.js';
import type { Recording } from './recording.js';
import { Ring, ringMemory, Signal } from './ring.js';
import { type Elapsed, stopwatch } from './stopwatch.js';

const RING_BYTES = 2 ** 24;

interface Front {
  readonly worker: Worker;
  /** The next message of the thread; rejects if it fails. */
  readonly next: () => Promise<unknown>;
  readonly toCore: Ring;
  readonly fromCore: Ring;
  readonly signal: Signal;
  readonly reader: BatchReader;
  readonly writer: BatchWriter;
}

export interface TwoLevels extends Elapsed {
  /** Time in which the core did not sleep, and its part for reading and writing batches. */
  readonly coreMs: number;
  readonly handoverMs: number;
  readonly frontsMs: number;
  readonly handedBytes: number;
  readonly digests: readonly string[];
}

function startFront({ turns, firstTimed }: Recording, isOwn: (link: number) => boolean, core: Signal): Front {
  const own = turns.map(({ frames }) => {
    return frames.map((one, position) => ({ ...one, position })).filter(({ link }) => isOwn(link));
  });
  const signal = new Signal();
  const workerData: FrontData = {
    bytes: Buffer.concat(own.flat().map(({ frame }) => frame)),
    turns: own.map((frames) => Int32Array.from(frames.flatMap((one) => [one.position, one.link, one.frame.length]))),
    firstTimed,
    toCore: ringMemory(RING_BYTES),
    fromCore: ringMemory(RING_BYTES),
    ownSignal: signal.memory,
    coreSignal: core.memory,
  };
  const worker = new Worker(compiled('bench/two-levels/front.js'), { workerData, execArgv: [] });
  const messages = on(worker, 'message');
  return {
    worker,
    next: async () => ((await messages.next()).value as unknown[])[0],
    toCore: new Ring(workerData.toCore),
    fromCore: new Ring(workerData.fromCore),
    signal,
    reader: new BatchReader(),
    writer: new BatchWriter(true),
  };
}

export async function playWithFronts(master: BenchMaster, recording: Recording, count: number): Promise<TwoLevels> {
  const signal = new Signal();
  const fronts = Array.from({ length: count }, (_, i) => startFront(recording, (link) => link % count === i, signal));
  const all = (): Promise<unknown[]> => Promise.all(fronts.map(({ next }) => next()));
  try {
    await all();
    const { watch, ...spent } = play(master, recording, fronts, signal);
    await all();
    const elapsed = watch();
    for (const { worker } of fronts) worker.postMessage('digests');
    const results = (await all()) as FrontResult[];
    const frontsMs = results.reduce((sum, { busyMs }) => sum + busyMs, 0);
    return { ...elapsed, ...spent, frontsMs, digests: results.flatMap(({ digests }) => digests) };
  } finally {
    await Promise.all(fronts.map(({ worker }) => worker.terminate()));
  }
}

function play(master: BenchMaster, { turns, firstTimed }: Recording, fronts: readonly Front[], signal: Signal) {
  let watch = stopwatch();
  let [sleptMs, handoverMs, handedBytes] = [0, 0, 0];
  const wait = <T>(attempt: () => T | null | false): T => {
    const waited = signal.until(attempt);
    sleptMs += waited.sleptMs;
    handoverMs -= waited.sleptMs;
    return waited.result;
  };
  const handOver = (step: () => void): void => {
    const startMs = performance.now();
    step();
    handoverMs += performance.now() - startMs;
  };
  master.onSends = (sends) => handOver(() => {
    for (const { link, messages } of sends) {
      const { writer } = fronts[link % fronts.length]!;
      writer.integer(link);
      writer.integer(messages.length);
      for (const message of messages) writeMessage(writer, message);
    }
  });
  for (const [turn, { nowMs }] of turns.entries()) {
    if (turn === firstTimed) [watch, sleptMs, handoverMs, handedBytes] = [stopwatch(), 0, 0, 0];
    master.nowMs = nowMs;
    const received: LinkBatch<Message>[] = [];
    handOver(() => {
      for (const { toCore, reader } of fronts) {
        const batch = wait(() => toCore.read());
        handedBytes += batch.length;
        for (reader.begin(batch); !reader.isDone; ) {
          const [position, link, messages] = [reader.integer(), reader.integer(), new Array<Message>(reader.integer())];
          for (let i = 0; i < messages.length; i++) messages[i] = readMessage(reader);
          received[position] = { link, messages };
        }
      }
    });
    master.endTurnWith(received);
    handOver(() => {
      for (const front of fronts) {
        const batch = front.writer.end();
        handedBytes += batch.length;
        wait(() => front.fromCore.write(batch));
        front.signal.notify();
      }
    });
  }
  return { watch, coreMs: watch().wallMs - sleptMs, handoverMs, handedBytes };
}
