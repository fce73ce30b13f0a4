/** Columns: every receiver gets the messages that were sent, and columns that make no sense are rejected. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../property.js';
import { Packr } from 'msgpackr';
import { MeteError } from '../../src/base/errors.js';
import { decodeColumns, decodeEach, decodeFrame, encodeFrame, encodeFrames } from '../../src/protocol/codec/codec.js';
import { COLUMNS_OPCODE, intoColumns, intoRows, MAX_ROWS } from '../../src/protocol/codec/columns.js';
import { type Message, OPCODES } from '../../src/protocol/messages/messages.js';
import type { TaskStatus } from '../../src/protocol/messages/task.js';
import { type AgentId, type FrameworkId, OLDEST_VERSION, type TaskId } from '../../src/protocol/schema/schema.js';
import { PROTOCOL_VERSION } from '../../src/protocol/versions.js';
import { refuses } from '../resources/refuses.js';

const packr = new Packr({ useRecords: false });
const agentId = 'S1' as AgentId;
const frameworkId = 'F1' as FrameworkId;
const frameworkInfo = { id: frameworkId, user: 'me', name: 'f' };
const command = { value: 'true' };
const TYPES = ['STATUS_UPDATE', 'UPDATE', 'ACKNOWLEDGE', 'STATUS_UPDATE_ACKNOWLEDGEMENT', 'RUN_TASK'] as const;

/** Message number `n`. Only those of the variant 0, 1 or 4, and of the same variant, can share columns. */
function messageOf(type: (typeof TYPES)[number], n: number, variant = 0): Message {
  const taskId = `täsk-${n}` as TaskId;
  const uuid = new Uint8Array(variant === 2 ? 15 : 16).fill(n);
  const timestamp = n + 0.5;
  const status: TaskStatus = { taskId, state: 'TASK_RUNNING', uuid, timestamp, ...(variant === 1 && { message: 'm' }) };
  const start: TaskStatus = { taskId, state: 'TASK_RUNNING', timestamp };
  if (variant === 4 && type === 'STATUS_UPDATE') return { type, update: { frameworkId, status: start, timestamp } };
  if (variant === 4 && type === 'UPDATE') return { type, status: start };
  switch (type) {
    case 'STATUS_UPDATE':
      return { type, update: { frameworkId, status, uuid: uuid.slice(), timestamp: variant === 3 ? 0 : timestamp } };
    case 'UPDATE':
      return { type, status: variant === 3 ? { taskId, state: 'TASK_RUNNING' } : status };
    case 'ACKNOWLEDGE':
      return { type, agentId: variant === 1 ? ('S2' as AgentId) : agentId, taskId, uuid };
    case 'STATUS_UPDATE_ACKNOWLEDGEMENT':
      return { type, frameworkId, taskId, uuid };
    case 'RUN_TASK':
      return { type, frameworkInfo, task: { name: variant > 1 ? `${n}` : `v${variant}`, taskId, agentId, command } };
  }
}

const many = (type: (typeof TYPES)[number], length: number): Message[] =>
  Array.from({ length }, (_, n) => messageOf(type, n));

const anyMessages = fc
  .array(fc.tuple(fc.constantFrom(...TYPES), fc.nat(4), fc.oneof(fc.nat(3), fc.nat(2 * MAX_ROWS))), { maxLength: 6 })
  .map((runs) => runs.flatMap(([type, variant, length]) => Array.from({ length }, () => ({ type, variant }))))
  .map((kinds) => kinds.map(({ type, variant }, n) => messageOf(type, n, variant)));

test('messages arrive unchanged and in order, also at older peers and when columns are forwarded', async () => {
  await fc.assert(
    fc.property(anyMessages, fc.constantFrom(OLDEST_VERSION, PROTOCOL_VERSION), (messages, protocolVersion) => {
      const [frame] = encodeFrames(messages);
      assert.deepEqual(decodeFrame(frame!), messages);
      const kept = decodeEach(frame!, true).filter((message) => message.type !== 'INVALID');
      assert.deepEqual(intoRows(kept), messages);
      const forwarded = encodeFrames(kept, { protocolVersion });
      assert.deepEqual(forwarded.flatMap(decodeFrame), messages);
    }),
    { seed: 1, numRuns: 60 },
  );
});

test('equal messages share columns, and take fewer bytes than with repeated values', () => {
  for (const type of TYPES) {
    const messages = many(type, MAX_ROWS + 3);
    assert.deepEqual(
      intoColumns(messages)?.map(({ more }) => more?.taskIds.length),
      [MAX_ROWS, 1],
      type,
    );
    assert.ok(encodeFrames(messages)[0]!.length < encodeFrame(messages, undefined, true).length, type);
  }
  assert.equal(intoColumns([messageOf('UPDATE', 1), messageOf('UPDATE', 2, 1)]), null);
  assert.equal(intoColumns([messageOf('UPDATE', 1), messageOf('UPDATE', 2, 4)]), null);
  const [starts] = intoColumns([messageOf('UPDATE', 1, 4), messageOf('UPDATE', 2, 4)])!;
  assert.deepEqual(starts!.more, { taskIds: ['täsk-2'], timestamps: [2.5] });
});

test('decoded columns keep their uuids when the frame is overwritten and many others follow', () => {
  const sent = Array.from({ length: 200 }, (_, i) => many('ACKNOWLEDGE', 64 + i).slice(i));
  const decoded = sent.map((messages) => {
    const frame = encodeFrames(messages)[0]!;
    const columns = decodeColumns(frame);
    frame.fill(0);
    return columns;
  });
  assert.deepEqual(decoded.map(intoRows), sent);
});

const { type: _type, ...acknowledgement } = messageOf('ACKNOWLEDGE', 0);
const TWO_ROWS = { taskIds: ['täsk-1', 'täsk-2'], uuids: new Uint8Array(32).fill(1).fill(2, 16) };

test('columns can be written as plain maps', () => {
  const frame = packr.pack([OPCODES.ACKNOWLEDGE, acknowledgement, COLUMNS_OPCODE, { ...TWO_ROWS, newer: 1 }]);
  assert.deepEqual(decodeFrame(frame), many('ACKNOWLEDGE', 3));
});

test('rejects columns that do not match the message before them', () => {
  const first = [OPCODES.ACKNOWLEDGE, acknowledgement];
  const tooMany = { taskIds: Array<string>(MAX_ROWS + 1).fill('t'), uuids: new Uint8Array(16 * (MAX_ROWS + 1)) };
  for (const items of [
    [COLUMNS_OPCODE, TWO_ROWS],
    [OPCODES.PONG, {}, COLUMNS_OPCODE, TWO_ROWS],
    [...first, COLUMNS_OPCODE, TWO_ROWS, COLUMNS_OPCODE, TWO_ROWS],
    [...first, COLUMNS_OPCODE, { ...TWO_ROWS, uuids: new Uint8Array(31) }],
    [...first, COLUMNS_OPCODE, { ...TWO_ROWS, timestamps: [1, 2] }],
    [...first, COLUMNS_OPCODE, { taskIds: TWO_ROWS.taskIds }],
    [...first, COLUMNS_OPCODE, { ...TWO_ROWS, taskIds: [1, 2] }],
    [...first, COLUMNS_OPCODE, tooMany],
    [...first, COLUMNS_OPCODE, null],
  ]) {
    refuses('INVALID_MESSAGE', () => decodeFrame(packr.pack(items)), 'columns that do not match');
  }
});

function launchOfIndex(index: number) {
  const variables = [
    { name: 'METE_JOB', value: 'a' },
    { name: 'METE_INDEX', value: String(index) },
  ];
  const own = { name: `a.${index}`, taskId: `t${index}` as TaskId };
  const task = { ...own, agentId, command: { ...command, environment: { variables } } };
  return { type: 'RUN_TASK', frameworkInfo, task } as const;
}

const TWO_INDICES = { taskIds: ['t7', 't9'] as TaskId[], names: ['a.7', 'a.9'], indices: ['7', '9'] };
const ARRAY = { ...launchOfIndex(0), more: TWO_INDICES };

test('each task of an array arrives with its name and index, also at older peers', () => {
  for (const protocolVersion of [OLDEST_VERSION, PROTOCOL_VERSION]) {
    const frames = encodeFrames([ARRAY], { protocolVersion });
    assert.deepEqual(frames.flatMap(decodeFrame), [0, 7, 9].map(launchOfIndex));
    assert.equal(decodeEach(frames[0]!, true).length, 1);
  }
});

test('rejects indices without names, and those of a message that has no index', () => {
  const { taskIds, names, indices } = TWO_INDICES;
  for (const [{ type, ...body }, columns] of [
    [launchOfIndex(0), { taskIds, indices }],
    [launchOfIndex(0), { taskIds, names }],
    [launchOfIndex(0), { taskIds, names: ['a.7'], indices: ['7'] }],
    [messageOf('RUN_TASK', 0), TWO_INDICES],
    [messageOf('ACKNOWLEDGE', 0), { ...TWO_ROWS, names, indices }],
  ] as const) {
    const frame = packr.pack([OPCODES[type], body, COLUMNS_OPCODE, columns]);
    refuses('INVALID_MESSAGE', () => decodeFrame(frame), 'columns that do not match');
  }
});

test('a short frame cannot stand for hundreds of megabytes; senders write such rows in full', () => {
  const longId = 'S'.repeat(2 ** 21) as AgentId;
  const columns = { taskIds: Array<string>(MAX_ROWS).fill('t'), uuids: new Uint8Array(16 * MAX_ROWS) };
  const frame = packr.pack([OPCODES.ACKNOWLEDGE, { ...acknowledgement, agentId: longId }, COLUMNS_OPCODE, columns]);
  refuses('INVALID_MESSAGE', () => decodeFrame(frame), 'columns repeat too many bytes');
  const messages = many('ACKNOWLEDGE', 10).map((message) => ({ ...message, agentId: longId }) as Message);
  assert.deepEqual(
    encodeFrames(messages).flatMap((bytes) => decodeEach(bytes, true)),
    messages,
  );
});

test('a corrupted frame with columns is rejected, or has only valid rows', async () => {
  const frames = [...TYPES.map((type) => many(type, 3)), [ARRAY]].map((sent) => encodeFrames(sent)[0]!.slice());
  const changes = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1, maxLength: 3 });
  await fc.assert(
    fc.property(fc.constantFrom(...frames), changes, (whole, edits) => {
      const frame = whole.slice();
      for (const [at, byte] of edits) frame[at % frame.length] = byte;
      let messages: Message[];
      try {
        messages = decodeFrame(frame);
      } catch (error) {
        return assert.ok(error instanceof MeteError, String(error));
      }
      assert.equal(decodeFrame(encodeFrame(messages)).length, messages.length);
    }),
    { seed: 2, numRuns: 3000 },
  );
});
