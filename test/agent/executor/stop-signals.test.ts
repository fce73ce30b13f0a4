/** Executors end after SIGTERM, whatever their tasks do. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { readProcess } from '../../../src/containers/processes/proc.js';
import type { AgentId, ExecutorId, TaskId } from '../../../src/protocol/schema/schema.js';
import { programArguments } from '../../base/child-program.js';
import { until } from '../../wait.js';
import { startFakeAgent } from './fake-agent.js';

function start(program: URL, env: NodeJS.ProcessEnv = {}): ChildProcess {
  const args = programArguments(program);
  const stdio = ['ignore', 'pipe', 'inherit'] as const;
  return spawn(process.execPath, args, { stdio: [...stdio], env: { PATH: process.env['PATH'], ...env } });
}

test('an executor that gets SIGTERM ends its tasks and exits, also if they ignore the signal', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-stop-'));
  t.after(() => rmSync(directory, { recursive: true, force: true }));
  const agent = await startFakeAgent();
  const child = start(new URL('../../../src/bin/executor.ts', import.meta.url), {
    MESOS_FRAMEWORK_ID: 'f',
    MESOS_EXECUTOR_ID: 'e',
    MESOS_AGENT_ENDPOINT: `127.0.0.1:${agent.port}`,
    MESOS_DIRECTORY: directory,
    METE_CONTAINER_ID: `stop-${process.pid}`,
    MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD: '1100ms',
  });
  await agent.subscribed(1);
  const value = "trap '' TERM; echo $$ > pid; while :; do sleep 0.1; done";
  const ids = { taskId: 'hangs' as TaskId, agentId: 'a' as AgentId, executor: { executorId: 'e' as ExecutorId } };
  // Its own grace period is longer than that of its executor.
  const task = { name: 'hangs', ...ids, command: { value }, killPolicy: { gracePeriodMs: 86_400_000 } };
  agent.send({ type: 'LAUNCH_GROUP', taskGroup: { tasks: [task] } });
  const path = join(directory, 'tasks/hangs/pid');
  await until(() => existsSync(path) && readFileSync(path, 'latin1') !== '');
  const pid = Number(readFileSync(path, 'latin1'));
  child.kill('SIGTERM');
  assert.deepEqual(await once(child, 'exit'), [0, null]);
  const { message } = await agent.status('hangs', 'TASK_KILLED');
  assert.match(message!, /^Its executor was shut down: .*SIGTERM\. Command terminated with signal Killed$/);
  assert.equal(readProcess(pid), null);
  await agent.close();
});

test('an executor exits after the grace period even if a task cannot be ended', async () => {
  const child = start(new URL('./unending-program.ts', import.meta.url));
  await once(child.stdout!, 'data');
  child.kill('SIGTERM');
  assert.deepEqual(await once(child, 'exit'), [1, null]);
});
