/** The promise `outages`: what must happen by itself after machines are lost for good. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { OPERATOR, ROLE, TEAM } from './access.js';
import { listedRuns } from './audit.js';
import { AGENT_COUNT, type Machine } from './cluster.js';
import { DB, MARK, type Release, type Run, WEB } from './model.js';
import { applying, newRelease, serviceJob } from './project.js';
import type { Problem } from './promises.js';
import { Random } from './random.js';
import { succeed, type World } from './world.js';

/** A service on every agent. */
const DAEMON = `${MARK}-daemon`;
/** A schedule with an instance on each agent. Its runs hang until the machines are lost. */
const REPORT = `${MARK}-report`;

/** A look takes a dozen requests, and the wait a minute. */
const LOOK_PAUSE_MS = 1000;

export interface Loss {
  readonly agents: readonly Machine[];
  /** Most agents are only cut off, so load balancers must keep a running instance throughout. */
  readonly staysListed?: boolean;
}

const lossFile = ({ directory }: World): string => join(directory, 'lost');
const isLost = ({ agents }: Loss, host: string): boolean => agents.some((agent) => agent.host === host);

function survivors({ model }: World, loss: Loss, name: string): Run[] {
  return model.running(name).filter(({ host }) => !isLost(loss, host));
}

async function deployDaemon(world: World): Promise<Release> {
  const release = newRelease(world, new Random(0));
  const job = { ...serviceJob(world, DAEMON, release, 0), count: undefined, update: undefined, everyAgent: true };
  await succeed(world, TEAM[0], applying(world, [job]));
  return release;
}

/** Starts the work that the loss of any machine hits. */
export async function startExposedJobs(world: World): Promise<void> {
  const { client, judge } = world;
  await deployDaemon(world);
  await succeed(world, TEAM[0], ['wait', DAEMON]);

  const report = {
    name: REPORT,
    role: ROLE,
    schedule: '* * * * *',
    count: AGENT_COUNT,
    maxPerAgent: 1,
    timeout: '20secs',
    command: `test -e ${lossFile(world)} || sleep 600`,
    resources: { cpus: 0.1, mem: 32 },
  };
  await succeed(world, TEAM[0], applying(world, [report]));

  await judge.eventually('progress', async () => {
    const { state, running } = await client.job(REPORT);
    if (state === 'SCHEDULED') await client.request(TEAM[0], `/jobs/${REPORT}/restart`, { method: 'POST' });
    return running === AGENT_COUNT ? null : `${REPORT} runs on ${running} agents`;
  });
}

/** NaN if the leader has no such series. */
async function metric({ client }: World, name: string, label: string): Promise<number> {
  const { body } = await client.request(OPERATOR, '/metrics');
  const line = body.split('\n').find((one) => one.startsWith(`${name}{`) && one.includes(`"${label}"`));
  return Number(line?.split(' ').at(-1));
}

async function healthProblem(world: World, loss: Loss): Promise<Problem> {
  for (const name of [DAEMON, WEB, DB]) {
    const healthy = await metric(world, 'mete_service_instances_healthy', name);
    const { length } = survivors(world, loss, name);
    if (healthy !== length) return `the metric counts ${healthy} healthy instances of ${name}, not ${length}`;
  }
  return null;
}

async function listingProblem(world: World, loss: Loss): Promise<Problem> {
  for (const name of [DAEMON, WEB, DB]) {
    const { instances } = await world.client.read(TEAM[0], `/services/${name}`);
    const listed = instances
      .map(({ hostname }) => hostname)
      .sort()
      .join();
    const living = survivors(world, loss, name)
      .map(({ host }) => host)
      .sort()
      .join();
    if (living !== '' && listed !== living) return `${name} is listed on [${listed}], but answers on [${living}]`;
  }
  return null;
}

function replacementProblem(world: World, loss: Loss): Problem {
  const { length } = survivors(world, loss, WEB);
  const { count } = world.model.services.get(WEB)!;
  return length === count ? null : `${length} of ${count} instances of ${WEB} run on the remaining agents`;
}

async function updateProblem(world: World, loss: Loss, { id }: Release): Promise<Problem> {
  const { state } = await world.client.job(DAEMON);
  const { length } = survivors(world, loss, DAEMON).filter(({ facts }) => Number(facts[0]) === id);
  const isComplete = state === 'RUNNING' && length === AGENT_COUNT - loss.agents.length;
  return isComplete ? null : `${DAEMON} is ${state}, with the new release on ${length} agents`;
}

async function scheduleProblem({ client }: World): Promise<Problem> {
  const states = (await client.job(REPORT)).runs.map(({ state }) => state);
  return states.includes('SUCCEEDED') ? null : `the runs of ${REPORT} are ${states.join(', ')}`;
}

async function alertProblem(world: World, loss: Loss, isPostgresLost: boolean): Promise<Problem> {
  const { volumes, services } = world.model;
  const lost = [...volumes].filter(([index, { host }]) => index < services.get(DB)!.count && isLost(loss, host));
  const expected = lost.length + Number(isPostgresLost);

  const awaiting = (await metric(world, 'mete_instances_awaiting_agent', ROLE)) || 0;
  return awaiting === expected ? null : `${expected} instances wait for their volumes; the metric has ${awaiting}`;
}

/** The team deploys during the outage. All conditions must then hold at once, and a failure names each that does not. */
export async function checkOutage(world: World, loss: Loss, isPostgresLost: boolean): Promise<void> {
  const { judge } = world;
  writeFileSync(lossFile(world), '');
  const release = await deployDaemon(world);

  await judge.eventually('outages', async () => {
    await sleep(LOOK_PAUSE_MS);
    if (loss.staysListed)
      judge.check('listing', (await listedRuns(world)).length > 0, `${WEB} runs, but is not listed`);

    const problems = [
      await healthProblem(world, loss),
      await listingProblem(world, loss),
      replacementProblem(world, loss),
      await updateProblem(world, loss, release),
      await scheduleProblem(world),
      await alertProblem(world, loss, isPostgresLost),
    ];
    return problems.filter((problem) => problem !== null).join('\n') || null;
  });
  await succeed(world, TEAM[0], ['wait', DAEMON], 'outages');
}
