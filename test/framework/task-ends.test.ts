/** The same ends of a task, through all five schedulers: a real master, and agents that end the first task as told. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { MeteError } from '../../src/base/errors.js';
import { OWN_CAPABILITIES } from '../../src/framework/driver/core/calls.js';
import { runModule } from '../../src/framework/modules/shell/run-module.js';
import { type Outcome, outcomeOf } from '../../src/framework/task/core/outcome.js';
import { executeCommand } from '../../src/framework/task/shell/execute.js';
import { interruptionOf } from '../../src/framework/task/shell/exit-code.js';
import { launchDriver } from '../../src/framework/task/shell/launch-driver.js';
import { connect, startMaster } from '../../src/index.js';
import { fateOf } from '../../src/library/calls/call-fate.js';
import { Call, type CallSpec } from '../../src/library/calls/call.js';
import { wsTransport } from '../../src/platform/transport/ws-transport.js';
import { decodeFrame, encodeFrame } from '../../src/protocol/codec/codec.js';
import type { JobSummary } from '../../src/protocol/job-responses.js';
import type { Message } from '../../src/protocol/messages/messages.js';
import type { TaskStatus } from '../../src/protocol/messages/task.js';

type End = Pick<TaskStatus, 'state' | 'reason'>;

/** With TASK_UNREACHABLE the agent falls silent, and the master reports it. */
const ENDS = {
  preemption: { state: 'TASK_KILLED', reason: 'REASON_CONTAINER_PREEMPTED' },
  drain: { state: 'TASK_KILLED', reason: 'REASON_AGENT_DRAINING' },
  'silent agent': { state: 'TASK_UNREACHABLE' },
  'failed launch': { state: 'TASK_FAILED', reason: 'REASON_CONTAINER_LAUNCH_FAILED' },
  'time limit': { state: 'TASK_FAILED', reason: 'REASON_MAX_COMPLETION_TIME_REACHED' },
  "operator's kill": { state: 'TASK_KILLED' },
} as const satisfies Record<string, End>;

const AGAIN = 'runs again';

/** Each runs one piece of work, and resolves to what it reports if it does not run that again. */
const SCHEDULERS = {
  async command(master: string, signal: AbortSignal) {
    const options = { masters: [master], connectTimeoutMs: 60_000, signal };
    const last = await executeCommand({ ...options, name: 'c', task: { command: 'true' } });
    return last === null || interruptionOf(last) === null ? 'failed' : 'interrupted';
  },
  async driver(master: string, signal: AbortSignal) {
    const frameworkInfo = { user: 'nobody', name: 'd', roles: ['*'], capabilities: OWN_CAPABILITIES };
    const options = { masters: [master], connectTimeoutMs: 60_000, signal, onMaster: () => undefined };
    return String(await launchDriver({ ...options, frameworkInfo, name: 'd', template: { command: 'true' } }));
  },
  async module(master: string, signal: AbortSignal) {
    return (await runModule({ module: 'pi', options: { tasks: 1, points: 1 }, masters: [master], signal })).status;
  },
  async job(master: string, signal: AbortSignal) {
    const body = JSON.stringify({ name: 'j', command: 'true', unreachable: 'replace' });
    const posted = await fetch(`http://${master}/jobs`, { method: 'POST', body, headers: JSON_TYPE });
    assert.equal(posted.status, 200, await posted.text());
    for (;;) {
      const { state } = (await (await fetch(`http://${master}/jobs/j`)).json()) as JobSummary;
      if (state === 'FAILED') return 'failed';
      await sleep(20, undefined, { signal });
    }
  },
  async call(master: string, signal: AbortSignal) {
    const cluster = await connect(master, { onLog: () => undefined });
    return cluster.run(() => 'finished', undefined, { signal }).finally(() => cluster.close());
  },
} satisfies Record<string, (master: string, signal: AbortSignal) => Promise<string>>;

const JSON_TYPE = { 'content-type': 'application/json' };

const NOT_ITS_FAULT = { command: 'interrupted', driver: 'UNAVAILABLE', module: AGAIN, job: AGAIN, call: AGAIN };
const ITS_FAULT = { command: 'failed', driver: 'UNAVAILABLE', module: AGAIN, job: 'failed', call: AGAIN };

/** A module has three attempts for a piece, the job has one. The lease ends before the call is sent to it. */
const EXPECTED: Record<keyof typeof ENDS, [Outcome, Record<keyof typeof SCHEDULERS, string>]> = {
  preemption: ['evicted', NOT_ITS_FAULT],
  drain: ['evicted', NOT_ITS_FAULT],
  'silent agent': ['unreachable', NOT_ITS_FAULT],
  'failed launch': ['failed', ITS_FAULT],
  'time limit': ['failed', ITS_FAULT],
  "operator's kill": ['failed', ITS_FAULT],
};

/** Two agents end the first task that one of them gets. `relaunched` resolves when one gets another task. */
async function startAgents(t: TestContext, master: string, end: End): Promise<{ relaunched: Promise<string> }> {
  let launches = 0;
  let relaunch: (result: string) => void;
  const relaunched = new Promise<string>((resolve) => (relaunch = resolve));
  for (const hostname of ['a1', 'a2']) {
    let isSilent = false;
    const send = (message: Message): void => void link.send(encodeFrame([message]));
    const receive = (message: Message): void => {
      if (message.type === 'PING' && !isSilent) send({ type: 'PONG' });
      if (message.type !== 'RUN_TASK') return;
      if (++launches > 1) return relaunch(AGAIN);
      isSilent = end.state === 'TASK_UNREACHABLE';
      if (isSilent) return;
      const {
        task: { taskId, agentId },
        frameworkInfo: { id },
      } = message;
      const common = { agentId, uuid: randomBytes(16), timestamp: Date.now() / 1000 };
      const status = { ...end, ...common, taskId, source: 'SOURCE_AGENT' } as const;
      send({ type: 'STATUS_UPDATE', update: { ...common, frameworkId: id!, status, latestState: end.state } });
    };
    const link = await wsTransport.connect({
      url: `ws://${master}`,
      handlers: { frame: (_link, bytes) => decodeFrame(bytes).forEach(receive), closed: () => undefined },
    });
    t.after(() => link.close('the test has ended'));
    const scalar = (name: string, amount: number) => ({ name, type: 'SCALAR' as const, scalar: amount });
    // For clients that read the output of a task.
    const files = createServer((_request, response) => response.writeHead(404).end()).listen(0, '127.0.0.1');
    await once(files, 'listening');
    t.after(() => files.close());
    const { port } = files.address() as AddressInfo;
    const agentInfo = { hostname, port, resources: [scalar('cpus', 1), scalar('mem', 1024)] };
    send({ type: 'REGISTER_AGENT', agentInfo, version: '1.11.0', capabilities: ['MULTI_ROLE'] });
  }
  return { relaunched };
}

for (const [name, end] of Object.entries(ENDS)) {
  const [outcome, expected] = EXPECTED[name as keyof typeof ENDS];
  test(`${name} is ${outcome} for all schedulers, and each applies its policy`, async (t) => {
    assert.equal(outcomeOf(end), outcome);
    const results = await Promise.all(
      Object.entries(SCHEDULERS).map(async ([scheduler, run]) => {
        const pings = outcome === 'unreachable' ? { agentPingTimeoutMs: 1000, maxAgentPingTimeouts: 3 } : {};
        const master = await startMaster({ port: 0, ...pings });
        const { relaunched } = await startAgents(t, master.address, end);
        const stop = new AbortController();
        const reported = run(master.address, stop.signal).catch((error: MeteError) => error.code);
        const result = await Promise.race([relaunched, reported]);
        stop.abort();
        await reported;
        await master.close();
        return [scheduler, result];
      }),
    );
    assert.deepEqual(Object.fromEntries(results), expected);
  });
}

test('a call that is running when its lease ends runs again, unless the end is its fault', () => {
  const fates = Object.values(ENDS).map((end) => {
    const call = new Call({ name: 'f' } as CallSpec, new Uint8Array(), () => undefined);
    const fate = fateOf(call, { ...end, taskId: 'lease' } as TaskStatus, true);
    return typeof fate === 'string' ? fate : fate.code;
  });
  assert.deepEqual(fates, ['again', 'again', 'again', 'isolate', 'TIMED_OUT', 'UNAVAILABLE']);
});
