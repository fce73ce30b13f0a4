/**
 * A scheduler core with an elected master: it follows the leader, resubscribes with its id, and reconciles until it
 * gets answers.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SchedulerEffect, SchedulerInput } from '../../src/framework/driver/core/events.js';
import { reduceScheduler } from '../../src/framework/driver/core/reduce-scheduler.js';
import { createScheduler, type SchedulerState, TIMERS } from '../../src/framework/driver/core/scheduler-state.js';
import type { SchedulerCall, SchedulerEvent } from '../../src/protocol/messages/messages.js';
import type { FrameworkId } from '../../src/protocol/schema/schema.js';
import { taskInfo, taskStatus } from '../builders.js';

const INFO = { user: 'nobody', name: 'test', roles: ['r'], failoverTimeoutSeconds: 60 };

class Bench {
  readonly state: SchedulerState = createScheduler({ frameworkInfo: INFO, masters: [], seed: 1 });
  readonly timers = new Map<string, number>();
  effects: SchedulerEffect[] = [];
  nowMs = 1000;

  give(event: SchedulerInput): this {
    this.effects = [];
    reduceScheduler(this.state, event, this.effects);
    for (const effect of this.effects) {
      if (effect.type === 'SetTimer') this.timers.set(effect.timer, effect.atMs);
      if (effect.type === 'ClearTimer') this.timers.delete(effect.timer);
    }
    return this;
  }

  detect(master: string | null): this {
    return this.give({ type: 'MasterDetected', at: this.nowMs, master });
  }

  opened(link: number, master: string): this {
    return this.give({ type: 'MasterLinkOpened', at: this.nowMs, link, master });
  }

  fire(timer: string): this {
    this.nowMs = this.timers.get(timer)!;
    this.timers.delete(timer);
    return this.give({ type: 'TimerFired', at: this.nowMs, timer });
  }

  receive(message: SchedulerEvent): this {
    return this.give({ type: 'MessageReceived', at: this.nowMs, link: this.state.link!, message });
  }

  sent(): SchedulerCall[] {
    return this.effects.flatMap((effect) => (effect.type === 'Send' ? [effect.message] : []));
  }

  connects(): string[] {
    return this.effects.flatMap((effect) => (effect.type === 'ConnectMaster' ? [effect.address] : []));
  }

  notices(): string[] {
    return this.effects.flatMap((effect) => (effect.type === 'Notify' ? [effect.notice.type] : []));
  }
}

const SUBSCRIBED: SchedulerEvent = {
  type: 'SUBSCRIBED',
  frameworkId: 'F' as FrameworkId,
  heartbeatIntervalSeconds: 15,
};

function subscribed(): Bench {
  const bench = new Bench().give({ type: 'Started', at: 1000 });
  assert.deepEqual([bench.connects(), bench.timers.size], [[], 0], 'without a leader it waits for detection');
  bench.detect('m1:1').fire(TIMERS.connect);
  assert.deepEqual(bench.connects(), ['m1:1']);
  return bench.opened(1, 'm1:1').receive(SUBSCRIBED);
}

test('[E18] [B47] a new leader: it disconnects from the old one and resubscribes with its id', () => {
  const bench = subscribed();
  bench.detect('m1:1');
  assert.deepEqual([bench.state.phase, bench.effects], ['SUBSCRIBED', []]);
  bench.detect('m2:1');
  assert.deepEqual(bench.notices(), ['DISCONNECTED']);
  assert.ok(bench.effects.some((effect) => effect.type === 'CloseLink' && effect.link === 1));
  bench.fire(TIMERS.connect);
  assert.deepEqual(bench.connects(), ['m2:1']);
  const [call] = bench.opened(2, 'm2:1').sent();
  assert.ok(call?.type === 'SUBSCRIBE' && call.frameworkId === 'F');
});

test('no leader: it disconnects and waits, without connection attempts', () => {
  const bench = subscribed();
  bench.detect(null);
  assert.deepEqual([bench.notices(), bench.state.phase], [['DISCONNECTED'], 'DISCONNECTED']);
  assert.deepEqual([...bench.timers.keys()], []);
  bench.detect('m1:1').fire(TIMERS.connect);
  assert.deepEqual(bench.connects(), ['m1:1']);
});

test('a late connection to a former leader is closed', () => {
  const bench = new Bench().detect('m1:1').fire(TIMERS.connect).detect('m2:1').opened(1, 'm1:1');
  assert.deepEqual(bench.sent(), []);
  assert.ok(bench.effects.some((effect) => effect.type === 'CloseLink' && effect.reason === 'not the leading master'));
});

test('an unreachable leader is retried with exponential backoff, at least every 5 s', () => {
  const bench = new Bench().detect('m1:1');
  const pauses: number[] = [];
  for (let i = 0; i < 4; i++) {
    bench.fire(TIMERS.connect).give({ type: 'MasterUnreachable', at: bench.nowMs, reason: 'refused' });
    pauses.push(bench.state.backoffMs);
  }
  assert.deepEqual(pauses, [2000, 4000, 5000, 5000]);
});

test('after a new subscription it reconciles its tasks until each has a status', () => {
  const bench = subscribed();
  const tasks = ['t1', 't2'].map((id) => taskInfo(id));
  const operations = [{ type: 'LAUNCH' as const, launch: { taskInfos: tasks } }];
  bench.nowMs += 1;
  bench.give({ type: 'CallMade', at: bench.nowMs, call: { type: 'ACCEPT', offerIds: [], operations } });
  bench.nowMs += 1;
  bench.detect('m2:1').fire(TIMERS.connect).opened(2, 'm2:1').receive(SUBSCRIBED);
  const asked = (): string[] =>
    bench.sent().flatMap((call) => (call.type === 'RECONCILE' ? (call.tasks ?? []).map(({ taskId }) => taskId) : []));
  assert.deepEqual(asked(), ['t1', 't2']);
  const began = bench.nowMs;
  assert.deepEqual(bench.fire(TIMERS.reconcile) && asked(), ['t1', 't2']);
  bench.receive({ type: 'UPDATE', status: taskStatus('t1', 'TASK_RUNNING') });
  assert.deepEqual(bench.fire(TIMERS.reconcile) && asked(), ['t2']);
  assert.deepEqual(bench.fire(TIMERS.reconcile) && asked(), ['t2']);
  assert.equal(bench.nowMs - began, 1000 + 2000 + 4000);
});
