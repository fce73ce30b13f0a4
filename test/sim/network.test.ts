/** The simulated network: order within a connection, none between connections, breaks, partitions, closing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Message } from '../../src/protocol/messages/messages.js';
import type { TaskId } from '../../src/protocol/schema/schema.js';
import { createRandom } from '../../src/base/random.js';
import { type Endpoint, type LinkEnd, Network, type NetworkOptions } from '../../src/sim/cluster/network.js';
import { createWorld, type World } from '../../src/sim/cluster/world.js';

interface Peer extends Endpoint {
  readonly heard: string[];
  readonly ends: LinkEnd[];
}

function peer(name: string): Peer {
  const heard: string[] = [];
  const ends: LinkEnd[] = [];
  return {
    name,
    host: name,
    heard,
    ends,
    linkOpened: (end) => void ends.push(end),
    received(_, messages) {
      for (const message of messages) heard.push('taskId' in message ? message.taskId : message.type);
    },
    linkClosed: (_, reason) => void heard.push(`closed: ${reason}`),
  };
}

const kill = (taskId: string): Message => ({ type: 'KILL', taskId: taskId as TaskId });

interface Bench {
  readonly world: World;
  readonly network: Network;
  readonly a: Peer;
  readonly b: Peer;
  readonly near: LinkEnd;
  readonly far: LinkEnd;
}

/** A connection from a to b. */
function bench(options: Partial<NetworkOptions> = {}): Bench {
  const world = createWorld(0);
  const defaults = { delayMs: () => 10, timeoutMs: () => 1000, deliveredOnBreak: () => 0 };
  const network = new Network({ world, ...defaults, ...options });
  const [a, b] = [peer('a'), peer('b')];
  network.listen('b:1', b);
  let near: LinkEnd | null = null;
  network.connect(a, 'b:1', (end) => (near = end));
  world.runUntil(100);
  assert.ok(near !== null);
  return { world, network, a, b, near, far: b.ends[0]! };
}

test('within a connection everything arrives once and in order, with any latencies', () => {
  const random = createRandom(1);
  const { world, network, b, near } = bench({ delayMs: () => random.whole(0, 50) });
  const sent = Array.from({ length: 200 }, (_, n) => `t${n}`);
  for (const id of sent) {
    network.send(near, [kill(id)]);
    world.runUntil(world.nowMs + random.whole(0, 5));
  }
  world.runUntil(world.nowMs + 1000);
  assert.deepEqual(b.heard, sent);
});

test('there is no order between connections', () => {
  let delayMs = 1;
  const { world, network, a, b, near } = bench({ delayMs: () => delayMs });
  let second: LinkEnd | null = null;
  network.connect(a, 'b:1', (end) => (second = end));
  world.runUntil(world.nowMs + 1000);
  delayMs = 100;
  network.send(near, [kill('slow')]);
  delayMs = 1;
  network.send(second!, [kill('fast')]);
  world.runUntil(world.nowMs + 1000);
  assert.deepEqual(b.heard, ['fast', 'slow']);
});

test('messages are copied: processes share no objects', () => {
  const { world, network, b, near } = bench();
  let got: Message | null = null;
  const message = kill('t');
  Object.assign(b, { received: (_: LinkEnd, messages: readonly Message[]) => void (got = messages[0]!) });
  network.send(near, [message]);
  world.runUntil(world.nowMs + 100);
  assert.deepEqual(got, message);
  assert.notEqual(got, message);
});

test('a broken connection loses data in flight, and both sides notice', () => {
  const { world, network, a, b, near, far } = bench({ deliveredOnBreak: (count) => Math.min(1, count) });
  for (const id of ['t1', 't2', 't3']) network.send(near, [kill(id)]);
  network.send(far, [kill('back')]);
  network.break(near);
  network.send(near, [kill('late')]);
  world.runUntil(world.nowMs + 100);
  assert.deepEqual(b.heard, ['t1', 'closed: link broke']);
  assert.deepEqual(a.heard, ['back', 'closed: link broke']);
  assert.deepEqual([near.open, far.open, network.openLinks()], [false, false, []]);
});

test('a short partition delays, a long one ends the connection on both sides', () => {
  const { world, network, a, b, near } = bench();
  network.cut('a', 'b');
  network.send(near, [kill('held')]);
  world.runUntil(world.nowMs + 500);
  assert.deepEqual(b.heard, []);
  network.heal('a', 'b');
  world.runUntil(world.nowMs + 2000);
  assert.deepEqual(b.heard, ['held']);
  network.cut('a', 'b');
  network.send(near, [kill('lost')]);
  world.runUntil(world.nowMs + 2000);
  assert.deepEqual([a.heard, b.heard], [['closed: connection timed out'], ['held', 'closed: connection timed out']]);
});

test('a side that has timed out resets the other one if the partition heals before that has timed out', () => {
  const timeouts = [500, 60_000];
  const { world, network, a, b, near } = bench({ timeoutMs: () => timeouts.shift() ?? 60_000 });
  network.cut('a', 'b');
  network.send(near, [kill('lost')]);
  world.runUntil(world.nowMs + 1000);
  assert.deepEqual([a.heard, b.heard], [['closed: connection timed out'], []]);
  network.heal('a', 'b');
  world.runUntil(world.nowMs + 100);
  assert.deepEqual(b.heard, ['closed: connection reset']);
});

test('the peer notices a close after all earlier data', () => {
  const { world, network, a, b, near, far } = bench();
  network.send(near, [kill('t1'), kill('t2')]);
  network.send(far, [kill('unread')]);
  network.close(near, 'enough');
  network.close(near, 'twice');
  world.runUntil(world.nowMs + 100);
  assert.deepEqual([a.heard, b.heard], [['closed: enough'], ['t1', 't2', 'closed: enough']]);
});

test('peers of a crashed process are notified, the process is not', () => {
  const { world, network, a, b, near } = bench();
  network.send(near, [kill('last words')]);
  network.remove(a);
  world.runUntil(world.nowMs + 100);
  assert.deepEqual([a.heard, b.heard], [[], ['last words', 'closed: peer disconnected']]);
});

test('connecting fails without a listener, or across a partition', () => {
  const { world, network, a, b } = bench();
  const answers: (LinkEnd | null)[] = [];
  network.connect(a, 'nowhere:1', (end) => answers.push(end));
  network.cut('a', 'b');
  network.connect(a, 'b:1', (end) => answers.push(end));
  world.runUntil(world.nowMs + 5000);
  network.healAll();
  network.remove(b);
  network.connect(a, 'b:1', (end) => answers.push(end));
  world.runUntil(world.nowMs + 5000);
  assert.deepEqual(answers, [null, null, null]);
});

test('single messages of a frame can be dropped, duplicated or held', () => {
  const { world, network, b, near } = bench();
  const actions = ['lose', 'twice', 'hold'] as const;
  network.intercept = (_, __, message) => {
    return actions.find((action) => JSON.stringify(message).includes(action)) ?? 'pass';
  };
  network.send(near, ['t1', 'lose', 'twice', 'hold', 't2'].map(kill));
  world.runUntil(world.nowMs + 100);
  network.release();
  world.runUntil(world.nowMs + 100);
  assert.deepEqual(b.heard, ['t1', 'twice', 'twice', 't2', 'hold']);
});

test('virtual time: events run in order of time, then of scheduling, and can be cancelled', () => {
  const world = createWorld(1000);
  const seen: string[] = [];
  world.schedule(1020, () => void seen.push('b'));
  world.schedule(1010, () => {
    seen.push(`a@${world.nowMs}`);
    world.schedule(0, () => void seen.push('at once'));
  });
  world.schedule(1020, () => void seen.push('c'));
  const cancel = world.schedule(1015, () => void seen.push('never'));
  cancel();
  world.runUntil(1015);
  assert.deepEqual([seen, world.nowMs], [['a@1010', 'at once'], 1015]);
  world.runUntil(2000);
  assert.deepEqual([seen, world.step(), world.nextMs()], [['a@1010', 'at once', 'b', 'c'], false, Infinity]);
});
