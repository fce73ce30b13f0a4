/** Real masters and agents are killed under load. What has run, and how often, is read from what the commands write. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, test } from 'node:test';
import { SchedulerDriver } from '../../src/framework/driver/shell/scheduler-driver.js';
import type { JobView } from '../../src/protocol/job-responses.js';
import { isTerminal } from '../../src/protocol/messages/task.js';
import type { TaskId } from '../../src/protocol/schema/schema.js';
import { resourcesFromMessages, resourcesToMessages } from '../../src/resources/message-form.js';
import { parseResources } from '../../src/resources/parse-text.js';
import { Random } from '../weeks/random.js';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { type Ground, openGround, waitFor } from './ground.js';

const KILLS = Number(process.env['METE_KILLS'] ?? 10);
const SEED = process.env['METE_SEED'] ?? '1';
const INDICES = 6;
const NEEDS = parseResources('cpus:1;mem:32');

let ground: Ground;
let cluster: Cluster;
let file: string;

beforeEach(async () => {
  ground = await openGround();
  file = join(ground.directory, 'runs');
  const masterFlags = ['--work-dir', join(ground.directory, 'master')];
  cluster = await startCluster(ground, PORTABLE, { masterFlags, resources: 'cpus:4;mem:2048;disk:100' });
});
afterEach(() => ground.close());

function written(): string[] {
  return existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(0, -1) : [];
}

/** Null while the master does not respond. */
async function request<T>(path: string, body?: object): Promise<T | null> {
  try {
    const response = await cluster.request('ops', path, body);
    return response.ok ? ((await response.json()) as T) : null;
  } catch {
    return null;
  }
}

/** Submits an array whenever the one before the last has ended. Every second one may not be requeued. */
async function streamJobs(goesOn: () => boolean): Promise<JobView[]> {
  const ended = (n: number): Promise<JobView> =>
    waitFor(
      `the end of job j${n}`,
      async () => {
        const job = await request<JobView>(`/jobs/j${n}`);
        return (job?.state === 'SUCCEEDED' || job?.state === 'FAILED') && job;
      },
      () => request(`/jobs/j${n}`),
    );

  const command = `echo $METE_JOB.$METE_INDEX >> ${file}; sleep 0.1`;
  const jobs: JobView[] = [];
  let count = 0;
  for (; goesOn(); count++) {
    const spec = { name: `j${count}`, command, count: INDICES, requeue: count % 2 === 0 };
    await waitFor('a job to be stored', () => request(`/jobs?key=key-of-${spec.name}`, spec));
    if (count > 0) jobs.push(await ended(count - 1));
  }
  return [...jobs, await ended(count - 1)];
}

/** A framework that keeps two pieces of work under way, and launches one again whenever its task has not finished. */
async function streamTasks(goesOn: () => boolean): Promise<string[]> {
  const finished: string[] = [];
  const running = new Map<string, string>();
  const retries: string[] = [];
  let [pieces, tasks] = [0, 0];

  const driver = new SchedulerDriver(
    {
      resourceOffers(own, offers) {
        for (const { id, agentId, resources } of offers) {
          const mayLaunch = running.size < 2 && resourcesFromMessages(resources).amount('cpus') >= 1;
          const piece = !mayLaunch ? undefined : (retries.pop() ?? (goesOn() ? `piece.${pieces++}` : undefined));
          if (piece === undefined) {
            own.launchTasks([id], [], { refuseSeconds: 0.1 });
            continue;
          }

          const taskId = `t${tasks++}` as TaskId;
          const command = { value: `echo ${piece} >> ${file}; sleep 0.1` };
          const task = { name: piece, taskId, agentId, command, resources: resourcesToMessages(NEEDS) };
          running.set(taskId, piece);
          own.launchTasks([id], [task], { refuseSeconds: 0 });
        }
      },
      statusUpdate(_own, { taskId, state }) {
        const piece = running.get(taskId);
        if (piece === undefined || !isTerminal(state)) return;

        running.delete(taskId);
        (state === 'TASK_FINISHED' ? finished : retries).push(piece);
      },
      log: () => undefined,
    },
    {
      masters: [cluster.master],
      frameworkInfo: { user: userInfo().username, name: 'pieces', checkpoint: true, failoverTimeoutSeconds: 600 },
      transport: PORTABLE.transport,
    },
  );

  await driver.start();
  try {
    const isDone = (): boolean => !goesOn() && finished.length === pieces;
    const seen = (): unknown => ({ running: [...running], retries });
    await waitFor('the end of all pieces', isDone, seen, 180_000 + KILLS * 30_000);
  } finally {
    driver.stop();
  }
  return finished;
}

async function killAtRandom(random: Random): Promise<void> {
  const killAgent = async (index: number): Promise<void> => {
    const agent = cluster.agents[index]!;
    agent.running.child.kill(random.oneIn(4) ? 'SIGTERM' : 'SIGKILL');
    await waitFor('the agent to exit', () => (agent.running.child.exitCode ?? agent.running.child.signalCode) !== null);
    await cluster.restart(agent);
  };
  const killMaster = (): Promise<void> =>
    cluster.restartMaster(undefined, undefined, random.oneIn(4) ? 'SIGTERM' : 'SIGKILL');

  for (let kill = 0; kill < KILLS; kill++) {
    const lines = written().length + 1 + random.below(3 * INDICES);
    await waitFor('further commands to run', () => written().length >= lines);

    const [master, first, second] = [killMaster, () => killAgent(0), () => killAgent(1)];
    const victims = random.pick([[master], [master], [first], [second], [master, first], [master, first, second]]);
    await Promise.all(victims.map((one) => one()));
  }
}

test(`each command runs once while master and agents are killed at random (seed ${SEED})`, async (context) => {
  let isKilling = true;
  const kills = killAtRandom(new Random(SEED)).finally(() => (isKilling = false));
  const [jobs, pieces] = await Promise.all([streamJobs(() => isKilling), streamTasks(() => isKilling), kills]);

  // A job without requeue fails if its agent was killed just before it could start a command.
  const instances = jobs.flatMap(({ name, instances: own }, n) =>
    own.map(({ index, state }) => ({ line: `${name}.${index}`, state, mayFail: n % 2 === 1 })),
  );
  const failed = instances.filter(({ state }) => state !== 'SUCCEEDED');
  assert.deepEqual(
    failed.filter(({ mayFail }) => !mayFail),
    [],
  );

  const succeeded = instances.filter((one) => !failed.includes(one)).map(({ line }) => line);
  assert.deepEqual(written().sort(), [...succeeded, ...pieces].sort());
  assert.ok(succeeded.length > 0 && pieces.length > 0);
  context.diagnostic(`${succeeded.length} instances and ${pieces.length} tasks ran; ${failed.length} never began`);
});

test('without a master, a crashed service restarts with its files and its volume, and is counted later', async () => {
  const project = join(ground.directory, 'project');
  mkdirSync(project);
  const script = `echo x >> data/starts; echo $$ $METE_RESTARTS $(wc -l < data/starts) >> ${file}; exec sleep 600`;
  writeFileSync(join(project, 'db.sh'), `test -s tables || exit; echo run $METE_RESTARTS; ${script}`);
  // A file of this size goes through the master's file store.
  writeFileSync(join(project, 'tables'), randomBytes(1 << 20));
  const mete = (...args: string[]) => ground.succeed(args, { cwd: project, env: { METE_MASTER: cluster.master } });
  const service = ['--name', 'db', '--role', 'db', '--restart', 'always', '--file', '.'];
  await mete('run', ...service, '--volume-path', 'data', '--volume-size', '10MB', '--', 'sh', 'db.sh');
  await mete('wait', 'db');
  const followers = ['db', 'db.0'].map((name) => ground.start(['logs', '-f', name, '--master', cluster.master]));
  const followed = (text: string) =>
    waitFor(
      'the followed output',
      () => followers.every(({ output }) => output.stdout === text),
      () => followers.map(({ output }) => output),
    );
  await followed('run 0\n');

  const crash = async (): Promise<void> => {
    const before = written();
    process.kill(parseInt(before.at(-1)!), 'SIGKILL');
    await waitFor('a restart', () => written().length > before.length);
  };
  await cluster.restartMaster(undefined, () => crash().then(crash));

  // The master makes the next restart itself, and numbers it.
  const isCounted = async (): Promise<boolean> => {
    const job = await request<JobView>('/jobs/db');
    return job?.healthy === 1 && job.instances[0]?.failures === 2;
  };
  await waitFor('the restarts to be counted', isCounted, () => request('/jobs/db'));
  await followed('run 0\nrun 1\nrun 2\n');
  const taskId = (await request<JobView>('/jobs/db'))!.instances[0]!.task_id!;
  for (const [args, text] of [
    [['db'], 'run 2\n'],
    [['db', '--previous'], 'run 1\n'],
    [['db.0', '--previous'], 'run 1\n'],
    [[taskId], 'run 0\nrun 1\nrun 2\n'],
  ] as const) {
    assert.equal(await mete('logs', ...args), text);
  }

  await crash();
  assert.deepEqual(
    written().map((line) => line.split(' ').slice(1).join(' ')),
    ['0 1', '1 2', '2 3', '3 4'],
  );

  await mete('stop', 'db');
  await cluster.isIdle();
});
