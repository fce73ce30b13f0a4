/** The driver for custom frameworks, over a real connection. */
import assert from 'node:assert/strict';
import { hostname } from 'node:os';
import { test } from 'node:test';
import { type Scheduler, SchedulerDriver } from '../../src/framework/driver/shell/scheduler-driver.js';
import type { Demand } from '../../src/framework/driver/shell/scheduler-options.js';
import { parseResources } from '../../src/resources/parse-text.js';
import type { DemandRequestMessage } from '../../src/protocol/messages/demand.js';
import type { SchedulerCall } from '../../src/protocol/messages/messages.js';
import { LIMITS } from '../../src/protocol/schema/schema.js';
import type { TaskInfo, TaskStatus } from '../../src/protocol/messages/task.js';
import { wsTransport } from '../../src/platform/transport/ws-transport.js';
import { refuses } from '../resources/refuses.js';
import { until } from '../wait.js';
import { scripted } from './scripted-master.js';
import { offerMessage, taskStatus } from '../builders.js';

const FRAMEWORK = { user: 'nobody', name: 'own' };
const OFFER = offerMessage('O1');

async function tornDown(calls: readonly SchedulerCall[]): Promise<void> {
  await until(() => calls.some(({ type }) => type === 'TEARDOWN'));
}

test('callbacks come in order, statuses are acknowledged after them, stop tears down', async () => {
  const heard: string[] = [];
  const ids = { taskId: 't1' as never, agentId: 'a1' as never };
  const status = { ...ids, state: 'TASK_FINISHED', uuid: new Uint8Array(16) } as const;
  const master = await scripted((call) => {
    if (call.type === 'SUBSCRIBE') {
      return [
        { type: 'SUBSCRIBED', frameworkId: 'F' as never },
        { type: 'OFFERS', offers: [OFFER] },
      ];
    }
    return call.type === 'ACCEPT' ? [{ type: 'UPDATE', status }] : [];
  });
  const scheduler: Scheduler = {
    registered: (_driver, id) => heard.push(`registered ${id}`),
    resourceOffers: (driver, offers) => {
      heard.push(`offers ${offers.map((offer) => offer.id).join()}`);
      const task = { name: 't', taskId: 't1', agentId: offers[0]!.agentId } as TaskInfo;
      driver.launchTasks([offers[0]!.id], [task]);
    },
    statusUpdate: (driver, { state }) => {
      heard.push(state);
      assert.ok(!master.calls.some((call) => call.type === 'ACKNOWLEDGE'));
      driver.stop();
    },
  };
  const driver = new SchedulerDriver(scheduler, { masters: [master.address], frameworkInfo: FRAMEWORK });
  const end = await driver.run();
  await tornDown(master.calls);
  assert.deepEqual(end, { error: null });
  assert.equal(driver.frameworkId, 'F');
  assert.deepEqual(heard, ['registered F', 'offers O1', 'TASK_FINISHED']);
  const [subscribe] = master.calls;
  assert.equal(subscribe?.type === 'SUBSCRIBE' && subscribe.frameworkInfo.hostname, hostname());
  assert.deepEqual(master.calls.map((call) => call.type).slice(0, 2), ['SUBSCRIBE', 'ACCEPT']);
  await master.close();
});

test('[D68] statuses are acknowledged after the callback, or explicitly by the framework', async () => {
  const ids = { taskId: 't1' as never, agentId: 'a1' as never };
  const status = { ...ids, state: 'TASK_RUNNING', uuid: new Uint8Array(16).fill(7) } as const;
  const acknowledgements = async (implicit: boolean): Promise<number> => {
    const master = await scripted((call) => {
      if (call.type === 'SUBSCRIBE') return [{ type: 'SUBSCRIBED', frameworkId: 'F' as never }];
      return call.type === 'RECONCILE' ? [{ type: 'UPDATE', status }] : [];
    });
    const count = (): number => master.calls.filter(({ type }) => type === 'ACKNOWLEDGE').length;
    let heard = 0;
    const scheduler: Scheduler = {
      registered: (driver) => driver.reconcileTasks([]),
      resourceOffers: () => undefined,
      statusUpdate: (driver, one) => {
        assert.equal(count(), 0);
        heard++;
        if (!implicit) driver.acknowledge(one);
      },
    };
    const options = { masters: [master.address], frameworkInfo: FRAMEWORK, implicitAcknowledgements: implicit };
    const driver = new SchedulerDriver(scheduler, options);
    const end = driver.run();
    await until(() => heard > 0 && count() > 0);
    driver.stop();
    await end;
    const found = master.calls.find(({ type }) => type === 'ACKNOWLEDGE');
    assert.deepEqual(found, { type: 'ACKNOWLEDGE', ...ids, uuid: status.uuid });
    await master.close();
    return count();
  };
  assert.deepEqual([await acknowledgements(true), await acknowledgements(false)], [1, 1]);
});

test('an error of the master ends the driver; join rejects with the exception of a callback', async () => {
  const refusing = await scripted(() => [{ type: 'ERROR', message: 'Framework has been removed' }]);
  let said = '';
  const scheduler: Scheduler = { resourceOffers: () => undefined, error: (_driver, message) => void (said = message) };
  const options = { masters: [refusing.address], frameworkInfo: FRAMEWORK };
  assert.deepEqual(await new SchedulerDriver(scheduler, options).run(), { error: 'Framework has been removed' });
  assert.equal(said, 'Framework has been removed');
  await refusing.close();
  const offering = await scripted((call) =>
    call.type === 'SUBSCRIBE'
      ? [
          { type: 'SUBSCRIBED', frameworkId: 'F' as never },
          { type: 'OFFERS', offers: [OFFER] },
        ]
      : [],
  );
  const throwing: Scheduler = {
    resourceOffers: () => {
      throw new Error('a defect');
    },
  };
  await assert.rejects(
    new SchedulerDriver(throwing, { masters: [offering.address], frameworkInfo: FRAMEWORK }).run(),
    /a defect/,
  );
  await offering.close();
});

test('callbacks may be async: statuses are acknowledged after them, a rejection ends the driver', async () => {
  const uuid = new Uint8Array(16);
  const master = await scripted((call) =>
    call.type === 'SUBSCRIBE'
      ? [
          { type: 'SUBSCRIBED', frameworkId: 'F' as never },
          { type: 'UPDATE', status: taskStatus('t1', 'TASK_RUNNING', { uuid }) },
          { type: 'UPDATE', status: taskStatus('t2', 'TASK_FAILED', { uuid }) },
        ]
      : [],
  );
  const acknowledged = (): string[] =>
    master.calls.flatMap((call) => (call.type === 'ACKNOWLEDGE' ? [call.taskId] : []));
  const store = async (_driver: SchedulerDriver, { taskId }: TaskStatus): Promise<void> => {
    await new Promise((resolve) => setTimeout(resolve, 20));
    if (taskId === 't1') return assert.deepEqual(acknowledged(), []);
    await until(() => acknowledged().length > 0);
    throw new Error('the database is away');
  };
  const statusUpdate = store as NonNullable<Scheduler['statusUpdate']>;
  const scheduler: Scheduler = { resourceOffers: () => undefined, statusUpdate };
  const driver = new SchedulerDriver(scheduler, { masters: [master.address], frameworkInfo: FRAMEWORK });
  await assert.rejects(driver.run(), /the database is away/);
  assert.deepEqual(acknowledged(), ['t1']);
  await master.close();
});

test('a driver that is stopped while it connects leaves no connection', { timeout: 60_000 }, async () => {
  let close!: () => void;
  const isClosed = new Promise<void>((resolve) => (close = resolve));
  const onLink = (): object => ({ frame: () => undefined, closed: close });
  const listener = await wsTransport.listen({ host: '127.0.0.1', port: 0, onLink: onLink as never });
  const masters = [`127.0.0.1:${listener.port}`];
  const driver = new SchedulerDriver({ resourceOffers: () => undefined }, { masters, frameworkInfo: FRAMEWORK });
  await driver.start();
  driver.stop();
  assert.deepEqual(await driver.join(), { error: null });
  await isClosed;
  await listener.close();
});

test('a driver that is stopped right after its start ends; a stop before that has no effect', async () => {
  const master = await scripted(() => []);
  const options = { masters: [master.address], frameworkInfo: FRAMEWORK };
  const driver = new SchedulerDriver({ resourceOffers: () => undefined }, options);
  const end = driver.run();
  driver.stop();
  assert.deepEqual(await end, { error: null });
  assert.deepEqual(master.calls, []);

  const registered = (running: SchedulerDriver): void => running.stop();
  const subscribing = await scripted(() => [{ type: 'SUBSCRIBED', frameworkId: 'F' as never }]);
  const scheduler: Scheduler = { registered, resourceOffers: () => undefined };
  const other = new SchedulerDriver(scheduler, { ...options, masters: [subscribing.address] });
  other.stop();
  assert.deepEqual(await other.run(), { error: null });
  assert.equal(subscribing.calls[0]?.type, 'SUBSCRIBE');
  await Promise.all([master.close(), subscribing.close()]);
});

test('invalid addresses are errors of the constructor', () => {
  const scheduler: Scheduler = { resourceOffers: () => undefined };
  for (const masters of [[], ['a:b:c'], ['host:0']]) {
    assert.throws(() => new SchedulerDriver(scheduler, { masters, frameworkInfo: FRAMEWORK }), { field: 'master' });
  }
});

test('an UPDATE_FRAMEWORK before the start has no effect', () => {
  const options = { masters: ['127.0.0.1:1'], frameworkInfo: FRAMEWORK };
  const driver = new SchedulerDriver({ resourceOffers: () => undefined }, options);
  const capabilities = [{ type: 'MULTI_ROLE' as const }];
  driver.call({ type: 'UPDATE_FRAMEWORK', frameworkInfo: { ...FRAMEWORK, capabilities, roles: ['b'] } });
  assert.throws(() => driver.reviveOffers({ demand: { b: [] } }), /it is not one of the framework's roles/);
});

test('an invalid call throws before it is sent, and its offers are declined', async () => {
  const master = await scripted((call) =>
    call.type === 'SUBSCRIBE'
      ? [
          { type: 'SUBSCRIBED', frameworkId: 'F' as never },
          { type: 'OFFERS', offers: [OFFER] },
        ]
      : [],
  );
  const task = { name: 't', taskId: 't1', agentId: 'a1' };
  /** An instance of a class with an extra field. */
  class Own {
    readonly note = 'mine';
    readonly name = 't';
    readonly taskId = 't1';
    readonly agentId = 'a1';
  }
  const scheduler: Scheduler = {
    resourceOffers: (driver, [offer]) => {
      const launch = (more: object) => () => driver.launchTasks([offer!.id], [{ ...task, ...more } as TaskInfo]);
      refuses('INVALID_MESSAGE', launch({ container: { type: 'MESOSS' } }), 'taskInfos[0].container.type');
      refuses('INVALID_MESSAGE', launch({ resources: 7 }), 'taskInfos[0].resources');
      const tasks = [LIMITS.messageBytes, 2 ** 21].map((bytes) => ({ ...task, data: new Uint8Array(bytes) }));
      const many = (): void => driver.launchTasks([offer!.id], tasks as unknown as TaskInfo[]);
      refuses('LIMIT_EXCEEDED', many, 'taskInfos[0].data has 134217728 bytes');
      driver.launchTasks([offer!.id], [new Own() as unknown as TaskInfo]);
      driver.stop();
    },
  };
  const end = await new SchedulerDriver(scheduler, { masters: [master.address], frameworkInfo: FRAMEWORK }).run();
  assert.deepEqual(end, { error: null });
  await tornDown(master.calls);
  const [, first, second, third, launch] = master.calls;
  for (const call of [first, second, third]) assert.deepEqual(call, { type: 'DECLINE', offerIds: ['O1'] });
  assert.deepEqual(launch?.type === 'ACCEPT' && launch.operations?.[0]?.launch?.taskInfos, [task]);
  await master.close();
});

test('an invalid demand throws where it is stated, and the driver continues', async () => {
  const master = await scripted((call) =>
    call.type === 'SUBSCRIBE' ? [{ type: 'SUBSCRIBED', frameworkId: 'F' as never }] : [],
  );
  const frameworkInfo = { ...FRAMEWORK, capabilities: [{ type: 'DEMAND' as const }] };
  const options = { masters: [master.address], frameworkInfo };
  const request: DemandRequestMessage = { resources: { cpus: 1 } };
  const isLong = { selector: { attributeName: 'rack' }, predicate: { textMatches: { regex: 'a{300}' } } };
  const longExpression = { ...request, constraints: { groups: [{ attributeConstraints: [isLong] }] } };
  const scheduler: Scheduler = {
    resourceOffers: () => undefined,
    registered: (driver) => {
      const stating =
        (demand: Demand, roles: string[] = []) =>
        () =>
          driver.reviveOffers({ demand, roles });
      const many = Array.from({ length: 101 }, () => request);
      refuses('LIMIT_EXCEEDED', stating(many), 'demand.* 101: it has more than 100 requests; combine equal tasks');
      refuses('INVALID_ARGUMENT', stating([{ ...request, count: 0 }]), 'demand.*[0].count 0: it is not a number');
      refuses('INVALID_ARGUMENT', stating({ b: [request] }), 'demand.b "b": it is not one of the framework\'s roles');
      refuses('INVALID_ARGUMENT', stating([request], ['b']), 'demand.* "*": it is not one of the revived roles');
      const requests = [{ labels: [{ key: 'count', value: 'x' }] }];
      refuses('INVALID_ARGUMENT', () => driver.call({ type: 'REQUEST', requests }), 'requests[0].labels.count "x"');
      stating([longExpression])(); // the master may allow it
      const capabilities = [{ type: 'MULTI_ROLE' as const }];
      driver.call({ type: 'UPDATE_FRAMEWORK', frameworkInfo: { ...FRAMEWORK, capabilities, roles: ['b'] } });
      stating([{ resources: parseResources('cpus:1') }])();
      driver.stop();
    },
  };
  const invalid = new SchedulerDriver(scheduler, { ...options, demand: [{ ...request, count: 0 }] });
  await assert.rejects(invalid.run(), { code: 'INVALID_ARGUMENT', field: 'demand.*[0].count' });
  assert.deepEqual(await new SchedulerDriver(scheduler, options).run(), { error: null });
  await tornDown(master.calls);
  const sent = master.calls.map((call) => (call.type === 'REVIVE' ? call.demand : call.type));
  const demands = [{ '*': [longExpression] }, { b: [request] }];
  assert.deepEqual(sent, ['SUBSCRIBE', demands[0], 'UPDATE_FRAMEWORK', demands[1], 'TEARDOWN']);
  await master.close();
});
