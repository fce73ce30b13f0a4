/** Invalid and long messages: the valid parts are used, and the error names the field. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Packr } from 'msgpackr';
import { decodeEach, decodeFrame, encodeFrames, FRAME_LIMITS } from '../../src/protocol/codec/codec.js';
import { splitAccept } from '../../src/protocol/messages/invalid-call.js';
import { longestPart, shortenMessage } from '../../src/protocol/messages/long-messages.js';
import { type Message, type MessageType, OPCODES, type SchedulerCall } from '../../src/protocol/messages/messages.js';
import { repairMessage } from '../../src/protocol/schema/repair.js';
import { LIMITS } from '../../src/protocol/schema/schema.js';
import { shortMessage } from '../../src/protocol/messages/task.js';

const packr = new Packr({ useRecords: false });

/** A message with fields of any kind. */
interface Unchecked {
  readonly type: MessageType;
  readonly [field: string]: unknown;
}

/** A frame of a program that does not validate its messages. */
function frameOf(...messages: readonly Unchecked[]): Uint8Array {
  return packr.pack(messages.flatMap(({ type, ...body }) => [OPCODES[type], body]));
}

const task = (taskId: string, more: object = {}): object => ({ name: taskId, taskId, agentId: 'a', ...more });
const misspelt = { container: { type: 'MESOSS' } };

function invalidOf(value: Unchecked): Parameters<typeof repairMessage>[0] {
  const [invalid] = decodeEach(frameOf(value));
  assert.equal(invalid?.type, 'INVALID');
  return invalid;
}

test('an invalid message does not affect the others of its frame', () => {
  const kill = { type: 'KILL', taskId: 7 } as const;
  const [first, second, third] = decodeEach(frameOf({ type: 'TEARDOWN' }, kill, { type: 'HEARTBEAT' }));
  assert.deepEqual([first, third], [{ type: 'TEARDOWN' }, { type: 'HEARTBEAT' }]);
  assert.ok(second?.type === 'INVALID' && second.messageType === 'KILL');
  assert.equal(second.error.field, 'KILL.taskId');
});

test('an ACCEPT keeps its valid tasks and operations; errors name the invalid fields', () => {
  const taskGroup = { tasks: [task('g1'), task('g2', misspelt)] };
  const operations = [
    { type: 'LAUNCH', launch: { taskInfos: [task('good'), task('bad', misspelt)] } },
    { type: 'LAUNCH_GROUP', launchGroup: { executor: { executorId: 'e' }, taskGroup } },
    { type: 'RESERVE', id: 'op', reserve: { resources: 7 } },
    { type: 'UNRESERVE', unreserve: { resources: [] } },
  ];
  const invalid = invalidOf({ type: 'ACCEPT', offerIds: ['o'], operations });
  const { accept, tasks, operations: refused } = splitAccept(invalid);
  assert.deepEqual(accept, {
    type: 'ACCEPT',
    offerIds: ['o'],
    operations: [
      { type: 'LAUNCH', launch: { taskInfos: [task('good')] } },
      { type: 'UNRESERVE', unreserve: { resources: [] } },
    ],
  });
  assert.deepEqual(
    tasks.map(({ taskId, agentId, isGrouped }) => [taskId, agentId, isGrouped]),
    [
      ['bad', 'a', false],
      ['g1', 'a', true],
      ['g2', 'a', true],
    ],
  );
  assert.match(tasks[0]!.message, /^TaskInfo\.container\.type: it is not a value of this enum; use DOCKER, MESOS/);
  assert.match(tasks[1]!.message, /tasks\[1\]\.container\.type/);
  assert.deepEqual(
    refused.map(({ operation }) => operation),
    [{ type: 'RESERVE', id: 'op' }],
  );
  assert.match(refused[0]!.message, /Operation\.reserve\.resources: it is not a list/);
});

test('invalid fields of a status are removed, and the status arrives', () => {
  const status = { taskId: 't', state: 'TASK_FAILED', reason: 'REASON_OF_TOMORROW', healthy: 'yes', message: 'why' };
  const repaired = repairMessage(invalidOf({ type: 'EXECUTOR_UPDATE', status }));
  const valid = { taskId: 't', state: 'TASK_FAILED', message: 'why' };
  assert.deepEqual(repaired, { type: 'EXECUTOR_UPDATE', status: valid });
  const stateless: Unchecked = { type: 'EXECUTOR_UPDATE', status: { taskId: 't', state: 'TASK_HAPPY' } };
  assert.equal(repairMessage(invalidOf(stateless)), null);
});

test('a long status message is cut at a character boundary, with a note', () => {
  assert.equal(shortMessage('x'.repeat(65_536)).length, 65_536);
  const cut = shortMessage('\u{1f600}'.repeat(50_000));
  assert.ok(cut.length <= 65_536 && Buffer.from(cut).toString() === cut);
  assert.match(cut, /\(truncated; it had 100000 characters\)$/);
});

test('messages over the limit of the receiver are replaced; others of the turn are unchanged', () => {
  const status = { taskId: 't', state: 'TASK_FINISHED', message: 'done', data: new Uint8Array(LIMITS.frameBytes) };
  const update = { type: 'UPDATE', status } as unknown as Message;
  const messages: Message[] = [{ type: 'HEARTBEAT' }, update, { type: 'HEARTBEAT' }];
  const frames = encodeFrames(messages, { onLong: ({ message }) => shortenMessage(message) });
  const [first, found, last] = frames.flatMap(decodeFrame);
  assert.deepEqual([first, last], [messages[0], messages[2]]);
  assert.ok(found?.type === 'UPDATE' && found.status.state === 'TASK_FINISHED' && found.status.data === undefined);
  assert.match(found.status.message!, /^done \(data of \d+ bytes was omitted/);
});

test('detects a message with too many values before it is sent', () => {
  const roles = (length: number): SchedulerCall => ({ type: 'REVIVE', roles: new Array<string>(length).fill('r') });
  const reasons: string[] = [];
  const send = (...calls: SchedulerCall[]): number =>
    encodeFrames(calls, { onLong: ({ reason }) => (reasons.push(reason), null) }).flatMap(decodeFrame).length;
  assert.equal(send(roles(600_000), roles(600_000)), 2);
  assert.deepEqual(reasons, []);
  assert.equal(send(roles(FRAME_LIMITS.values)), 0);
  assert.match(reasons[0]!, /values/);
});

test('names the longest part of a value', () => {
  const value = { command: { value: 'abc' }, uris: [{ value: 'abcdef' }], data: new Uint8Array(4) };
  assert.equal(longestPart(value, 'task'), 'task.uris[0].value has 6 characters');
});
