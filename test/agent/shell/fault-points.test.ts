/**
 * Crash test: an agent is killed before each of its steps from start to unregistration, and restarted. Whatever the
 * step, the task is not started twice, its framework gets exactly one terminal status, and nothing is left.
 */
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { ensureDist } from '../../../scripts/lib/dist.mjs';
import { ROOT } from '../../../scripts/lib/process.mjs';
import { findContainers } from '../../../src/containers/processes/adopt.js';
import type { TaskId } from '../../../src/protocol/schema/schema.js';
import { isTerminal } from '../../../src/protocol/messages/task.js';
import { waitFor } from '../../e2e/ground.js';
import { freePorts } from '../../platform/ha/server-process.js';
import { startCluster, type TestCluster, type TestScheduler } from './cluster.js';

/** Upper bound of the number of steps. */
const MAX_STEPS = 100;

let cluster: TestCluster;
/** The agent as one compiled file, since it is started many times. */
let program: string;
const children: ChildProcess[] = [];

before(async () => {
  await ensureDist();
  cluster = await startCluster();
  // Inside the project, from whose folder the agent loads LMDB.
  program = join(mkdtempSync(join(ROOT, 'build-agent-child-')), 'agent-child.mjs');
  const entry = fileURLToPath(new URL('agent-child.ts', import.meta.url));
  const form = { bundle: true, format: 'esm', platform: 'node', packages: 'external' } as const;
  await build({ entryPoints: [entry], outfile: program, ...form });
});

after(async () => {
  for (const child of children) child.kill('SIGTERM');
  await cluster.close();
  rmSync(dirname(program), { recursive: true });
});

interface Child {
  readonly process: ChildProcess;
  readonly steps: string[];
  /** Its address once it listens. */
  address: string | null;
  /** The signal that killed it, if any. */
  readonly ended: Promise<NodeJS.Signals | null>;
}

function startChild(workDir: string, port: number, dieAt: number): Child {
  const executor = join(ROOT, 'dist', 'executor', 'main.js');
  const args = [program, workDir, cluster.master.address, executor, ...[port, dieAt].map(String)];
  const process_ = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  children.push(process_);
  const ended = new Promise<NodeJS.Signals | null>((done) => process_.once('close', (_code, signal) => done(signal)));
  const child: Child = { process: process_, steps: [], address: null, ended };
  let rest = '';
  process_.stdout.setEncoding('utf8').on('data', (text: string) => {
    const lines = (rest + text).split('\n');
    rest = lines.pop()!;
    for (const line of lines) {
      if (line.startsWith('listens ')) child.address = line.slice('listens '.length);
      else child.steps.push(line);
    }
  });
  return child;
}

/** Number of starts of a task's command in all sandboxes. */
function startsBelow(directory: string): number {
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  const found = files.filter((file) => file.endsWith('/started') && !file.includes('latest'));
  return found.reduce((sum, file) => sum + readFileSync(join(directory, file), 'utf8').length / 2, 0);
}

/** Runs a task and asserts one terminal status, and one start, or none if the task was lost on the way. */
async function runTask(name: string, scheduler: TestScheduler, sandboxes: string): Promise<void> {
  await scheduler.launch([{ taskId: name as TaskId, command: { value: 'echo x >> started; sleep 0.1' } }]);
  const { state, reason, message } = await scheduler.ended(name);
  const starts = existsSync(sandboxes) ? startsBelow(sandboxes) : 0;
  assert.ok(starts <= 1, `${name}: started ${starts} times`);
  if (state === 'TASK_FINISHED') assert.equal(starts, 1);
  else assert.deepEqual([state, starts], ['TASK_LOST', 0], `${name}: ${reason}, ${message}`);
}

/** Whether an agent is registered and idle. */
async function isIdle({ address }: Child): Promise<boolean> {
  if (address === null) return false;
  const ask = async (path: string): Promise<unknown> => (await fetch(`http://${address}/${path}`)).json();
  try {
    const { frameworks } = (await ask('state')) as { frameworks: unknown[] };
    const figures = (await ask('metrics/snapshot')) as Record<string, number>;
    return frameworks.length === 0 && figures['slave/registered'] === 1;
  } catch {
    // It was just killed.
    return false;
  }
}

/**
 * Runs a task on an agent that crashes before a step and is restarted; then removes the framework and unregisters the
 * agent. Returns the steps of the first run and whether it crashed.
 */
async function play(name: string, dieAt: number): Promise<{ steps: readonly string[]; died: boolean }> {
  const workDir = join(cluster.root, name);
  const sandboxes = join(workDir, 'slaves');
  // An agent that crashes before it has an id registers as a new one. The master detects the replacement by the
  // address.
  const [port = 0] = await freePorts(1);
  const first = startChild(workDir, port, dieAt);
  let last = first;
  const died = first.ended.then((signal) => {
    if (signal === 'SIGKILL') last = startChild(workDir, port, 0);
    return signal === 'SIGKILL';
  });
  const scheduler = await cluster.addFramework({ checkpoint: true, failoverTimeoutSeconds: 60 });
  await runTask(name, scheduler, sandboxes);
  scheduler.send({ type: 'TEARDOWN' });
  await waitFor(
    'an idle agent',
    () => isIdle(last),
    () => last.steps,
  );
  const ends = scheduler.statuses.filter((status) => isTerminal(status.state));
  assert.equal(new Set(ends.map(({ uuid }) => String(uuid))).size, 1, `${name}: one terminal status`);
  scheduler.close();
  // It may crash only during the unregistration; its successor then unregisters.
  let signal: NodeJS.Signals | null;
  do {
    await waitFor(
      'an idle agent',
      () => isIdle(last),
      () => last.steps,
    );
    const leaving = last;
    leaving.process.kill('SIGUSR1');
    signal = await leaving.ended;
  } while (signal === 'SIGKILL');
  assert.equal(signal, null, `${name}: ${last.steps.join('; ')}`);
  assert.deepEqual([...findContainers(sandboxes).keys()], [], `${name}: no process is left`);
  const { slaves } = (await (await fetch(`http://${cluster.master.address}/slaves`)).json()) as { slaves: unknown[] };
  assert.deepEqual(slaves, [], `${name}: the agent is unregistered`);
  return { steps: first.steps, died: await died };
}

test('[C54] [D61] an agent killed before any step neither loses a terminal status nor runs a task twice', async () => {
  const { steps } = await play('whole', 0);
  const names = steps.map((step) => step.replace(/^\d+ /, ''));
  const ofCheckpoints = ['commit', 'write a new log', 'replace the log', 'append to the log'];
  for (const name of [...ofCheckpoints, 'LaunchExecutor', 'send ACKNOWLEDGED', 'send UNREGISTER_AGENT', 'Exit']) {
    assert.ok(names.includes(name), `${name}: ${names.join('; ')}`);
  }
  // The number of steps varies with batching; the test continues until a run has no crash.
  let step = 1;
  while ((await play(`at-${step}`, step)).died) assert.ok(++step <= MAX_STEPS);
  assert.ok(step > names.lastIndexOf('send STATUS_UPDATE') + 1, `${step} of ${names.join('; ')}`);
});
