/**
 * A front thread: it decodes and validates the frames of its connections for the core, and encodes the core's messages
 * for them. Both directions have one batch for each turn.
 */
import { parentPort, workerData } from 'node:worker_threads';
import { decodeColumns, encodeFrames } from '../../src/protocol/codec/codec.js';
import type { Message } from '../../src/protocol/messages/messages.js';
import type { LinkFrame } from '../failover/master.js';
import { BatchReader, BatchWriter } from './batch.js';
import { readMessage, writeMessage } from './handover.js';
import { digestsOf } from './recording.js';
import { Ring, Signal } from './ring.js';

export interface FrontData {
  /** All frames of this front in a row, and for each turn their position in the turn, connection and length. */
  readonly bytes: Uint8Array;
  readonly turns: readonly Int32Array[];
  readonly firstTimed: number;
  readonly toCore: SharedArrayBuffer;
  readonly fromCore: SharedArrayBuffer;
  readonly ownSignal: SharedArrayBuffer;
  readonly coreSignal: SharedArrayBuffer;
}

export interface FrontResult {
  /** Of the timed turns. */
  readonly busyMs: number;
  readonly digests: readonly string[];
}

/** A front decodes this many turns ahead of those that it has encoded. */
const MAX_AHEAD = 4;

const { bytes, turns, firstTimed, ...shared } = workerData as FrontData;
const [toCore, fromCore] = [new Ring(shared.toCore), new Ring(shared.fromCore)];
const [ownSignal, coreSignal] = [new Signal(shared.ownSignal), new Signal(shared.coreSignal)];
const [writer, reader] = [new BatchWriter(false), new BatchReader()];
const sent: LinkFrame[] = [];
let at = 0;

function decode(frames: Int32Array): Uint8Array {
  for (let i = 0; i < frames.length; i += 3) {
    const messages = decodeColumns(bytes.subarray(at, (at += frames[i + 2]!)));
    for (const value of [frames[i]!, frames[i + 1]!, messages.length]) writer.integer(value);
    for (const message of messages) writeMessage(writer, message);
  }
  return writer.end();
}

function encode(batch: Buffer): void {
  for (reader.begin(batch); !reader.isDone; ) {
    const link = reader.integer();
    const messages: Message[] = [];
    for (let left = reader.integer(); left > 0; left--) messages.push(readMessage(reader));
    for (const frame of encodeFrames(messages)) sent.push({ link, frame });
  }
}

let [decoded, encoded, busyMs] = [0, 0, 0];
let unwritten: Uint8Array | null = null;

/** Does the next piece of work; false if there is none. */
function step(): boolean {
  const startMs = performance.now();
  const mayDecode = decoded < Math.min(turns.length, encoded + MAX_AHEAD);
  const turn = mayDecode ? decoded : encoded;
  if (mayDecode && toCore.write((unwritten ??= decode(turns[decoded]!)))) {
    unwritten = null;
    decoded++;
  } else {
    const batch = fromCore.read();
    if (batch === null) return false;
    encode(batch);
    encoded++;
  }
  if (turn >= firstTimed) busyMs += performance.now() - startMs;
  coreSignal.notify();
  return true;
}

parentPort!.postMessage('ready');
while (encoded < turns.length) ownSignal.until(step);
// The digests are not timed, so they wait until the core has stopped its clock.
parentPort!.postMessage('done');
parentPort!.once('message', () => parentPort!.postMessage({ busyMs, digests: digestsOf(sent) } satisfies FrontResult));
