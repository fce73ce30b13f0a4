/** The driver of the master: frameworks while agents reregister, and event streams that start in a busy turn. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Link, LinkHandlers } from '../../../src/base/link.js';
import { createEngineFactory } from '../../../src/allocator/native/create-engine.js';
import type { MasterConfig } from '../../../src/master/core/config.js';
import { createMaster } from '../../../src/master/core/create-master.js';
import { driveMaster, type MasterDriver } from '../../../src/master/shell/drive-master.js';
import { decodeFrame, encodeFrame } from '../../../src/protocol/codec/codec.js';
import type { Message } from '../../../src/protocol/messages/messages.js';
import type { AgentId, FrameworkId, TaskId } from '../../../src/protocol/schema/schema.js';
import { applyToRegistry, emptyRegistry } from '../../../src/protocol/stored/registry.js';
import { type Clock, createRealClock } from '../../../src/platform/runner/clock.js';
import { RATE_LIMITS } from '../../../src/daemon/settings/rate-types.js';
import { MessageLimit } from '../../../src/master/shell/message-limit.js';
import { openJournal } from '../../../src/platform/runner/journal-reader.js';
import { until } from '../../wait.js';
import { createHandClock } from '../../platform/runner/fixtures.js';

const AGENTS = 200;

function agentInfo(i: number) {
  const resources = [{ name: 'cpus', type: 'SCALAR' as const, scalar: 1 }];
  return { id: `S${i}` as AgentId, hostname: `agent${i}`, port: 5051, resources };
}

/** A new leader that has recovered the agents from its registry. */
function startLeader(clock: Clock = createRealClock(), options = {}) {
  const config: MasterConfig = {
    masterInfo: { id: 'm', ip: 0x0100007f, port: 5050, hostname: 'm' },
    startMs: clock.nowMs(),
    awaitsRegistry: true,
    allocator: { engine: createEngineFactory('typescript'), seed: 1 },
  };
  const state = createMaster(config);
  const failed = (error: unknown): never => assert.fail(String(error));
  const version = '1.0.0';
  const handlers = { log: () => undefined, onDefect: failed, onExit: failed, mayAct: () => true };
  const driver = driveMaster({ state, config, clock, version, ...handlers, ...options });
  const registry = emptyRegistry();
  for (let i = 0; i < AGENTS; i++) applyToRegistry(registry, { type: 'ADMIT_AGENT', agentInfo: agentInfo(i) });
  driver.recover({ registry, store: () => assert.fail('nothing has changed') });
  return { state, driver };
}

/** Connects to the master; returns a function that sends messages. */
function connect(driver: MasterDriver, received: (message: Message) => void): (message: Message) => void {
  const link: Link = {
    remote: '10.0.0.1:1',
    bufferedBytes: 0,
    send(frame) {
      decodeFrame(frame).forEach(received);
      return 'sent';
    },
    close: (reason) => assert.fail(reason),
  };
  const handlers: LinkHandlers = driver.accept(link);
  return (message) => {
    handlers.frame(link, encodeFrame([message]).slice());
  };
}

test('after a failover a framework gets offers before all agents have reregistered', async () => {
  const { state, driver } = startLeader();
  await new Promise(setImmediate);
  await new Promise(setImmediate);
  const all = new Promise<void>((resolve) => {
    let back = 0;
    const received = (message: Message): void => {
      if (message.type === 'AGENT_REREGISTERED' && ++back === AGENTS) resolve();
    };
    for (let i = 0; i < AGENTS; i++) {
      connect(driver, received)({ type: 'REREGISTER_AGENT', agentInfo: agentInfo(i), version: '1.0.0' });
    }
  });
  const agentsAtOffer = new Promise<number>((resolve) => {
    const frameworkInfo = { id: 'F' as FrameworkId, user: 'nobody', name: 'f', failoverTimeoutSeconds: 60 };
    const send = connect(driver, ({ type }) => {
      if (type === 'OFFERS') resolve(state.agents.size);
    });
    send({ type: 'SUBSCRIBE', frameworkInfo, frameworkId: frameworkInfo.id });
  });
  assert.ok((await agentsAtOffer) < AGENTS / 2);
  await all;
  driver.stop();
});

test('a new subscriber gets no events of changes that are in its initial state', async (t) => {
  // The time stands still, because a turn that takes long handles fewer events.
  const nowMs = Date.now();
  const { state, driver } = startLeader({ ...createRealClock(), nowMs: () => nowMs });
  t.after(() => driver.stop());
  await new Promise(setImmediate);
  await new Promise(setImmediate);
  const events: string[] = [];
  driver.onPublish(({ type }) => events.push(type));
  const send = connect(driver, () => undefined);
  // Both are handled in one turn.
  const frameworks = new Promise<number>((resolve) => {
    driver.operate({ type: 'WATCH', watching: true }, () => {
      events.length = 0;
      resolve(state.frameworks.size);
    });
  });
  send({ type: 'SUBSCRIBE', frameworkInfo: { user: 'nobody', name: 'f' } });
  assert.equal(await frameworks, 1);
  assert.deepEqual(events, []);
});

test('a busy master forwards each status update in the turn in which it arrives', (t) => {
  const clock = createHandClock();
  const { driver } = startLeader(clock);
  t.after(() => driver.stop());
  clock.settle();

  const frameworkId = 'F' as FrameworkId;
  const frameworkInfo = { id: frameworkId, user: 'nobody', name: 'f', failoverTimeoutSeconds: 60 };
  const finished: string[] = [];
  const framework = connect(driver, (message) => {
    if (message.type === 'UPDATE' && message.status.state === 'TASK_FINISHED') finished.push(message.status.taskId);
  });
  framework({ type: 'SUBSCRIBE', frameworkInfo, frameworkId });

  const agentId = agentInfo(0).id;
  const resources = [{ name: 'cpus', type: 'SCALAR' as const, scalar: 0.001 }];
  const taskIds = Array.from({ length: 1000 }, (_, i) => `t${i}` as TaskId);
  const tasks = taskIds.map((taskId) => ({
    name: 't',
    taskId,
    frameworkId,
    agentId,
    state: 'TASK_RUNNING' as const,
    resources,
  }));
  const agent = connect(driver, () => undefined);
  agent({ type: 'REREGISTER_AGENT', agentInfo: agentInfo(0), version: '1.0.0', frameworks: [frameworkInfo], tasks });
  clock.settle();
  clock.advance(1000);

  // Tasks that have run for a second end at 2,000 a second. The clock stands still while the master handles each.
  for (const taskId of taskIds) {
    clock.advance(0.5);
    const uuid = new Uint8Array(16);
    const status = { taskId, agentId, state: 'TASK_FINISHED' as const, uuid };
    agent({ type: 'STATUS_UPDATE', update: { frameworkId, agentId, status, uuid, timestamp: clock.nowMs() / 1000 } });
    clock.settle();
    assert.equal(finished.at(-1), taskId);
  }
});

/** Subscribes a framework, which then sends three acknowledgements in one batch. */
async function acknowledgeThree(driver: MasterDriver, principal: string): Promise<void> {
  let link = 0;
  await new Promise((send) => {
    link = driver.open({ remote: '10.0.0.1:1', send, close: () => undefined }, principal);
    driver.receive(link, { type: 'SUBSCRIBE', frameworkInfo: { user: 'nobody', name: 'f', principal } });
  });

  const more = { taskIds: ['b', 'c'], uuids: new Uint8Array(32) };
  driver.receive(link, { type: 'ACKNOWLEDGE', agentId: 'S0', taskId: 'a', uuid: new Uint8Array(16), more });
}

test('a rate limit counts each message of a batch, and a journal records each', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'mete-batches-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const journal = join(folder, 'journal');
  const limits = RATE_LIMITS.read('{"limits": [{"principal": "slow", "qps": 1}]}', '--rate-limits');
  const messageLimit = new MessageLimit(limits, () => 1000);
  const { state, driver } = startLeader(createRealClock(), { journal, messageLimit });
  t.after(() => driver.stop());

  await acknowledgeThree(driver, 'slow');
  await acknowledgeThree(driver, 'free');
  await until(() => state.counters.plain.messages_status_update_acknowledgement === 4);
  assert.equal(messageLimit.counters.delayed, 2);

  const reader = openJournal(journal);
  t.after(() => reader.close());
  const recorded = [...reader.turns()].flat().flatMap(({ message }) => message?.taskId ?? []);
  assert.deepEqual(recorded, ['a', 'a', 'b', 'c']);
});
