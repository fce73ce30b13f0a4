/** Delayed status updates and acknowledgements of a busy master. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_DELAY_MS, Outbox, type Outgoing } from '../../../src/master/shell/outbox.js';
import type { TaskState } from '../../../src/protocol/messages/task.js';
import { createHandClock } from '../../platform/runner/fixtures.js';
import fc from '../../property.js';
import { launched } from '../agent-fixtures.js';
import { asTask, World } from '../harness.js';

const UUID = new Uint8Array(16);
const PING: Outgoing = { type: 'PING', connected: true };

function update(state: TaskState = 'TASK_RUNNING'): Outgoing {
  return { type: 'UPDATE', status: { taskId: asTask('t'), state, uuid: UUID } };
}

/** An outbox of a master with one agent and one framework, whose tasks have run for these times. */
function setUp(lengthsMs: readonly number[] = new Array<number>(8).fill(500)) {
  const world = new World();
  const framework = world.framework();
  const agent = world.agent('cpus:100;mem:100000');
  lengthsMs.forEach((lengthMs, i) => {
    world.advance(6000);
    launched(world, framework, agent, `t${i}`);
    world.advance(lengthMs);
    agent.update(framework.id, agent.status(`t${i}`, 'TASK_FINISHED'));
  });
  const clock = createHandClock();
  const writes: { link: number; messages: readonly object[]; atMs: number }[] = [];
  const flags = { mayAct: true, takesFrames: true, isBusy: false };
  const links = {
    send(link: number, messages: readonly object[]): void {
      writes.push({ link, messages, atMs: clock.nowMs() });
    },
    takesFrames: () => flags.takesFrames,
  };
  const outbox = new Outbox({ state: world.state, links, clock, mayAct: () => flags.mayAct });
  const acknowledgement = (): Outgoing => ({
    type: 'STATUS_UPDATE_ACKNOWLEDGEMENT',
    frameworkId: framework.id,
    taskId: asTask('t'),
    uuid: UUID,
  });
  return {
    outbox,
    clock,
    writes,
    flags,
    acknowledgement,
    framework: framework.link,
    agent: agent.link,
    send: (link: number, ...messages: Outgoing[]) => outbox.send([{ link, messages }], flags.isBusy),
    makeBusy: () => void (flags.isBusy = true),
    types: () => writes.map(({ messages }) => messages.map((message) => (message as Outgoing).type).join(' ')),
  };
}

test('a busy master sends updates and acknowledgements with the next message, or after a short time', () => {
  const { send, makeBusy, types, clock, framework, agent, acknowledgement } = setUp();
  makeBusy();
  send(framework, update());
  send(agent, acknowledgement());
  clock.advance(MAX_DELAY_MS - 1);
  send(agent, acknowledgement());
  send(framework, update('TASK_FINISHED'));
  assert.deepEqual(types(), []);
  send(framework, { type: 'OFFERS', offers: [] });
  assert.deepEqual(types(), ['UPDATE UPDATE OFFERS']);
  clock.advance(1);
  assert.deepEqual(types().slice(1), ['STATUS_UPDATE_ACKNOWLEDGEMENT STATUS_UPDATE_ACKNOWLEDGEMENT']);
});

test('a master that is not busy, or no longer, delays nothing', () => {
  const { send, makeBusy, types, flags, framework } = setUp();
  send(framework, update());
  makeBusy();
  flags.isBusy = false;
  send(framework, update());
  assert.deepEqual(types(), ['UPDATE', 'UPDATE']);
});

test('nothing is delayed for a framework with few ended tasks, or with a short one among the latest', () => {
  for (const lengthsMs of [[], [500, 500], [...new Array<number>(8).fill(500), 499, 500]]) {
    const { send, makeBusy, writes, framework, agent, acknowledgement } = setUp(lengthsMs);
    makeBusy();
    send(framework, update());
    send(agent, acknowledgement());
    assert.equal(writes.length, 2);
  }
});

test('a start that an agent sends only once waits, too', () => {
  const { send, makeBusy, types, clock, framework } = setUp();
  makeBusy();
  const status = { taskId: asTask('t'), state: 'TASK_RUNNING', source: 'SOURCE_EXECUTOR' } as const;
  send(framework, { type: 'UPDATE', status });
  assert.deepEqual(types(), []);
  clock.advance(MAX_DELAY_MS);
  assert.deepEqual(types(), ['UPDATE']);
});

test('failures, statuses of the master, many updates, and updates in event streams are not delayed', () => {
  const { send, makeBusy, writes, flags, framework } = setUp();
  makeBusy();
  send(framework, update('TASK_FAILED'));
  send(framework, update('TASK_KILLED'));
  send(framework, { type: 'UPDATE', status: { taskId: asTask('t'), state: 'TASK_RUNNING' } });
  send(framework, ...Array.from({ length: 64 }, () => update()));
  flags.takesFrames = false;
  send(framework, update());
  assert.equal(writes.length, 5);
});

test('delayed messages leave before a close or a stop, but not after the leadership is lost', () => {
  const { outbox, send, makeBusy, writes, flags, clock, framework, agent, acknowledgement } = setUp();
  makeBusy();
  send(framework, update());
  send(agent, acknowledgement());
  outbox.flush(agent);
  assert.deepEqual(
    writes.map(({ link }) => link),
    [agent],
  );
  outbox.stop();
  assert.deepEqual(
    writes.map(({ link }) => link),
    [agent, framework],
  );
  send(framework, update());
  flags.mayAct = false;
  clock.advance(MAX_DELAY_MS);
  outbox.stop();
  assert.equal(writes.length, 2);
});

test('every message is sent once, in the order of its connection and in time', () => {
  const step = fc.oneof(fc.constantFrom('update', 'failure', 'ack', 'ping', 'busy'), fc.nat(30), fc.nat(1500));
  fc.assert(
    fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
      const { send, makeBusy, writes, clock, framework, agent, acknowledgement } = setUp();
      const given = new Map<object, { readonly link: number; readonly atMs: number }>();
      const give = (link: number, message: Outgoing): void => {
        given.set(message, { link, atMs: clock.nowMs() });
        send(link, message);
      };
      for (const one of steps) {
        if (typeof one === 'number') clock.advance(one);
        else if (one === 'busy') makeBusy();
        else if (one === 'update') give(framework, update());
        else if (one === 'failure') give(framework, update('TASK_FAILED'));
        else give(agent, one === 'ack' ? acknowledgement() : { ...PING });
      }
      clock.advance(MAX_DELAY_MS);
      const order = [...given.keys()];
      for (const link of [framework, agent]) {
        const sent = writes.filter((write) => write.link === link).flatMap(({ messages }) => messages);
        const expected = order.flatMap((message, i) => (given.get(message)!.link === link ? [i] : []));
        assert.deepEqual(
          sent.map((message) => order.indexOf(message)),
          expected,
        );
      }
      for (const { messages, atMs } of writes) assert.ok(atMs - given.get(messages[0]!)!.atMs <= MAX_DELAY_MS);
    }),
    { numRuns: 50 },
  );
});
