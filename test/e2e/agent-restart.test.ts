/**
 * An agent is killed during a word count and restarted: its executor keeps running, no task runs twice, and the counts
 * are correct.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { HOST_VARIABLE } from '../../src/agent/executor/protocol/messages.js';
import { type AgentProcess, type Cluster, PORTABLE, startCluster, type TaskView } from './cluster.js';
import { endOf, type Ground, NOVEL, openGround, type Running, waitFor } from './ground.js';
import { countedBySystem } from './words.js';

const COPIES = 60;
/** More parallel tasks than this machine has processors. */
const TASKS = 24;

let ground: Ground;
let cluster: Cluster;

before(async () => {
  ground = await openGround();
  const resources = `cpus:${TASKS};mem:${TASKS * 512};disk:100;ports:[]`;
  cluster = await startCluster(ground, PORTABLE, { agents: 1, resources });
});
after(() => ground.close());

async function tasks(): Promise<readonly TaskView[]> {
  return (await cluster.state()).frameworks.flatMap((framework) => framework.tasks);
}

/** Whether the executor has many tasks, some of them running. */
async function isBusy(): Promise<boolean> {
  const all = await tasks();
  return all.length >= 20 && all.some(({ state }) => state === 'TASK_RUNNING');
}

async function registered({ address }: AgentProcess): Promise<boolean> {
  const figures = (await (await fetch(`http://${address}/metrics/snapshot`)).json()) as Record<string, number>;
  return figures['slave/registered'] === 1;
}

async function taskCounts(): Promise<Record<string, number>> {
  const figures = await cluster.ask<Record<string, number>>('/metrics/snapshot');
  const names = ['failed', 'killed', 'lost', 'dropped', 'gone', 'unreachable'];
  return Object.fromEntries(names.map((name) => [name, figures[`master/tasks_${name}`] ?? 0]));
}

test('an agent that has run commands ends with status 0 after SIGTERM', async () => {
  const command = ground.start(['run', '--master', cluster.master, '--transport', 'ws', '--', 'echo', 'one']);
  assert.equal((await endOf(command, 'the command')).code, 0);
  const [agent] = cluster.agents;
  process.kill(agent!.running.pid, 'SIGTERM');
  const { code, stderr } = await endOf(agent!.running, 'the agent');
  assert.equal(code, 0, stderr);
  const again = await cluster.restart(agent!);
  await waitFor('the agent to be registered', () => registered(again));
});

test('[D61] an agent is killed and restarted during a job: no task runs twice, the counts are correct', async () => {
  const counts = await taskCounts();
  const out = join(ground.directory, 'counts.tsv');
  const work = ['wordcount', '--input', NOVEL, '--copies', String(COPIES), '--out', out];
  const job = ground.start(['run', '--master', cluster.master, '--transport', 'ws', ...work]);
  await waitFor('tasks that run', isBusy, () => job.output);
  const [agent] = cluster.agents;
  const executors = cluster.executorsOf(agent!);
  assert.equal(executors.length, 1);
  process.kill(agent!.running.pid, 'SIGKILL');
  const again = await cluster.restart(agent!);
  assert.deepEqual(cluster.executorsOf(again), executors, 'the executor is the one that was there');
  await waitFor('the agent to be registered', () => registered(again));
  const { code, stdout, stderr } = await endOf(job, 'the job');
  assert.equal(code, 0, `${stdout}\n${stderr}`);
  assert.deepEqual(readFileSync(out), countedBySystem([NOVEL], COPIES));
  assert.doesNotMatch(stderr, /TASK_|REASON_/, 'no task has been given up');
  assert.deepEqual(await taskCounts(), counts);
  await cluster.isIdle();
});

test('[C62] a command of mete run continues while its agent restarts, and its output is complete', async () => {
  const script = 'echo one; while ! [ -e "$0" ]; do sleep 0.1; done; echo two; exit 5';
  const go = join(ground.directory, 'go');
  const command = ground.start(['run', '--master', cluster.master, '--transport', 'ws', '--', 'sh', '-c', script, go]);
  await waitFor(
    'its output',
    () => command.output.stdout === 'one\n',
    () => command.output,
  );
  const [agent] = cluster.agents;
  process.kill(agent!.running.pid, 'SIGKILL');
  const again = await cluster.restart(agent!);
  await waitFor('the agent to be registered', () => registered(again));
  writeFileSync(go, '');
  const { code, stdout, stderr } = await endOf(command, 'the command');
  assert.deepEqual([code, stdout], [5, 'one\ntwo\n'], stderr);
  await cluster.isIdle();
});

/** `mete run -- cat` with the text of a file as its input, and again after the file `go` appears. */
function startCat(name: string): { readonly command: Running; readonly text: string; readonly go: () => void } {
  const path = join(ground.directory, name);
  const text = Array.from({ length: 2000 }, (_, i) => `${name} ${i} ${'x'.repeat(1000)}\n`).join('');
  writeFileSync(path, text);
  const script = '(cat "$0"; while [ ! -e "$0.go" ]; do sleep 0.1; done; cat "$0") | "$@"';
  const through = ['/bin/sh', '-c', script, path];
  const command = ground.start(['run', '--master', cluster.master, '--transport', 'ws', '--', 'cat'], { through });
  return { command, text, go: () => writeFileSync(`${path}.go`, '') };
}

test('standard input of mete run is complete although the agent restarts', async () => {
  const { command, text, go } = startCat('input');
  await waitFor(
    'its output',
    () => command.output.stdout !== '',
    () => command.output,
  );
  const [agent] = cluster.agents;
  process.kill(agent!.running.pid, 'SIGKILL');
  go();
  const again = await cluster.restart(agent!);
  await waitFor('the agent to be registered', () => registered(again));
  const { code, stdout, stderr } = await endOf(command, 'the command');
  assert.equal(code, 0, stderr);
  assert.ok(stdout === text + text, `${stdout.length} of ${2 * text.length} characters`);
  await cluster.isIdle();
});

test('mete run fails with the reason if its standard input was lost in a crash of the command host', async () => {
  const { command, text, go } = startCat('lost');
  await waitFor(
    'its output',
    () => command.output.stdout === text,
    () => command.output.stderr,
  );
  const host = ground.processes().find(({ environment }) => environment.includes(`${HOST_VARIABLE}=`));
  process.kill(host!.pid, 'SIGKILL');
  go();
  const { code, stderr } = await endOf(command, 'the command');
  assert.equal(code, 1);
  assert.match(stderr, /standard input of the command was interrupted by a crash of the command host/);
  await cluster.isIdle();
});

test('[C62] executors survive SIGTERM of their agent and are recovered; SIGUSR1 ends them', async () => {
  const out = join(ground.directory, 'again.tsv');
  const work = ['wordcount', '--input', NOVEL, '--copies', String(COPIES), '--out', out];
  const job = ground.start(['run', '--master', cluster.master, '--transport', 'ws', ...work]);
  await waitFor('tasks that run', isBusy, () => job.output);
  const [agent] = cluster.agents;
  const executors = cluster.executorsOf(agent!);
  process.kill(agent!.running.pid, 'SIGTERM');
  assert.equal((await endOf(agent!.running, 'the agent')).code, 0);
  const again = await cluster.restart(agent!);
  assert.deepEqual(cluster.executorsOf(again), executors);
  await waitFor('the agent to be registered', () => registered(again));
  process.kill(job.pid, 'SIGSTOP');
  process.kill(again.running.pid, 'SIGUSR1');
  assert.equal((await endOf(again.running, 'the agent')).code, 0);
  assert.deepEqual(cluster.executorsOf(again), []);
  process.kill(job.pid, 'SIGKILL');
});
