/** The bundled executor: one file for the process and one for its threads, which load packages as installed. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { buildExecutorFiles } from '../../../scripts/lib/executor-files.mjs';
import { ROOT } from '../../../scripts/lib/process.mjs';
import { startFakeAgent } from './fake-agent.js';
import { CODE, jobTask, partOf, startFramework } from './jobs.js';

const root = mkdtempSync(join(tmpdir(), 'mete-executor-files-'));
const files = join(root, 'executor');
symlinkSync(join(ROOT, 'node_modules'), join(root, 'node_modules'), 'junction');
before(() => buildExecutorFiles(files));
after(() => rmSync(root, { recursive: true, force: true }));

test('the files load piscina, msgpackr and ws from node_modules', () => {
  const scripts = readdirSync(files).filter((name) => name.endsWith('.js'));
  assert.deepEqual(scripts.sort(), ['main.js', 'module-worker.js']);

  const text = readFileSync(join(files, 'main.js'), 'utf8');
  for (const name of ['piscina', 'msgpackr', 'ws']) assert.ok(text.includes(`require("${name}")`), name);
});

test('the bundled executor runs a module in its thread and exits with its agent', async () => {
  const [agent, framework] = await Promise.all([startFakeAgent(), startFramework(CODE)]);
  const environment = {
    PATH: process.env['PATH'] ?? '',
    MESOS_FRAMEWORK_ID: 'f',
    MESOS_EXECUTOR_ID: 'e',
    MESOS_AGENT_ENDPOINT: `127.0.0.1:${agent.port}`,
    MESOS_DIRECTORY: root,
  };
  const child = spawn(process.execPath, [join(files, 'main.js'), '--jobs'], { env: environment, stdio: 'inherit' });
  try {
    await agent.subscribed(1);
    const task = jobTask(framework, { kind: 'echo', value: 42 });
    agent.send({ type: 'LAUNCH', task });
    assert.equal(partOf(await agent.status(task.taskId, 'TASK_FINISHED')), 42);
    agent.send({ type: 'EXECUTOR_SHUTDOWN' });
    assert.deepEqual(await once(child, 'exit'), [0, null]);
  } finally {
    child.kill('SIGKILL');
    await Promise.all([agent.close(), framework.close()]);
  }
});
