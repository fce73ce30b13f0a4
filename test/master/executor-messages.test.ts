/** The way of an executor's messages through the cores of an agent and of changing masters. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_KEPT_BYTES } from '../../src/protocol/messages/kept-messages.js';
import type { AgentCall, AgentEvent } from '../../src/protocol/messages/messages.js';
import { Harness } from '../agent/core/harness.js';
import fc from '../property.js';
import { type AgentPeer, type FrameworkPeer, task, World } from './harness.js';

const FRAMEWORK = { user: 'nobody', name: 'test', checkpoint: true, failoverTimeoutSeconds: 1e6 };

/** An agent with a running task of the framework and one of a neighbour, and a network that delivers only on request. */
class Cluster {
  /** What the framework has got: the first byte of each message, and the states of the task. */
  readonly received: (number | string)[] = [];
  readonly agent = new Harness();
  world = this.newMaster(0);
  sent = 0;
  private masters = 0;
  private framework: FrameworkPeer | null = null;
  private readonly id: FrameworkPeer['id'];
  private peer: AgentPeer | null = null;
  private links = 100;
  private up: AgentCall[] = [];
  private down: AgentEvent[] = [];
  private readonly neighbour: number;
  private readonly neighbourId: FrameworkPeer['id'];
  private readonly executor: number;

  constructor() {
    this.agent.event({ type: 'MasterDetected', at: this.agent.nowMs, master: 'm:1' });
    this.connect();
    this.flush();
    this.neighbour = this.launch();
    this.neighbourId = this.framework!.id;
    this.framework!.send({ type: 'SUPPRESS' });
    this.executor = this.launch();
    this.id = this.framework!.id;
    this.received.length = 0;
  }

  /** Runs a task of a new framework; returns the link of its executor. */
  private launch(): number {
    this.framework = this.world.framework(FRAMEWORK);
    this.world.advance(1000);
    const offer = this.framework.offers()[0]!;
    const executor = { executorId: 'e1' as never, command: { value: './run' } };
    const { command: _command, ...info } = task('t', offer);
    this.framework.launch(offer, { ...info, executor });
    this.flush();
    const link = this.agent.subscribe('e1', { frameworkId: this.framework.id });
    this.agent.update(link, 't', 'TASK_RUNNING', 1);
    this.flush();
    return link;
  }

  private newMaster(n: number): World {
    return new World({ masterInfo: { id: `master${n}`, ip: 1, port: 5050, hostname: 'localhost' } });
  }

  private collect(): void {
    for (const effect of this.agent.take()) {
      if (effect.type === 'Send' && effect.link === this.links) this.up.push(effect.message as AgentCall);
    }
    this.down.push(...((this.peer?.take() ?? []) as AgentEvent[]));
    for (const event of this.framework?.take() ?? []) {
      if (event.type === 'EXECUTOR_MESSAGE') this.received.push(event.data[0]!);
      if (event.type !== 'UPDATE') continue;
      if (event.status.state !== 'TASK_RUNNING') this.received.push(event.status.state);
      if (event.status.uuid !== undefined) this.framework!.acknowledge(event.status);
    }
  }

  send(bytes = 1): void {
    const message = { type: 'EXECUTOR_SEND', data: new Uint8Array(bytes).fill(this.sent++) } as const;
    this.agent.event({ type: 'MessageReceived', at: this.agent.nowMs, link: this.executor, message });
  }

  chatter(): void {
    const message = { type: 'EXECUTOR_SEND', data: Uint8Array.of(255) } as const;
    this.agent.event({ type: 'MessageReceived', at: this.agent.nowMs, link: this.neighbour, message });
  }

  finish(): void {
    this.agent.update(this.executor, 't', 'TASK_FINISHED', 2);
  }

  toMaster(): boolean {
    this.collect();
    const message = this.up.shift();
    if (message !== undefined) this.peer?.send(message);
    return message !== undefined;
  }

  toAgent(): boolean {
    this.collect();
    const message = this.down.shift();
    if (message !== undefined) this.agent.fromMaster(message, this.links);
    return message !== undefined;
  }

  flush(): void {
    while (this.toMaster() || this.toAgent() || this.toAgent());
  }

  connect(): void {
    if (this.peer !== null) return;
    this.peer = this.world.agentLink();
    this.links += 100;
    this.agent.openMaster(this.links);
  }

  reset(): void {
    this.collect();
    this.peer?.close();
    this.agent.close(this.links);
    [this.peer, this.up, this.down] = [null, [], []];
  }

  leave(): void {
    this.collect();
    this.framework?.close();
    this.framework = null;
  }

  /** The framework also reconciles, which must not tell it the task's end too early. */
  subscribe(): void {
    this.framework ??= this.world.framework({ ...FRAMEWORK, id: this.id });
    this.framework.send({ type: 'RECONCILE' });
  }

  crash(): void {
    this.reset();
    this.framework = null;
    this.world = this.newMaster(++this.masters);
  }

  /** The agent must be connected: otherwise it cannot tell a planned restart from a crash. */
  restart(): void {
    this.connect();
    while (this.agent.state.phase !== 'RUNNING') assert.ok(this.toAgent() || this.toMaster());
    this.world.feed({ type: 'StopRequested' });
    this.flush();
    this.crash();
  }

  heal(): void {
    this.connect();
    this.flush();
    this.subscribe();
    this.world.framework({ ...FRAMEWORK, id: this.neighbourId });
    this.flush();
  }
}

const STEPS = ['send', 'send', 'toMaster', 'toMaster', 'toAgent', 'connect', 'reset', 'leave', 'subscribe'] as const;
type Step = (typeof STEPS)[number] | 'chatter' | 'restart' | 'crash';

function plays(...more: Step[]) {
  const steps = fc.array(fc.constantFrom<Step>(...STEPS, ...more), { maxLength: 60, size: 'max' });
  return fc.tuple(steps, steps);
}

/** The executor sends messages in the first part, and its task has ended in the second. */
function play([running, ended]: readonly [Step[], Step[]]): Cluster {
  const cluster = new Cluster();
  for (const step of running) cluster[step]();
  cluster.finish();
  for (const step of ended) if (step !== 'send') cluster[step]();
  cluster.heal();
  return cluster;
}

function messagesBeforeEnd({ received }: Cluster): (number | string)[] {
  const end = received.indexOf('TASK_FINISHED');
  assert.ok(end >= 0 && received.slice(end).every((one) => one === 'TASK_FINISHED'), received.join(' '));
  return received.slice(0, end);
}

test('[C47] through resets, absent frameworks and planned restarts, each message arrives once, before the end', async () => {
  const check = (steps: readonly [Step[], Step[]]) => {
    const cluster = play(steps);
    assert.deepEqual(messagesBeforeEnd(cluster), [...Array(cluster.sent).keys()]);
    assert.ok([...cluster.agent.state.frameworks.values()].every(({ keptMessages }) => keptMessages.bytes === 0));
  };
  await fc.assert(fc.property(plays('chatter', 'restart'), check), { numRuns: 150 });
});

test('through crashes of masters, no message arrives twice or out of order, and each missing one is counted', async () => {
  const check = (steps: readonly [Step[], Step[]]) => {
    const cluster = play(steps);
    const messages = messagesBeforeEnd(cluster) as number[];
    assert.ok(messages.every((number, i) => i === 0 || number > messages[i - 1]!));
    assert.ok(cluster.sent - messages.length <= cluster.agent.state.counters.invalidFrameworkMessages);
  };
  await fc.assert(fc.property(plays('restart', 'crash'), check), { numRuns: 150 });
});

test('messages that are sent while there is no master survive its crash', () => {
  const cluster = new Cluster();
  cluster.crash();
  cluster.send();
  cluster.send();
  cluster.heal();
  assert.deepEqual(cluster.received, [0, 1]);
});

test('agent and master drop the messages beyond their limit, count each, and warn once', () => {
  const bytes = Math.floor(MAX_KEPT_BYTES / 2.5);

  const withoutMaster = new Cluster();
  withoutMaster.reset();
  for (let i = 0; i < 4; i++) withoutMaster.send(bytes);
  const warnings = withoutMaster.agent.effects.filter((one) => one.type === 'Log' && /is full/.test(one.text));
  withoutMaster.heal();
  assert.deepEqual(withoutMaster.received, [0, 1]);
  assert.deepEqual([withoutMaster.agent.state.counters.invalidFrameworkMessages, warnings.length], [2, 1]);

  const withoutFramework = new Cluster();
  withoutFramework.leave();
  for (let i = 0; i < 4; i++) withoutFramework.send(bytes);
  withoutFramework.heal();
  const { state, logs } = withoutFramework.world;
  assert.deepEqual(withoutFramework.received, [0, 1]);
  assert.equal(state.counters.plain.invalid_executor_to_framework_messages, 2);
  assert.equal(logs.filter(({ text }) => /is full/.test(text)).length, 1);
});
