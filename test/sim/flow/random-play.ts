/** Makes the play of a seed. Each family of plays is one kind of cluster. */
import { createRandom, type Random } from '../../../src/base/random.js';
import { HABITS } from '../../../src/sim/workloads/model/habits.js';
import type { OfferBehavior } from '../../../src/sim/workloads/model/workload.js';
import { type Kind, MEM_PER_CPU, type Member, type Play, type Role, startsWhole, type Work } from './play.js';

type Draft = Omit<Play, 'seed'>;

const DECLINERS: Kind[] = [
  'ideal',
  'plain',
  'eager',
  'filtering',
  'slow',
  'spreading',
  'together',
  'pinned',
  'reviving',
];
const HOLDERS: Kind[] = ['pooling', 'stale', 'keeping', 'silent', 'gathering'];
const STATING: Kind[] = ['demand', 'jobs'];

/** These can use any free cpu, so DRF alone says what they get. */
const FLEXIBLE: Kind[] = ['ideal', 'plain', 'eager', 'slow', 'spreading', 'reviving', 'pooling', ...STATING];

const DEFAULTS = { taskMem: MEM_PER_CPU, firstOffers: 8, minMs: 0, roles: {} };

const HOUR_MS = 3_600_000;

function changesOf(kind: Kind, agents: number, random: Random): Partial<OfferBehavior> {
  if (kind === 'pooling' || kind === 'stale') return { poolMs: random.pick([3000, 10_000, 25_000, 120_000]) };
  if (kind === 'pinned') return { usesOneAgentIn: agents, ...random.pick([{}, HABITS.plain.behavior]) };
  if (kind === 'together')
    return { ...random.pick([{}, {}, HABITS.plain.behavior]), holdMs: random.pick([0, 200, 1200]) };
  if (kind === 'slow') return { holdMs: random.pick([30, 200, 1200]), refuseSeconds: random.pick([0, 5]) };
  if (kind === 'reviving') return { holdMs: random.pick([0, 200]), refuseSeconds: random.pick([5, 120]) };
  if (kind === 'plain' || kind === 'ideal') return random.pick([{}, {}, { tasksPerOffer: 1 }]);
  return {};
}

/** A few jobs in the first 20 s. `places`: how many tasks a large one has. */
function someWork(kind: Kind, agents: number, places: number, random: Random): Work[] {
  if (kind === 'silent') return [];

  const most = kind === 'pinned' ? 2 : Math.min(1000, startsWhole(kind) ? agents : places);
  const work = Array.from({ length: random.pick([0, 1, 1, 2, 3]) }, () => ({
    atMs: random.whole(100, 20_000),
    count: random.chance(0.35) ? 1 : random.whole(1, most),
    lengthMs: random.pick([500, 2000, 6000, 16_000]) + random.whole(0, 999),
  }));
  return work.sort((a, b) => a.atMs - b.atMs);
}

/** Enough to fill the cluster alone until the end. Tasks end at different times. */
function endlessWork(places: number, random: Random): Work[] {
  const atMs = random.whole(100, 5000);
  return Array.from({ length: 30 }, () => ({ atMs, count: Math.ceil(places / 3), lengthMs: random.whole(4000, 9000) }));
}

function roleOf(cpus: number, roles: number, random: Random): Role {
  const weight = random.pick([1, 1, 1, 2, 10]);
  if (random.chance(0.08)) return { weight, guarantee: random.whole(1, Math.ceil(cpus / (roles + 1))) };
  return random.chance(0.06) ? { weight, limit: random.whole(2, cpus) } : { weight };
}

function rolesOf(members: readonly Member[], cpus: number, random: Random): Play['roles'] {
  return Object.fromEntries(members.map(({ role }) => [role, roleOf(cpus, members.length, random)]));
}

function drawKinds(choices: readonly Kind[], count: number, random: Random): Kind[] {
  const drawn = Array.from({ length: count }, () => random.pick(choices));
  // A master has one job controller.
  return drawn.map((kind, i) => (kind === 'jobs' && drawn.indexOf(kind) < i ? 'demand' : kind));
}

export function memberOf(kind: Kind, i: number): Member {
  return { name: `${kind}${i}`, kind, role: `r${i}`, cpus: 1, work: [] };
}

export function delayed(member: Member, delayMs: number): Member {
  return { ...member, work: member.work.map((job) => ({ ...job, atMs: job.atMs + delayMs })) };
}

/** Small plays cross the limits of large ones with lower settings. */
function lowSettings(agents: number, random: Random): Pick<Play, 'firstOffers' | 'offerBudget'> {
  return {
    firstOffers: random.pick([1, 2, 4, 8]),
    offerBudget: random.pick([Math.ceil(agents / 10), Math.ceil(agents / 3), undefined, undefined, undefined]),
  };
}

/** Up to eight members of any kind, with a few jobs each. */
function mixed(random: Random, agents = random.chance(0.6) ? random.whole(3, 9) : random.whole(10, 24)): Draft {
  const agentCpus = random.pick([1, 2, 4]);
  const allCpus = agents * agentCpus;
  const isCrowded = agents < 60 && random.chance(0.4);
  const choices = [...DECLINERS, ...STATING, ...random.pick([[], HOLDERS, [...HOLDERS, ...HOLDERS, ...STATING]])];
  const count = random.pick([1, 2, 2, 3, 3, 4, 5, 8]);

  const members = drawKinds(choices, count, random).map((kind, i): Member => {
    const cpus = agentCpus > 1 && random.chance(0.3) ? 2 : 1;
    const places = Math.ceil((isCrowded ? 1.5 * allCpus : allCpus / count / 2) / cpus);
    const work = someWork(kind, agents, places, random);
    const isLate = kind !== 'jobs' && random.chance(0.2);
    return {
      ...memberOf(kind, i),
      role: `r${random.chance(0.2) ? 0 : i}`,
      cpus,
      subscribeAtMs: isLate ? (work[0]?.atMs ?? random.whole(100, 20_000)) : undefined,
      changes: changesOf(kind, agents, random),
      work,
    };
  });

  return {
    ...DEFAULTS,
    ...(agents > 1000 ? {} : lowSettings(agents, random)),
    agents,
    agentCpus,
    taskMem: random.pick([32, MEM_PER_CPU]),
    reservedFor: random.chance(0.1) ? random.pick(members).role : undefined,
    // The checks of pacing need a quiet time after the work.
    minMs: random.chance(0.2) ? 120_000 : 20_000,
    roles: rolesOf(members, allCpus, random),
    members,
  };
}

/** The work comes again after an idle time, in which the master's intervals have grown. */
function afterIdleTime(random: Random, idleMs: number): Draft {
  const play = mixed(random, random.whole(3, 6));
  const members = play.members.map((member) => {
    const before = random.pick([[], member.work]);
    return { ...member, work: [...before, ...delayed(member, idleMs).work] };
  });
  return { ...play, members };
}

/** One more member can use only the agents with GPUs, or only one host. */
function scarce(random: Random): Draft {
  const play = mixed(random, random.whole(10, 40));
  const kind = random.pick<Kind>(['pooling', 'pooling', 'keeping', 'plain', 'ideal', 'filtering']);
  const gpuAgents = random.pick([0, 0, 1, 2, 4]);
  const member = {
    ...memberOf(kind, play.members.length),
    ...(gpuAgents > 0 ? { gpus: 1 } : { changes: { usesOneAgentIn: play.agents } }),
    work: [{ atMs: random.whole(100, 25_000), count: random.whole(1, 2 + 5 * gpuAgents), lengthMs: 1000 }],
  };
  return { ...play, minMs: 0, gpuAgents, members: [...play.members, member] };
}

/** One or two more members take 2 to 60 s for each answer, or pause once. The slow ones may ignore rescinds. */
function sluggish(random: Random): Draft {
  const play = mixed(random);
  const places = Math.ceil((play.agents * play.agentCpus) / random.pick([1, 2, 4]));
  const late = Array.from({ length: random.whole(1, 2) }, (_, i): Member => {
    const kind = random.pick<Kind>(['plain', 'ideal', 'filtering']);
    const member = { ...memberOf(kind, play.members.length + i), work: someWork(kind, play.agents, places, random) };
    if (random.chance(0.3)) {
      const fromMs = random.whole(0, 20_000);
      return { ...member, pause: { fromMs, untilMs: fromMs + random.pick([5000, 20_000, 60_000]) } };
    }

    const holdMs = random.pick([2000, 5000, 9000, 12_000, 15_000, 30_000, 60_000]);
    return { ...member, changes: { holdMs, ignoresRescinds: random.chance(0.5) } };
  });
  return { ...play, members: [...play.members, ...late] };
}

/** Each member could fill the cluster with short tasks. */
function saturated(random: Random): Draft {
  const agentCpus = random.pick([1, 1, 2, 4]);
  const agents = random.whole(10, 48 / agentCpus);
  const kinds = drawKinds(FLEXIBLE, random.whole(2, 3), random);
  const members = kinds.map((kind, i) => ({
    ...memberOf(kind, i),
    changes: changesOf(kind, agents, random),
    work: endlessWork(agents * agentCpus, random),
  }));

  return {
    ...lowSettings(agents, random),
    agents,
    agentCpus,
    // Memory that a framework pools is its dominant share, but shares are checked in cpus.
    taskMem: kinds.includes('pooling') ? MEM_PER_CPU : random.pick([32, MEM_PER_CPU]),
    minMs: 50_000,
    isSaturated: true,
    roles: rolesOf(members, agents * agentCpus, random),
    members,
  };
}

/** Members that answer at different speeds want an idle cluster, for tasks that outlast the play. */
function rush(random: Random): Draft {
  const agents = random.whole(40, 160);
  const members = Array.from({ length: random.whole(2, 3) }, (_, i) => ({
    ...memberOf('slow', i),
    changes: { holdMs: random.pick(i === 0 ? [200, 700] : [0, 0, 30]) },
    work: [{ atMs: 5200 + 50 * i, count: agents, lengthMs: HOUR_MS }],
  }));
  const roles = Object.fromEntries(members.map(({ role }) => [role, { weight: random.whole(1, 3) }]));
  return { ...DEFAULTS, agents, agentCpus: 1, minMs: 30_000, isSaturated: true, roles, members };
}

export interface Stream {
  readonly fromMs: number;
  readonly spanMs: number;
  /** The cpus in use if no task waits. */
  readonly cpus: number;
  readonly jobTasks: number;
}

/** Members whose jobs arrive at random times. */
export function withStream(kinds: readonly Kind[], stream: Stream, random: Random): Member[] {
  const { fromMs, spanMs, cpus, jobTasks } = stream;
  const meanLengthMs = 10_000;
  const members = kinds.map((kind, i) => ({ ...memberOf(kind, i), work: [] }));
  const workers = members.filter(({ kind }) => kind !== 'silent');

  for (let left = (cpus * spanMs) / meanLengthMs; left > 0; left -= jobTasks) {
    const lengthMs = random.whole(0.5 * meanLengthMs, 1.5 * meanLengthMs);
    random.pick(workers).work.push({ atMs: fromMs + random.whole(0, spanMs), count: jobTasks, lengthMs });
  }
  for (const { work } of workers) work.sort((a, b) => a.atMs - b.atMs);
  return members;
}

/** Most cpus are in use, and some members may hold offers. */
function busy(random: Random): Draft {
  const agents = random.whole(20, 60);
  const kinds = [
    ...drawKinds(['plain', 'plain', 'filtering', 'spreading', 'slow', 'reviving'], random.whole(4, 24), random),
    ...drawKinds(['pooling', 'pooling', 'silent', 'gathering'], random.whole(0, 2), random),
  ];
  const cpus = 2 * agents * random.pick([0.5, 0.7, 0.8]);
  const stream = { fromMs: random.pick([5000, 100, 90_000]), spanMs: 40_000, cpus, jobTasks: random.whole(1, 3) };
  return { ...DEFAULTS, agents, agentCpus: 2, members: withStream(kinds, stream, random) };
}

/** Up to hundreds of frameworks with little work. */
function crowd(random: Random, agents: number, count: number): Draft {
  const choices = random.pick<Kind[]>([['plain'], ['plain'], ['plain', 'filtering', 'ideal']]);
  const stream = { fromMs: 12_000, spanMs: 20_000, cpus: Math.min(2 * agents, 100), jobTasks: 1 };
  const members = withStream(drawKinds(choices, count, random), stream, random);
  const inOneRole = members.map((member) => ({ ...member, role: 'r0' }));
  return { ...DEFAULTS, agents, agentCpus: 8, members: random.pick([members, inOneRole]) };
}

/** A seed belongs to the first family whose period divides it. Costly families are rare. */
const FAMILIES: readonly [name: string, period: number, draft: (random: Random) => Draft][] = [
  ['huge', 2500, (random) => mixed(random, 10_000)],
  ['large', 500, (random) => mixed(random, random.whole(1100, 2500))],
  ['large-crowd', 487, (random) => crowd(random, random.whole(1100, 1300), random.whole(200, 500))],
  ['idle-hours', 199, (random) => afterIdleTime(random, random.whole(HOUR_MS, 2 * HOUR_MS))],
  ['crowd', 149, (random) => crowd(random, random.whole(15, 40), random.whole(60, 200))],
  ['medium', 50, (random) => mixed(random, random.whole(60, 300))],
  ['busy', 41, busy],
  ['rush', 37, rush],
  ['idle-minutes', 23, (random) => afterIdleTime(random, random.whole(70_000, 300_000))],
  ['saturated', 17, saturated],
  ['scarce', 11, scarce],
  ['sluggish', 7, sluggish],
  ['mixed', 1, mixed],
];

export function randomPlay(seed: number): Play & { family: string } {
  const [family, , draft] = FAMILIES.find(([, period]) => seed % period === 0);
  return { family, seed, ...draft(createRandom(seed)) };
}
