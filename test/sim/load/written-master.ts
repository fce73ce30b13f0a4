/** A scripted master for tests: records messages of simulated agents and frameworks, and sends the given responses. */
import assert from 'node:assert/strict';
import type { Link, LinkHandlers } from '../../../src/base/link.js';
import { TimerWheel } from '../../../src/sim/load/timer-wheel.js';
import { addLatencies, createLatencySet, type LatencySet } from '../../../src/sim/load/histograms.js';
import type { LatencyRecorder } from '../../../src/sim/load/latency-recorder.js';
import type { Outbox } from '../../../src/sim/load/message-batcher.js';
import { createMeasures } from '../../../src/sim/load/measures.js';
import type { WorkerContext } from '../../../src/sim/load/worker-context.js';
import { encodeFrame } from '../../../src/protocol/codec/codec.js';
import type { Message } from '../../../src/protocol/messages/messages.js';
import { openLink } from '../../builders.js';
import { statusMessage } from '../../../src/sim/workloads/model/simulated-agent.js';

export interface WrittenLink {
  /** Messages since the last call. */
  readonly sent: () => Message[];
  readonly says: (...messages: readonly Message[]) => void;
  /** Closes the connection with this reason. */
  readonly ends: (reason: string, facts?: Partial<Link>) => void;
}

export interface WrittenMaster {
  readonly context: WorkerContext;
  /** Accepts the pending connections. */
  readonly accept: () => WrittenLink[];
  readonly clock: { nowMs: number };
}

/** The latencies of all periods. */
export function recorded(recorder: LatencyRecorder): LatencySet {
  const set = createLatencySet();
  for (const { latencies } of recorder.pack()) addLatencies(set, latencies);
  return set;
}

export function writtenMaster(): WrittenMaster {
  const clock = { nowMs: 0 };
  const measures = createMeasures();
  const sent = new Map<Link, Message[]>();
  const dialed: { handlers: LinkHandlers; opened: (link: Link) => void }[] = [];
  const openBox = (): Outbox => {
    const send = (message: Message): void => void sent.get(box.link!)?.push(message);
    const box: Outbox = { link: null, send, sendStatus: (row) => send(statusMessage(row)) };
    return box;
  };
  const accept = (): WrittenLink[] =>
    dialed.splice(0).map(({ handlers, opened }) => {
      const link = openLink({ close: (reason) => handlers.closed(link, reason) });
      sent.set(link, []);
      opened(link);
      return {
        sent: () => sent.get(link)!.splice(0),
        says: (...messages) => handlers.frame(link, encodeFrame(messages)),
        ends: (reason, facts) => handlers.closed(Object.assign(link, facts), reason),
      };
    });
  const context: WorkerContext = {
    worker: 0,
    workers: 1,
    seed: 1,
    api: 'native',
    master: () => 'nobody:1',
    credential: null,
    nameSuffix: '',
    measures,
    timers: new TimerWheel(0),
    nowMs: () => clock.nowMs,
    batcher: { open: openBox, defer: (flush) => flush() },
    dialer: {
      dial: (handlers, opened) => void dialed.push({ handlers, opened }),
      nextSource: () => ({}),
      close: () => undefined,
    },
    onFault: (error) => assert.fail(String(error)),
    setRefusal: (refusal) => assert.fail(String(refusal)),
  };
  return { context, accept, clock };
}
