/** Repeated values in frames: they decode to the same messages, and full peers and general decoders get none. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../property.js';
import { Packr } from 'msgpackr';
import { decodeEach, decodeFrame, encodeFrame, encodeFrames } from '../../src/protocol/codec/codec.js';
import { MAX_REPEATED_FRAME_BYTES, REPEAT, withoutRepeats } from '../../src/protocol/codec/repeats.js';
import { type Message, OPCODES } from '../../src/protocol/messages/messages.js';
import type { AgentId, FrameworkId, TaskId } from '../../src/protocol/schema/schema.js';
import { refuses } from '../resources/refuses.js';
import { anyMessage } from './arbitraries.js';

const general = new Packr({ useRecords: true, mapsAsObjects: true, copyBuffers: true });

/** Messages that are often equal in part, as those of one turn are. */
const similar = fc.array(anyMessage, { minLength: 1, maxLength: 4 }).chain((kinds) => {
  return fc.array(fc.constantFrom(...kinds), { minLength: 2, maxLength: 40 });
});

function statuses(count: number): Message[] {
  return Array.from({ length: count }, (_, i): Message => {
    const [frameworkId, agentId] = ['f'.repeat(36) as FrameworkId, 'a'.repeat(36) as AgentId];
    const uuid = new Uint8Array(16).fill(i);
    const status = { taskId: `task-${i}` as TaskId, state: 'TASK_RUNNING', agentId, timestamp: 1.5, uuid } as const;
    return { type: 'STATUS_UPDATE', update: { frameworkId, agentId, status, timestamp: 1.5, uuid } };
  });
}

const bytesOf = (frames: readonly Uint8Array[]): number => frames.reduce((sum, { length }) => sum + length, 0);

test('frames with repeated values decode to the same messages, also with a general decoder', async () => {
  await fc.assert(
    fc.property(similar, (messages) => {
      const frames = encodeFrames(messages).map((frame) => frame.slice());
      assert.deepEqual(frames.flatMap(decodeFrame), messages);
      const withoutColumns = encodeFrame(messages, undefined, true);
      assert.deepEqual(decodeFrame(withoutColumns), messages);
      const bodies = general.unpack(withoutRepeats(withoutColumns)) as unknown[];
      assert.deepEqual(
        bodies.filter((_, i) => i % 2 === 0),
        messages.map(({ type }) => OPCODES[type]),
      );
    }),
    { numRuns: 200 },
  );
});

test('many status updates take a third of the bytes with repeated values', () => {
  const messages = statuses(100);
  const frames = encodeFrames(messages).map((frame) => frame.slice());
  const full = [encodeFrame(messages).slice()];
  assert.ok(bytesOf(frames) * 3 < bytesOf(full), `${bytesOf(frames)} and ${bytesOf(full)} bytes`);
  assert.equal((general.unpack(full[0]!) as unknown[]).length, 200);
  assert.equal(withoutRepeats(full[0]!), full[0]);
  assert.deepEqual(full.flatMap(decodeFrame), messages);
});

test('an invalid message among repeated values is reported alone', () => {
  const frame = encodeFrames(statuses(5))[0]!.slice();
  const at = Buffer.from(frame).indexOf('task-3');
  frame[at - 1] = 0xc0; // nil in place of the text; its characters then are values of their own
  refuses('INVALID_MESSAGE', () => decodeFrame(frame));
  const unknown = encodeFrames(statuses(5))[0]!.slice();
  const word = Buffer.from(unknown).indexOf('TASK_RUNNING');
  unknown[word] = 0x58;
  assert.deepEqual(
    decodeEach(unknown).map(({ type }) => type),
    new Array(5).fill('INVALID'),
  );
});

test('a repetition without a previous value is rejected', () => {
  for (const body of [[0x81, 0xa6, ...Buffer.from('taskId'), REPEAT], [REPEAT]]) {
    refuses('INVALID_MESSAGE', () => decodeFrame(new Uint8Array([0x92, OPCODES.KILL, ...body])));
  }
});

test('an id that is redefined within an object repeats values of its new kind only', () => {
  const text = (value: string): number[] => [0xa0 + value.length, ...Buffer.from(value)];
  const define = (id: number, ...names: string[]) => [0xd4, 0x72, id, 0x90 + names.length, ...names.flatMap(text)];
  const frame = [
    ...[0x94, OPCODES.REQUEST, ...define(0x40, 'requests'), 0x91, ...define(0x41, 'resources'), 0x91],
    ...[...define(0x40, 'name', 'type', 'scalar'), ...text('cpus'), ...text('SCALAR'), 1],
    ...[OPCODES.REQUEST, ...define(0x42, 'requests'), 0x91, 0x41, 0x91, 0x40, ...text('mem'), REPEAT, 2],
  ];
  const message = (name: string, scalar: number): Message => {
    return { type: 'REQUEST', requests: [{ resources: [{ name, type: 'SCALAR', scalar }] }] };
  };
  assert.deepEqual(decodeFrame(new Uint8Array(frame)), [message('cpus', 1), message('mem', 2)]);
});

test('long values are not repeated, and a short frame cannot stand for a large one', () => {
  const [frameworkId, text] = ['f' as FrameworkId, 'x'.repeat(5000)];
  const frameworkInfo = { user: 'nobody', name: text, id: frameworkId };
  const messages = Array.from({ length: 50 }, (): Message => ({ type: 'UPDATE_FRAMEWORK_INFO', frameworkInfo }));
  const frames = encodeFrames(messages);
  assert.ok(bytesOf(frames) > 50 * text.length);
  assert.deepEqual(frames.flatMap(decodeFrame), messages);
  const short = { user: 'nobody', name: 'x'.repeat(900), id: frameworkId };
  const count = Math.ceil(MAX_REPEATED_FRAME_BYTES / 900) + 100;
  const many = Array.from({ length: count }, (): Message => ({ type: 'UPDATE_FRAMEWORK_INFO', frameworkInfo: short }));
  const all = encodeFrames(many).map((frame) => frame.slice());
  assert.ok(bytesOf(all) > 90 * 900, 'the last ones are written in full');
  assert.equal(all.flatMap(decodeFrame).length, count);
});
