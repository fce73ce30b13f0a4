/**
 * PyMesos from PyPI in a virtual environment: two programs that students wrote for Mesos, and all calls of its operator
 * drivers. Its HTTP parser does not compile with Python 3.11 and later, so Debian's python3-http-parser is used.
 */
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { ROOT } from '../../../scripts/lib/process.mjs';
import { type Cluster, startCluster } from '../../e2e/cluster.js';
import { NOVEL, waitFor } from '../../e2e/ground.js';
import { TestAuthority, transitionFlags } from '../../platform/tls/certs.js';
import { type Client, type Context, type Ended, KIND, lastLines, MissingTool, runTool } from './client.js';
import { installWithPip } from './python.js';

const VERSION = '0.3.15';
const EXAMPLE = join(ROOT, 'docs', 'examples', 'commands.py');
const PROGRAMS = fileURLToPath(new URL('pymesos/', import.meta.url));

const RUN_MS = 240_000;
const PAUSE_MS = 20_000;

/** Returns the path of the Python with PyMesos. */
async function install(directory: string): Promise<string> {
  try {
    return await installWithPip(join(directory, 'pymesos'), [`pymesos==${VERSION}`]);
  } catch (error) {
    if (!/http.parser[^]*(?:wheel|compil)/i.test((error as Error).message)) throw error;
    throw new MissingTool('its parser of HTTP does not compile here; install python3-http-parser');
  }
}

/** The count of each word in the input text. */
function countWords(text: string, times: number): Map<string, number> {
  const counts = new Map<string, number>();
  for (const word of text.split(/\s+/)) if (word !== '') counts.set(word, (counts.get(word) ?? 0) + times);
  return counts;
}

/** The lines `word   count` of the program. */
function countsIn({ stdout }: Ended): Map<string, number> {
  const pairs = [...stdout.matchAll(/^(\S+) {3}(\d+)$/gm)].map(([, word, count]) => [word!, Number(count)] as const);
  return new Map(pairs);
}

/** Twelve tasks run at a time; the others wait until the first ones have been idle for 30 s and ended. */
async function pi({ ground }: Context, python: string): Promise<void> {
  const cluster = await startCluster(ground, KIND, {
    resources: 'cpus:6.5;mem:2048',
  });
  const ended = await runTool(python, [join(PROGRAMS, 'pi', 'Pi_scheduler.py'), cluster.master], { limitMs: RUN_MS });
  const value = Number(ended.stdout.trim().split('\n').at(-1));
  assert.ok(Math.abs(value - Math.PI) < 0.01, `π is about ${value}\n${lastLines(ended)}`);
  await cluster.isIdle();
}

async function commands({ ground }: Context, python: string): Promise<void> {
  const cluster = await startCluster(ground, KIND);
  const ended = await runTool(python, [EXAMPLE, cluster.master], { limitMs: RUN_MS });
  assert.equal(ended.stdout.match(/^echo-\d TASK_FINISHED$/gm)?.length, 10, lastLines(ended));
  await cluster.isIdle();
}

/** What Marathon does for an app with a persistent volume. */
async function volumes({ ground }: Context, python: string): Promise<void> {
  const cluster = await startCluster(ground, KIND, { agents: 1, resources: 'cpus:2;mem:512;disk:256' });
  const args = [join(PROGRAMS, 'volume_calls.py'), cluster.master];
  const ended = await runTool(python, args, { limitMs: RUN_MS });
  assert.deepEqual(
    ended.stdout.trim().split('\n'),
    ['db.1 TASK_FAILED', 'reconciled db.2', 'db.2 TASK_KILLED', 'volume and reservations are released', 'left: []'],
    lastLines(ended),
  );
}

async function words({ ground, directory }: Context, python: string, times: number): Promise<void> {
  // PyMesos knows only clear text, which a cluster with TLS can accept, too.
  const name = `cluster-${times}`;
  const flags = times === 1 ? transitionFlags(new TestAuthority(directory, `ca-${times}`).issue(name)) : [];
  const more = { masterFlags: [...flags, '--operators', name], agentFlags: flags };
  // The program checks its number of tasks once for each event, so it fails if its last event has two offers.
  const cluster = await startCluster(ground, KIND, { agents: 1, resources: 'cpus:2;mem:2048', ...more });
  const novel = readFileSync(NOVEL, 'utf8');
  const text = join(directory, `text-${times}`);
  writeFileSync(text, `${novel}\n`.repeat(times));
  const program = join(PROGRAMS, 'words', 'my_wordcount.py');
  const ended = await runTool(python, [program, cluster.master], { limitMs: RUN_MS, env: { TEXT: text } });
  assert.match(ended.stdout, /all tasks are finished, exit!/, lastLines(ended));
  assert.deepEqual(countsIn(ended), countWords(novel, times));
  await cluster.isIdle();
}

/** Happens while a program has launched some of its tasks. */
type Incident = (cluster: Cluster, scheduler: ChildProcess) => Promise<void>;

const plannedRestart: Incident = (cluster) => cluster.restartMaster(undefined, undefined, 'SIGTERM');

/** The array takes the resources of the offers that the scheduler has not answered. */
const pauseBesideArray: Incident = async (cluster, scheduler) => {
  scheduler.kill('SIGSTOP');
  await cluster.request('ops', '/jobs', { name: 'sweep', command: 'sleep 3', count: 40 });
  await sleep(PAUSE_MS);
  scheduler.kill('SIGCONT');
};

async function wordsThrough({ ground, directory }: Context, python: string, incident: Incident): Promise<void> {
  const masterFlags = ['--work-dir', mkdtempSync(join(directory, 'master-'))];
  const cluster = await startCluster(ground, KIND, { agents: 1, resources: 'cpus:4.1;mem:2048', masterFlags });
  const hasTasks = async (): Promise<boolean> =>
    (await cluster.state()).frameworks.some(({ tasks }) => tasks.length > 0);

  let happened = Promise.resolve();
  const started = (scheduler: ChildProcess): void => {
    happened = waitFor('a task', hasTasks).then(() => incident(cluster, scheduler));
  };
  const args = [join(PROGRAMS, 'words', 'my_wordcount.py'), cluster.master];
  const running = runTool(python, args, { limitMs: RUN_MS, env: { TEXT: NOVEL }, started });
  const [ended] = await Promise.all([running, happened]);

  assert.match(ended.stdout, /all tasks are finished, exit!/, lastLines(ended));
  assert.deepEqual(countsIn(ended), countWords(readFileSync(NOVEL, 'utf8'), 1));
}

async function operators(context: Context, python: string): Promise<void> {
  const { ground, directory } = context;
  const log = (name: string): string[] => ['--log-file', join(directory, name)];
  const cluster = await startCluster(ground, KIND, {
    agents: 1,
    resources: 'cpus:4;mem:2048;disk:1024',
    masterFlags: log('master.log'),
    agentFlags: log('agent.log'),
  });
  ground.start(['execute', '--master', cluster.master, '--command', 'sleep 600']);
  const isRunning = async (): Promise<boolean> =>
    (await cluster.state()).frameworks.some(({ tasks }) => tasks.some(({ state }) => state === 'TASK_RUNNING'));
  await waitFor('a task to run', isRunning, () => cluster.state());
  const args = [join(PROGRAMS, 'operator_calls.py'), cluster.master, cluster.agents[0]!.address];
  const ended = await runTool(python, args, { limitMs: RUN_MS });
  for (const [, program, what, result] of ended.stdout.matchAll(/^([^|\n]+)\|([^|\n]+)\|(.*)$/gm)) {
    await context.check({ program: program!, what: what! }, () => Promise.resolve(assert.equal(result, 'ok')));
  }
  await context.check({ program: 'operator drivers', what: 'all calls are made' }, () =>
    Promise.resolve(assert.equal(ended.code, 0, lastLines(ended))),
  );
}

export const PYMESOS: Client = {
  name: 'PyMesos',
  version: VERSION,
  registry: 'PyPI',
  async run(context) {
    const python = await install(context.directory);
    const { check } = context;
    await Promise.all([
      check({ program: 'docs/examples/commands.py', what: '[F33] ten commands' }, () => commands(context, python)),
      check({ program: 'π of a student', what: '[G1] 20 tasks, each idle for 30 s before it ends' }, () =>
        pi(context, python),
      ),
      (async () => {
        const program = 'word count through incidents';
        const through = (what: string, incident: Incident): Promise<void> =>
          check({ program, what }, () => wordsThrough(context, python, incident));
        await through('a planned restart of the master', plannedRestart);
        await through('a pause of 20 s beside an array', pauseBesideArray);
      })(),
      (async () => {
        await operators(context, python);
        await check({ program: 'calls of Marathon', what: 'an app keeps its persistent volume after a failure' }, () =>
          volumes(context, python),
        );
        const program = 'word count of a student';
        const what = '2 MB in the data of 10 tasks, on a cluster with TLS';
        await check({ program, what }, () => words(context, python, 1));
        await check({ program, what: '10 MB' }, () => words(context, python, 5));
      })(),
    ]);
  },
};
