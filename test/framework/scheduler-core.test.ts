/** The scheduler core: subscription, reconnects, heartbeats, calls, reconciliation. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SchedulerEffect, SchedulerInput } from '../../src/framework/driver/core/events.js';
import { reduceScheduler } from '../../src/framework/driver/core/reduce-scheduler.js';
import {
  createScheduler,
  type SchedulerConfig,
  type SchedulerState,
} from '../../src/framework/driver/core/scheduler-state.js';
import type { FrameworkInfo } from '../../src/protocol/messages/framework.js';
import type { SchedulerCall, SchedulerEvent } from '../../src/protocol/messages/messages.js';
import { offerMessage, taskInfo } from '../builders.js';
import { EXECUTOR } from '../master/validation/fixtures.js';

const INFO = { user: 'nobody', name: 'test', roles: ['r', 's'], failoverTimeoutSeconds: 60 };

type Typed<T extends SchedulerEffect['type']> = Extract<SchedulerEffect, { type: T }>;

/** A scheduler with a virtual clock and timers. */
class Bench {
  readonly state: SchedulerState;
  nowMs = 1000;
  effects: SchedulerEffect[] = [];
  readonly timers = new Map<string, number>();

  constructor(config: Partial<SchedulerConfig> = {}) {
    this.state = createScheduler({ frameworkInfo: INFO, masters: ['m1:1', 'm2:2'], seed: 1, ...config });
  }

  give(event: SchedulerInput): this {
    this.effects = [];
    reduceScheduler(this.state, event, this.effects);
    for (const effect of this.effects) {
      if (effect.type === 'SetTimer') this.timers.set(effect.timer, effect.atMs);
      if (effect.type === 'ClearTimer') this.timers.delete(effect.timer);
    }
    return this;
  }

  receive(message: SchedulerEvent): this {
    return this.give({ type: 'MessageReceived', at: this.nowMs, link: this.state.link!, message });
  }

  /** Advances the clock to a timer and fires it. */
  fire(timer: string): this {
    this.nowMs = this.timers.get(timer)!;
    this.timers.delete(timer);
    return this.give({ type: 'TimerFired', at: this.nowMs, timer });
  }

  of<T extends SchedulerEffect['type']>(type: T): Typed<T>[] {
    return this.effects.filter((effect): effect is Typed<T> => effect.type === type);
  }

  sent(): SchedulerCall[] {
    return this.of('Send').map((effect) => effect.message);
  }

  notices(): string[] {
    return this.of('Notify').map((effect) => effect.notice.type);
  }

  subscribe(link = 1): this {
    if (this.state.phase === 'DISCONNECTED') this.give({ type: 'Started', at: this.nowMs });
    this.give({ type: 'MasterLinkOpened', at: this.nowMs, link });
    return this.receive({ type: 'SUBSCRIBED', frameworkId: 'F' as never, heartbeatIntervalSeconds: 15 });
  }
}

const TASK = taskInfo('t1');
const OFFER = offerMessage('O1');

function launch(bench: Bench): void {
  const operations = [{ type: 'LAUNCH' as const, launch: { taskInfos: [TASK] } }];
  const call: SchedulerCall = { type: 'ACCEPT', offerIds: [OFFER.id], operations };
  bench.receive({ type: 'OFFERS', offers: [OFFER] });
  bench.give({ type: 'CallMade', at: bench.nowMs, call });
}

test('it connects, subscribes and is notified', () => {
  const bench = new Bench().give({ type: 'Started', at: 1000 });
  assert.deepEqual(
    bench.of('ConnectMaster').map((effect) => effect.address),
    ['m1:1'],
  );
  bench.give({ type: 'MasterLinkOpened', at: 1000, link: 7 });
  assert.deepEqual(bench.sent(), [{ type: 'SUBSCRIBE', frameworkInfo: INFO }]);
  bench.receive({ type: 'SUBSCRIBED', frameworkId: 'F' as never, heartbeatIntervalSeconds: 15 });
  assert.deepEqual(bench.notices(), ['SUBSCRIBED']);
  assert.equal(bench.timers.get('heartbeat'), 1000 + 75_000);
});

test('a subscribed framework ends when its certificate is revoked, and retries after other rejections', () => {
  const rejected = (isRevoked: boolean): Bench => {
    const bench = new Bench().subscribe().give({ type: 'LinkClosed', at: 2000, link: 1, reason: 'closed' });
    const facts = { kind: 'CERTIFICATE_REJECTED', cause: 'why', isRevoked } as const;
    return bench.fire('connect').give({ type: 'MasterUnreachable', at: bench.nowMs, reason: '403', facts });
  };

  const ended = rejected(true);
  assert.deepEqual([ended.notices(), ended.of('Stopped')], [['ERROR'], [{ type: 'Stopped', error: 'why' }]]);
  assert.ok(rejected(false).timers.has('connect'));
});

test('a closed cluster ends a new framework, but not one that has subscribed', () => {
  const facts = { kind: 'PRINCIPAL_REQUIRED', cause: 'closed' } as const;
  const refuse = (bench: Bench): Bench =>
    bench.give({ type: 'MasterUnreachable', at: bench.nowMs, reason: '403', facts });

  assert.deepEqual(refuse(new Bench().give({ type: 'Started', at: 0 })).notices(), ['ERROR']);

  const former = new Bench().subscribe().give({ type: 'LinkClosed', at: 2000, link: 1, reason: 'closed' });
  assert.ok(refuse(former.fire('connect')).timers.has('connect'));
});

test('after a disconnect offers are void, and it resubscribes with the same id in both fields', () => {
  const bench = new Bench().subscribe();
  launch(bench);
  bench.receive({ type: 'OFFERS', offers: [{ ...OFFER, id: 'O2' as never }] });
  bench.give({ type: 'LinkClosed', at: 2000, link: 1, reason: 'gone' });
  assert.deepEqual(bench.notices(), ['DISCONNECTED']);
  assert.equal(bench.state.offers.size, 0);
  assert.ok(bench.timers.get('connect')! <= 2500);
  bench.fire('connect').give({ type: 'MasterLinkOpened', at: bench.nowMs, link: 2 });
  assert.deepEqual(bench.sent(), [{ type: 'SUBSCRIBE', frameworkId: 'F', frameworkInfo: { ...INFO, id: 'F' } }]);
  bench.receive({ type: 'SUBSCRIBED', frameworkId: 'F' as never });
  // Known tasks are reconciled at once.
  assert.deepEqual(bench.sent(), [{ type: 'RECONCILE', tasks: [{ taskId: 't1', agentId: 'a1' }] }]);
});

test('an unreachable or silent master: it tries the next one, with exponential backoff', () => {
  const bench = new Bench({ backoffMs: 100, backoffMaxMs: 1000 }).give({ type: 'Started', at: 1000 });
  const addresses = [];
  for (let i = 0; i < 12; i++) {
    addresses.push(...bench.of('ConnectMaster').map((effect) => effect.address));
    if (i % 2 === 0) bench.give({ type: 'MasterUnreachable', at: bench.nowMs, reason: 'refused' });
    else bench.fire('subscribe');
    assert.ok(bench.timers.get('connect')! - bench.nowMs <= Math.min(1000, 100 * 2 ** i));
    bench.fire('connect');
  }
  assert.deepEqual(addresses.slice(0, 4), ['m1:1', 'm2:2', 'm1:1', 'm2:2']);
});

test('attempts that fail for the same reason are one warning', () => {
  const bench = new Bench().give({ type: 'Started', at: 1000 });
  const levels = ['refused', 'refused', 'no route', 'no route'].flatMap((reason) => {
    const logged = bench.give({ type: 'MasterUnreachable', at: bench.nowMs, reason }).of('Log');
    bench.fire('connect');
    return logged.map(({ level }) => level);
  });
  assert.deepEqual(levels, ['warn', 'debug', 'warn', 'debug']);
});

test('five missed heartbeats close the connection; any message resets the count', () => {
  const bench = new Bench().subscribe();
  bench.nowMs += 60_000;
  bench.receive({ type: 'HEARTBEAT' });
  assert.deepEqual(bench.notices(), []);
  bench.fire('heartbeat');
  assert.equal(bench.state.phase, 'SUBSCRIBED');
  bench.fire('heartbeat');
  assert.equal(bench.state.phase, 'DISCONNECTED');
  assert.equal(bench.of('CloseLink').length, 1);
  assert.deepEqual(bench.notices(), ['DISCONNECTED']);
});

test('tasks without a status for a minute are reconciled; terminal ones are dropped', () => {
  const bench = new Bench().subscribe().fire('reconcile-tasks');
  launch(bench);
  bench.nowMs += 30_000;
  bench.receive({ type: 'UPDATE', status: { taskId: TASK.taskId, state: 'TASK_RUNNING' } });
  bench.fire('reconcile-tasks');
  assert.deepEqual(bench.sent(), []);
  bench.fire('reconcile-tasks');
  assert.deepEqual(bench.sent(), [{ type: 'RECONCILE', tasks: [{ taskId: 't1', agentId: 'a1' }] }]);
  bench.receive({ type: 'UPDATE', status: { taskId: TASK.taskId, state: 'TASK_FINISHED' } });
  bench.fire('reconcile-tasks');
  assert.deepEqual(bench.sent(), []);
  bench.timers.set('reconcile-all', bench.nowMs + 1);
  bench.fire('reconcile-all');
  assert.deepEqual(bench.sent(), [{ type: 'RECONCILE' }]);
});

test('suppressed roles stay suppressed after a new subscription, also if changed while disconnected', () => {
  const bench = new Bench().subscribe();
  bench.give({ type: 'CallMade', at: 1000, call: { type: 'SUPPRESS', roles: ['s'] } });
  assert.deepEqual(bench.sent(), [{ type: 'SUPPRESS', roles: ['s'] }]);
  bench.give({ type: 'LinkClosed', at: 2000, link: 1, reason: 'gone' });
  bench.give({ type: 'CallMade', at: 2000, call: { type: 'SUPPRESS' } });
  assert.deepEqual(bench.sent(), []);
  bench.fire('connect').give({ type: 'MasterLinkOpened', at: bench.nowMs, link: 2 });
  assert.deepEqual((bench.sent()[0] as { suppressedRoles?: string[] }).suppressedRoles, ['r', 's']);
});

test('roles that the framework does not have are not suppressed in the next subscription', () => {
  const withoutRoles: FrameworkInfo = { user: 'nobody', name: 'test', capabilities: [{ type: 'MULTI_ROLE' }] };
  const calls: readonly (readonly [Partial<SchedulerConfig>, SchedulerCall, string[] | undefined])[] = [
    [{}, { type: 'SUPPRESS', roles: ['unknown'] }, undefined],
    [{}, { type: 'SUPPRESS', roles: ['r', 'unknown'] }, undefined], // the master ignores the whole call
    [{ suppressedRoles: ['r'] }, { type: 'REVIVE', roles: ['r', 'unknown'] }, ['r']],
    [{ frameworkInfo: withoutRoles }, { type: 'SUPPRESS' }, undefined],
  ];
  for (const [config, call, expected] of calls) {
    const bench = new Bench(config).subscribe().give({ type: 'CallMade', at: 1000, call });
    bench.give({ type: 'LinkClosed', at: 2000, link: 1, reason: 'gone' }).give({ type: 'CallMade', at: 2000, call });
    bench.fire('connect').give({ type: 'MasterLinkOpened', at: bench.nowMs, link: 2 });
    assert.deepEqual((bench.sent()[0] as { suppressedRoles?: string[] }).suppressedRoles, expected);
  }
});

test('it resubscribes with the latest UPDATE_FRAMEWORK, even if that was dropped', () => {
  const offerConstraints = { roleConstraints: { t: { groups: [] } } };
  const update = { frameworkInfo: { ...INFO, id: 'F' as never, roles: ['s', 't'] }, offerConstraints };
  const call: SchedulerCall = { type: 'UPDATE_FRAMEWORK', ...update, suppressedRoles: ['t'] };
  for (const isDropped of [false, true]) {
    const bench = new Bench({ suppressedRoles: ['r'], demand: { r: [], s: [] } }).subscribe();
    if (!isDropped) assert.deepEqual(bench.give({ type: 'CallMade', at: 1000, call }).sent(), [call]);
    bench.give({ type: 'LinkClosed', at: 2000, link: 1, reason: 'gone' });
    if (isDropped) assert.deepEqual(bench.give({ type: 'CallMade', at: 2000, call }).sent(), []);
    bench.fire('connect').give({ type: 'MasterLinkOpened', at: bench.nowMs, link: 2 });
    // The demand of the removed role would be rejected.
    const expected = { ...update, frameworkId: 'F', suppressedRoles: ['t'], demand: { s: [] } };
    assert.deepEqual(bench.sent(), [{ type: 'SUBSCRIBE', ...expected }]);
  }
});

test('changes between SUBSCRIBE and SUBSCRIBED are sent when it is subscribed', () => {
  const bench = new Bench({ suppressedRoles: ['r'] }).give({ type: 'Started', at: 1000 });
  bench.give({ type: 'MasterLinkOpened', at: 1000, link: 1 });
  const frameworkInfo = { ...INFO, name: 'renamed' };
  const calls: SchedulerCall[] = [{ type: 'UPDATE_FRAMEWORK', frameworkInfo }, { type: 'REVIVE' }];
  for (const call of calls) assert.deepEqual(bench.give({ type: 'CallMade', at: 1000, call }).sent(), []);
  const subscribed = { type: 'SUBSCRIBED', frameworkId: 'F' as never } as const;
  const update = { type: 'UPDATE_FRAMEWORK', frameworkInfo: { ...frameworkInfo, id: 'F' } };
  assert.deepEqual(bench.receive(subscribed).sent(), [update, { type: 'REVIVE' }]);
  assert.deepEqual(bench.receive(subscribed).sent(), [], 'only once');
});

test('tasks that are launched without a master get a status, so that they can be launched again', () => {
  for (const [type, state] of [
    ['MULTI_ROLE', 'TASK_LOST'],
    ['PARTITION_AWARE', 'TASK_DROPPED'],
  ] as const) {
    const bench = new Bench({ frameworkInfo: { ...INFO, capabilities: [{ type }] } }).subscribe();
    bench.give({ type: 'LinkClosed', at: 2000, link: 1, reason: 'gone' });
    const launchGroup = { executor: EXECUTOR, taskGroup: { tasks: [taskInfo('t2')] } };
    const call: SchedulerCall = {
      type: 'ACCEPT',
      offerIds: [OFFER.id],
      operations: [
        { type: 'LAUNCH', launch: { taskInfos: [TASK] } },
        { type: 'LAUNCH_GROUP', launchGroup },
      ],
    };
    bench.give({ type: 'CallMade', at: 3000, call });
    const common = { agentId: 'a1', state, source: 'SOURCE_MASTER', reason: 'REASON_MASTER_DISCONNECTED' };
    const expected = { ...common, message: 'Master disconnected', timestamp: 3 };
    const statuses = bench.of('Notify').map(({ notice }) => (notice.type === 'UPDATE' ? notice.status : null));
    assert.deepEqual(statuses, [
      { taskId: 't1', ...expected },
      { taskId: 't2', ...expected },
    ]);
    // They are not reconciled later.
    assert.equal(bench.state.tasks.size, 0);
    bench.give({ type: 'StopRequested', at: 4000, failover: true }).give({ type: 'CallMade', at: 5000, call });
    assert.deepEqual(bench.notices(), []);
  }
});

test('an ERROR of the master stops it with one notice; stop tears down or fails over', () => {
  const refused = new Bench().subscribe().receive({ type: 'ERROR', message: 'Framework failed over' });
  assert.deepEqual(refused.of('Stopped'), [{ type: 'Stopped', error: 'Framework failed over' }]);
  assert.deepEqual(refused.sent(), []);
  refused.give({ type: 'StopRequested', at: 1, failover: false });
  assert.deepEqual(refused.effects, []);
  const done = new Bench().subscribe().give({ type: 'StopRequested', at: 1, failover: false });
  assert.deepEqual(done.sent(), [{ type: 'TEARDOWN' }]);
  const left = new Bench().subscribe().give({ type: 'StopRequested', at: 1, failover: true });
  assert.deepEqual(left.sent(), []);
  assert.equal(left.of('CloseLink').length, 1);
});

test('messages before SUBSCRIBED or on an old connection are ignored', () => {
  const bench = new Bench().give({ type: 'Started', at: 1 }).give({ type: 'MasterLinkOpened', at: 1, link: 1 });
  bench.receive({ type: 'OFFERS', offers: [OFFER] });
  assert.equal(bench.state.offers.size, 0);
  const old = new Bench().subscribe(1);
  old.give({ type: 'LinkClosed', at: 2, link: 1, reason: 'gone' }).fire('connect').subscribe(2);
  old.give({ type: 'MessageReceived', at: 3, link: 1, message: { type: 'ERROR', message: 'no' } });
  assert.equal(old.state.phase, 'SUBSCRIBED');
});
