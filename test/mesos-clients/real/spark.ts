/**
 * Apache Spark from PyPI. The results of its jobs are compared with those of other programs, while executors, an agent
 * and the master are killed.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { orElse } from '../../../src/base/or-else.js';
import { type AgentView, type FrameworkView, isNothing, startCluster } from '../../e2e/cluster.js';
import { type LivingProcess, waitFor } from '../../e2e/ground.js';
import { askDirectly, type MasterProcess, type Masters, startMasters } from '../../e2e/masters.js';
import { startZooKeeper } from '../../platform/ha/zookeeper-servers.js';
import { type Client, type Context, KIND } from './client.js';
import { Counting, install, RUN_MS, type Spark, submit, VERSION } from './spark-application.js';
import { checkImages } from './spark-images.js';

/** One executor on each agent: 512 MB and the 384 MB that Spark adds. */
const RESOURCES = 'cpus:1;mem:1024;disk:100';

const EXECUTOR = /java.*CoarseGrainedExecutorBackend/;

function executorsOf({ ground }: Context): LivingProcess[] {
  return ground.processes().filter(({ command }) => EXECUTOR.test(command));
}

/** Kills the processes of an agent and of everything that runs there, as if its machine had failed. */
function killAgent(context: Context): void {
  const { ground } = context;
  const directory = join(ground.directory, 'agent-');
  const [executor] = executorsOf(context);
  const name = executor!.environment.split(directory)[1]!.split('/')[0]!;
  const isThere = ({ command, environment }: LivingProcess): boolean =>
    `${command} ${environment}`.includes(directory + name);

  // A child may exit with its parent, before its own signal is sent.
  for (const { pid } of ground.processes().filter(isThere)) orElse(() => process.kill(pid, 'SIGKILL'), false);
}

/** Waits until no framework is left and no agent has used or offered resources. */
async function nothingIsHeld(masters: Masters, but: readonly MasterProcess[]): Promise<void> {
  const leader = await masters.leader(...but);
  const frameworks = async (): Promise<unknown> => (await masters.state(leader)).frameworks;
  await waitFor('the frameworks to end', async () => ((await frameworks()) as unknown[]).length === 0, frameworks);
  const agents = (): Promise<{ slaves: AgentView[] } | null> => askDirectly(leader, '/slaves');
  const isFree = async (): Promise<boolean> =>
    (await agents())!.slaves.every((agent) => isNothing(agent.used_resources) && isNothing(agent.offered_resources));
  await waitFor('all resources to be free', isFree, agents);
}

/** Word counts while an executor, an agent and the leading master are killed. Executors end when they are idle. */
async function failures(context: Context, spark: Spark, url: string): Promise<void> {
  const { ground } = context;
  const masters = await startMasters(ground, { url, masters: 2, agentFlags: ['--resources', RESOURCES] });
  const leader = await masters.leader();
  const dynamic = {
    'spark.dynamicAllocation.enabled': 'true',
    'spark.dynamicAllocation.initialExecutors': '2',
    'spark.dynamicAllocation.maxExecutors': '2',
    'spark.dynamicAllocation.executorIdleTimeout': '5s',
    'spark.dynamicAllocation.shuffleTracking.enabled': 'true',
    'spark.dynamicAllocation.shuffleTracking.timeout': '5s',
  };
  const counting = new Counting(context, 'failures', (args) => submit(spark, url, dynamic, args));
  await counting.count('executor', () => process.kill(executorsOf(context)[0]!.pid, 'SIGKILL'));
  await counting.count('agent', async () => {
    killAgent(context);
    await masters.addAgent();
  });
  await waitFor('idle executors to end', () => executorsOf(context).length === 0);
  await counting.count('master', () => process.kill(leader.running.pid, 'SIGKILL'));
  await counting.end();
  await nothingIsHeld(masters, [leader]);
}

/** Four agents join when all frameworks wait for them. The weights are 2, 1 and 1. */
async function shares(context: Context, spark: Spark, url: string): Promise<void> {
  const { ground } = context;
  const flags = { masterFlags: ['--weights', 'heavy=2'], agentFlags: ['--resources', RESOURCES] };
  const masters = await startMasters(ground, { url, masters: 1, agents: 0, ...flags });
  const leader = await masters.leader();
  const applications = ['heavy', 'light'].map((role) => {
    const settings = { 'spark.mesos.role': role, 'spark.cores.max': '4' };
    return new Counting(context, role, (args) => submit(spark, url, settings, args));
  });
  const go = join(context.directory, 'go');
  const command = `until [ -e ${go} ]; do sleep 0.2; done`;
  const run = ground.start(['run', '--master', url, '--role', 'command', '--', 'sh', '-c', command]);
  const frameworks = async (): Promise<readonly FrameworkView[]> => (await masters.state(leader)).frameworks;
  await waitFor('three frameworks', async () => (await frameworks()).length === 3, frameworks, RUN_MS);
  for (let i = 0; i < 4; i++) await masters.addAgent();
  const tasks = async (): Promise<number[]> =>
    (await frameworks()).map((framework) => framework.tasks.length).sort((a, b) => a - b);
  await waitFor('tasks by weight', async () => (await tasks()).join() === '1,1,2', tasks, RUN_MS);
  writeFileSync(go, '');
  assert.equal((await run.ended).code, 0, run.output.stderr);
  await Promise.all(applications.map((application) => application.count('words')));
  for (const application of applications) await application.end();
  await nothingIsHeld(masters, []);
}

/** A word count while the only master is killed, and started again with its registry. */
async function restart(context: Context, spark: Spark): Promise<void> {
  const { ground } = context;
  const masterFlags = ['--work-dir', mkdtempSync(join(ground.directory, 'master-'))];
  const cluster = await startCluster(ground, KIND, { agents: 2, resources: RESOURCES, masterFlags });
  const counting = new Counting(context, 'restart', (args) => submit(spark, cluster.master, {}, args));
  await counting.count('words', () => cluster.restartMaster());
  await counting.end();
  await cluster.isIdle();
}

export const SPARK: Client = {
  name: 'Spark',
  version: VERSION,
  registry: 'PyPI',
  async run(context) {
    const spark = await install(context);
    const zooKeeper = await startZooKeeper(1);
    try {
      const what = '[G13] words are counted while an executor, an agent and the master are killed';
      await context.check({ program: 'spark-submit', what }, () =>
        failures(context, spark, zooKeeper.url('/failures')),
      );
      await context.check({ program: 'spark-submit', what: 'the same while the only master restarts' }, () =>
        restart(context, spark),
      );
      const together = 'two applications and a command of mete share a cluster by weight';
      await context.check({ program: 'spark-submit', what: together }, () =>
        shares(context, spark, zooKeeper.url('/shares')),
      );
    } finally {
      await zooKeeper.close();
    }
    await checkImages(context, spark);
  },
};
