/**
 * Backpressure of an overloaded core: deferrable connections are queued, in order and round-robin, and no frame is
 * lost.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Link } from '../../../src/base/link.js';
import { encodeFrame } from '../../../src/protocol/codec/codec.js';
import { type Message, OPCODES } from '../../../src/protocol/messages/messages.js';
import type { AgentId, ExecutorId, TaskId } from '../../../src/protocol/schema/schema.js';
import { CoreLinks, type LinkEvent, type Pressure } from '../../../src/platform/runner/core-links.js';

function setUp() {
  const events: LinkEvent<Message>[] = [];
  const core: { pressure: Pressure } = { pressure: 'some' };
  const links = new CoreLinks<Message>({
    accepts: new Set(['KILL', 'PONG', 'MESSAGE', 'UPDATE']),
    now: () => 1,
    push: (event) => {
      events.push(event);
      return 'accepted';
    },
    pressure: () => core.pressure,
    isDeferrable: (opcode) => opcode !== null && opcode < OPCODES.SUBSCRIBED,
    isSlow: (opcode) => opcode === OPCODES.MESSAGE,
  });
  const connect = (protocolVersion?: number) => {
    const closed: string[] = [];
    const { id, handlers } = links.reserve();
    const link: Link = {
      remote: 'test',
      protocolVersion,
      bufferedBytes: 0,
      send: () => 'sent',
      close: (reason) => void (closed.length === 0 && closed.push(reason) && handlers.closed(link, reason)),
    };
    links.opened(id, link);
    const send = (...messages: Message[]): void => handlers.frame(link, encodeFrame(messages, protocolVersion).slice());
    return { id, link, closed, send };
  };
  const received = () =>
    events.splice(0).map((event) => {
      if (event.type === 'LinkClosed') return `${event.link} closed`;
      return `${event.link} ${event.message.type === 'KILL' ? event.message.taskId : event.message.type}`;
    });
  return { core, links, connect, received, events };
}

const kill = (id: string): Message => ({ type: 'KILL', taskId: id as TaskId });

function slowMessage(bytes: number): Message {
  const data = new Uint8Array(bytes);
  return { type: 'MESSAGE', agentId: 'a' as AgentId, executorId: 'e' as ExecutorId, data };
}

test('some backpressure queues only frameworks; queued frames are processed round-robin and in order', () => {
  const { core, links, connect, received } = setUp();
  const [first, second, agent] = [connect(), connect(), connect()];
  for (const id of ['a', 'b', 'c']) first.send(kill(id));
  second.send(kill('x'));
  agent.send({ type: 'PONG' });
  assert.deepEqual(received(), ['3 PONG']);
  links.release();
  assert.deepEqual(received(), []);
  core.pressure = 'none';
  second.send(kill('y'));
  assert.deepEqual(received(), [], 'later frames do not overtake');
  links.release();
  assert.deepEqual(received(), ['1 a', '2 x', '1 b', '2 y', '1 c']);
  first.send(kill('d'));
  assert.deepEqual(received(), ['1 d']);
  assert.equal(links.counters.held, 5);
});

test('full backpressure queues agents too, and processes them first', () => {
  const { core, links, connect, received } = setUp();
  const [framework, agent] = [connect(), connect()];
  framework.send(kill('a'));
  core.pressure = 'all';
  agent.send({ type: 'PONG' });
  core.pressure = 'some';
  agent.send({ type: 'PONG' });
  links.release();
  assert.deepEqual(received(), [], 'nothing is released during backpressure, and the order is kept');
  core.pressure = 'none';
  links.release();
  assert.deepEqual(received(), ['2 PONG', '2 PONG', '1 a']);
});

test('only some slow frames are processed at a time, and others overtake them', () => {
  const { core, links, connect, received } = setUp();
  core.pressure = 'none';
  const message = slowMessage(1);
  const agents = Array.from({ length: 40 }, connect);
  for (const { send } of agents) send(message);
  agents[39]!.send({ type: 'PONG' });
  agents[38]!.link.close('bye');
  connect().send(kill('a'));
  const lines = (from: number, to: number): string[] => agents.slice(from, to).map(({ id }) => `${id} MESSAGE`);
  assert.deepEqual(received(), [...lines(0, 16), '41 a']);
  core.pressure = 'all';
  links.takeSlow();
  assert.deepEqual(received(), []);
  core.pressure = 'some';
  links.takeSlow();
  assert.deepEqual(received(), lines(16, 32));
  links.takeSlow();
  assert.deepEqual(received(), [...lines(32, 39), '39 closed', '40 MESSAGE', '40 PONG']);
});

test('a slow frame that is repeated while it waits is processed once, as it was sent last', () => {
  const { core, links, connect, received } = setUp();
  core.pressure = 'none';
  for (let i = 0; i < 16; i++) connect().send(slowMessage(1));
  const agent = connect();
  for (const bytes of [1, 2, 1000]) agent.send(slowMessage(bytes));
  agent.send({ type: 'PONG' });
  for (const bytes of [1, 1]) agent.send(slowMessage(bytes));
  assert.equal(received().length, 16);
  const { bytesIn } = links.counters;
  links.takeSlow();
  assert.deepEqual(received(), ['17 MESSAGE', '17 PONG', '17 MESSAGE']);
  assert.ok(links.counters.bytesIn - bytesIn > 1000);
});

test('the close of a connection is reported after its queued frames', () => {
  const { core, links, connect, received } = setUp();
  const framework = connect();
  framework.send(kill('a'));
  framework.send(kill('b'));
  framework.link.close('bye');
  assert.deepEqual(received(), []);
  core.pressure = 'none';
  links.release();
  assert.deepEqual(received(), ['1 a', '1 b', '1 closed']);
});

test('the queue is limited: a flooding connection is closed, its queued frames and other connections are kept', () => {
  const { core, links, connect, received } = setUp();
  const [flood, other] = [connect(), connect()];
  const message = slowMessage(2 ** 20);
  let sent = 0;
  while (flood.closed.length === 0 && sent < 100) {
    flood.send(message);
    sent++;
  }
  assert.match(flood.closed[0]!, /too many messages are queued/);
  assert.ok(sent > 64 && sent < 68, `${sent} frames of 1 MiB`);
  other.send(kill('x'));
  core.pressure = 'none';
  links.release();
  const all = received();
  assert.equal(all.filter((line) => line === '1 MESSAGE').length, sent - 1);
  assert.deepEqual([all[1], all.at(-1)], ['2 x', '1 closed']);
  assert.deepEqual(other.closed, []);
});

test('frames after a rejected one are dropped, also queued ones; other connections are not affected', () => {
  const { core, links, connect, received } = setUp();
  const [bad, gone, good] = [connect(), connect(), connect()];
  for (const framework of [bad, gone]) {
    framework.send(kill('a'));
    framework.send({ type: 'REVIVE' }); // not accepted by this core
    framework.send(kill('b'));
    framework.send(kill('c'));
  }
  for (const id of ['x', 'y', 'z']) good.send(kill(id));
  gone.link.close('bye');
  core.pressure = 'none';
  links.release();
  assert.deepEqual(received(), ['1 a', '2 a', '3 x', '1 closed', '3 y', '2 closed', '3 z']);
  assert.match(bad.closed[0]!, /REVIVE/);
  assert.deepEqual(gone.closed, ['bye']);
});

test("a peer's status is passed on as it is; its message is not read", () => {
  const { core, connect, events } = setUp();
  core.pressure = 'none';
  const status = { taskId: 't' as TaskId, state: 'TASK_FAILED', message: 'Command exited with status 3' } as const;
  connect().send({ type: 'UPDATE', status });
  assert.deepEqual(
    events.map((event) => event.type === 'MessageReceived' && event.message),
    [{ type: 'UPDATE', status }],
  );
});

test('the core learns whether a connection was closed by its timeout', () => {
  const { connect, events } = setUp();
  const [closed, silent] = [connect(), connect()];
  closed.link.close('done');
  Object.assign(silent.link, { hasTimedOut: true }).close('idle');
  assert.deepEqual(events, [
    { type: 'LinkClosed', at: 1, link: closed.id, reason: 'done' },
    { type: 'LinkClosed', at: 1, link: silent.id, reason: 'idle', isTimeout: true },
  ]);
});

test('closes a connection that opens after all were closed', async () => {
  const links = new CoreLinks({ accepts: new Set(), now: () => 1, push: () => 'accepted' });
  const { id } = links.reserve();
  links.closeAll('shutting down');

  const reason = await new Promise((close) => links.opened(id, { close } as never));
  assert.equal(reason, 'shutting down');
});
