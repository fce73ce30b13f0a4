/** Checks what a settled cluster shows, and to whom. */
import { GUEST, OPERATOR, OUTSIDER, TEAM } from './access.js';
import type { Machine } from './cluster.js';
import { DB, MARK, WEB, type Run } from './model.js';
import type { Problem } from './promises.js';
import type { Random } from './random.js';
import { poweredAgents } from './servers.js';
import type { World } from './world.js';

const MASTER_LISTS = [
  '/jobs',
  '/services',
  '/state',
  '/slaves',
  '/overview',
  '/tasks/active',
  '/tasks/completed',
  '/history/jobs',
  '/history/tasks',
  '/history/usage?by=job',
];
const AGENT_LISTS = ['/state', '/containers'];

/** Each accepted job has a record, also after it was deleted. */
async function lookupProblem({ client, model }: World, member: string): Promise<Problem> {
  const { jobs } = await client.read(member, '/history/jobs');
  const names = new Set(jobs.map(({ name }) => name));

  const missing = [...model.batches.values()].find(({ name, isForgotten }) => !isForgotten && !names.has(name));
  return missing === undefined ? null : `${member} finds no record of ${missing.name}`;
}

/** The running instances of the web service that a load balancer gets from the leader. */
export async function listedRuns({ client, model }: World): Promise<Run[]> {
  const { instances } = await client.read(TEAM[0], `/services/${WEB}`);
  return model
    .running(WEB)
    .filter((run) => instances.some((one) => one.index === run.index && one.hostname === run.host));
}

async function listingProblem(world: World): Promise<Problem> {
  const { length } = world.model.running(WEB);
  if (length === 0 || !world.model.services.get(WEB)?.isListed) return null;

  const listed = await listedRuns(world);
  return listed.length === length ? null : `${listed.length} of ${length} instances of ${WEB} are listed`;
}

async function checkHidden({ client, judge }: World, user: string, path: string, to?: Machine): Promise<void> {
  const { status, body } = await client.request(user, path, { to });
  const at = status === 200 ? body.indexOf(MARK) : -1;
  judge.check('privacy', at === -1, `${user} reads in ${path}: ${body.slice(Math.max(0, at - 200), at + 100)}`);
}

/** A member can read the output of the services on an agent, and the outsider cannot. */
async function sandboxProblem(world: World, member: string, outsider: string, to: Machine): Promise<Problem> {
  const { frameworks } = await world.client.read(OPERATOR, '/state', { to });

  for (const { directory, tasks } of frameworks.flatMap(({ executors }) => executors)) {
    if (!tasks.some(({ id }) => id.startsWith(WEB) || id.startsWith(DB))) continue;

    const path = `/files/download?path=${encodeURIComponent(`${directory}/stdout`)}`;
    await checkHidden(world, outsider, path, to);

    const { status, body } = await world.client.request(member, path, { to });
    if (!body.startsWith(`output of ${MARK}`)) return `${member} gets status ${status} for ${path}: ${body}`;
  }
  return null;
}

async function checkOutsider(world: World, outsider: string, agent: Machine): Promise<void> {
  const jobs = [WEB, DB, ...world.model.batches.keys()];
  const paths = [...MASTER_LISTS, `/services/${WEB}`, ...jobs.map((name) => `/jobs/${name}`)];
  for (const path of paths) await checkHidden(world, outsider, path);
  for (const path of AGENT_LISTS) await checkHidden(world, outsider, path, agent);

  const { status } = await world.client.request(outsider, `/jobs/${WEB}/stop`, { method: 'POST' });
  world.judge.check('privacy', status === 403 || status === 404, `${outsider} stops ${WEB}: status ${status}`);
}

async function checkCounters({ client, cluster, counters, judge }: World): Promise<void> {
  const { status, body } = await client.request(OPERATOR, '/metrics');
  judge.check('counters', status === 200, `/metrics has status ${status}`);

  const samples = [...body.matchAll(/^(mete_\w+_total\S*) (\S+)$/gm)];
  const values = new Map(samples.map(([, series, value]) => [series!, Number(value)]));
  for (const [series, before] of counters.get(cluster.leader!.process!) ?? []) {
    const now = values.get(series) ?? before;
    judge.check('counters', now >= before, `${series} has fallen from ${before} to ${now}`);
  }
  counters.set(cluster.leader!.process!, values);
}

export async function audit(world: World, random: Random): Promise<void> {
  const member = random.pick(TEAM);
  const outsider = random.pick(world.access.isGuestInTeam ? [OUTSIDER] : [OUTSIDER, GUEST]);
  const agent = random.pick(poweredAgents(world));

  await world.judge.eventually('lookup', () => lookupProblem(world, member));
  await world.judge.eventually('lookup', () => sandboxProblem(world, member, outsider, agent));
  await world.judge.eventually('listing', () => listingProblem(world));
  await checkOutsider(world, outsider, agent);
  await checkCounters(world);
}
