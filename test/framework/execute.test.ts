/** `mete execute`, and the driver of a detached job: one task, launched on the first sufficient offer. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { executeCommand } from '../../src/framework/task/shell/execute.js';
import { launchDriver } from '../../src/framework/task/shell/launch-driver.js';
import type { Message } from '../../src/protocol/messages/messages.js';
import type { OfferMessage } from '../../src/protocol/messages/offer.js';
import type { TaskInfo, TaskStatus } from '../../src/protocol/messages/task.js';
import { parseResources } from '../../src/resources/parse-text.js';
import { scripted } from './scripted-master.js';
import { offerMessage } from '../builders.js';

const RESOURCES: OfferMessage['resources'] = [{ name: 'cpus', type: 'SCALAR', scalar: 1 }];

const TAKEN_OVER: Message = {
  type: 'ERROR',
  message: 'Framework failed over',
  facts: { kind: 'FRAMEWORK_FAILED_OVER' },
};

function offer(id: string): OfferMessage {
  return offerMessage(id, { resources: RESOURCES });
}

function update(state: TaskStatus['state'], more: Partial<TaskStatus> = {}): Message {
  return { type: 'UPDATE', status: { taskId: 'once', agentId: 'a1', state, ...more } as TaskStatus };
}

/** A master that rescinds its first offer before the launch, and answers the launch on the second one. */
function rescinding(launched: Message, stated: unknown[] = []): ReturnType<typeof scripted> {
  return scripted((call) => {
    if (call.type === 'SUBSCRIBE') {
      stated.push(call.demand);
      return [
        { type: 'SUBSCRIBED', frameworkId: 'F' as never },
        { type: 'OFFERS', offers: [offer('O1')] },
      ];
    }
    if (call.type === 'REVIVE') return [{ type: 'OFFERS', offers: [offer('O2')] }];
    if (call.type !== 'ACCEPT') return [];
    const isLate = call.offerIds[0] === ('O1' as never);
    const { taskId } = call.operations![0]!.launch!.taskInfos[0]!;
    return [isLate ? update('TASK_DROPPED', { taskId, reason: 'REASON_INVALID_OFFERS' }) : launched];
  });
}

test('a task whose offer was rescinded before its launch is launched on another one', async () => {
  const stated: unknown[] = [];
  const master = await rescinding(update('TASK_FINISHED'), stated);
  const states: string[] = [];
  const last = await executeCommand({
    masters: [master.address],
    name: 'once',
    task: { command: 'true', resources: { cpus: 1, mem: 0 }, priority: 5, user: 'nobody' },
    connectTimeoutMs: 60_000,
    onStatus: ({ state }) => states.push(state),
  });
  assert.equal(last?.state, 'TASK_FINISHED');
  assert.deepEqual(states, ['TASK_FINISHED']);
  assert.deepEqual(stated, [{ '*': [{ resources: { cpus: 1 }, count: 1, priority: 5 }] }]);
  await master.close();
});

test('the driver of a detached module is launched on another offer if the first one was rescinded', async (t) => {
  // The driver takes over its framework.
  const master = await rescinding(TAKEN_OVER);
  t.after(() => master.close());
  const id = await launchDriver({
    masters: [master.address],
    frameworkInfo: { user: 'nobody', name: 'detached' },
    name: 'driver',
    template: { command: 'true', exactResources: parseResources('cpus:1') },
    connectTimeoutMs: 60_000,
    onMaster: () => undefined,
  });
  assert.equal(id, 'F-driver');
});

test('without HEALTHCHECK of its image, a task has a health check of its own that never runs', async (t) => {
  const checks: TaskInfo['healthCheck'][] = [];
  const master = await scripted((call) => {
    if (call.type === 'SUBSCRIBE') {
      return [
        { type: 'SUBSCRIBED', frameworkId: 'F' as never },
        { type: 'OFFERS', offers: [offer('O1')] },
      ];
    }
    if (call.type !== 'ACCEPT') return [];
    for (const { launch } of call.operations ?? []) checks.push(...launch!.taskInfos.map((task) => task.healthCheck));
    return [update('TASK_FINISHED')];
  });
  t.after(() => master.close());
  for (const healthcheck of [true, false]) {
    await executeCommand({
      masters: [master.address],
      name: 'once',
      task: { image: 'web', ignoresImageHealthCheck: !healthcheck, resources: { mem: 0 }, user: 'nobody' },
      connectTimeoutMs: 60_000,
      onStatus: () => undefined,
    });
  }
  assert.equal(checks[0], undefined);
  assert.ok(checks[1]!.delaySeconds! > 1e9);
});

test('a command without an offer tells once that it waits', async (t) => {
  const master = await scripted((call) => {
    return call.type === 'SUBSCRIBE' ? [{ type: 'SUBSCRIBED', frameworkId: 'F' as never }] : [];
  });
  t.after(() => master.close());
  const cancel = new AbortController();
  const waiting: string[] = [];
  const last = await executeCommand({
    masters: [master.address],
    name: 'once',
    task: { command: 'true', resources: { cpus: 1, mem: 0 }, user: 'nobody' },
    connectTimeoutMs: 60_000,
    onStatus: () => undefined,
    onWaiting: (frameworkId) => {
      waiting.push(frameworkId);
      cancel.abort();
    },
    signal: cancel.signal,
  });
  assert.equal(last, null);
  assert.deepEqual(waiting, ['F']);
});
