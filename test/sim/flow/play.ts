/** A random play of the flow of offers: a cluster, settings, and members with their habits and work. It is plain data. */
import { createRandom, type Random } from '../../../src/base/random.js';
import { HABITS } from '../../../src/sim/workloads/model/habits.js';
import { DEFAULT_BEHAVIOR, type OfferBehavior } from '../../../src/sim/workloads/model/workload.js';

/** `ideal` suppresses offers and sets no filter, `demand` states its demand, and `jobs` is the job controller. */
export type Kind = keyof typeof HABITS | 'ideal' | 'demand' | 'jobs';

export interface Work {
  readonly atMs: number;
  readonly count: number;
  readonly lengthMs: number;
}

export interface Member {
  readonly name: string;
  readonly kind: Kind;
  readonly role: string;
  /** Of each task. */
  readonly cpus: number;
  /** Differences from the behavior of its kind. */
  readonly changes?: Partial<OfferBehavior>;
  readonly work: readonly Work[];
}

/** Quotas are in cpus. */
export interface Role {
  readonly weight?: number;
  readonly guarantee?: number;
  readonly limit?: number;
}

export interface Play {
  readonly seed: number;
  readonly agents: number;
  readonly agentCpus: number;
  /** Memory for each cpu of a task. Below `MEM_PER_CPU`, a full agent has memory left, which is offered. */
  readonly taskMem: number;
  /** One more agent is wholly reserved for this role. */
  readonly reservedFor?: string;
  readonly firstOffers: number;
  readonly offerBudget: number;
  readonly endMs: number;
  /** Every member has more work than it can do. */
  readonly isSaturated?: boolean;
  readonly roles: Readonly<Record<string, Role>>;
  readonly members: readonly Member[];
}

export const MEM_PER_CPU = 1024;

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

export function behaviorOf({ kind, changes }: Member): OfferBehavior {
  if (kind in HABITS) return { ...HABITS[kind].behavior, ...changes };
  return { ...DEFAULT_BEHAVIOR, refuseSeconds: 0, statesDemand: kind !== 'ideal', ...changes };
}

/** Large plays are slow, so they are rare. Small ones cross the same limits with lower settings. */
function agentsOf(seed: number, random: Random): number {
  if (seed % 2500 === 0) return 10_000;
  if (seed % 500 === 0) return random.whole(1100, 2500);
  if (seed % 50 === 0) return random.whole(60, 300);
  return random.chance(0.6) ? random.whole(3, 9) : random.whole(10, 24);
}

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

  const isWhole = kind === 'together' || kind === 'gathering';
  const most = kind === 'pinned' ? 2 : Math.min(1000, isWhole ? agents : places);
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
  return Array.from({ length: 40 }, () => ({ atMs, count: Math.ceil(places / 3), lengthMs: random.whole(4000, 9000) }));
}

function roleOf(cpus: number, roles: number, random: Random): Role {
  const weight = random.pick([1, 1, 1, 2, 10]);
  if (random.chance(0.08)) return { weight, guarantee: random.whole(1, Math.ceil(cpus / (roles + 1))) };
  return random.chance(0.06) ? { weight, limit: random.whole(2, cpus) } : { weight };
}

export function randomPlay(seed: number): Play {
  const random = createRandom(seed);
  const agents = agentsOf(seed, random);
  const agentCpus = random.pick([1, 2, 4]);
  const allCpus = agents * agentCpus;
  const isSaturated = agents >= 10 && allCpus <= 48 && random.chance(0.2);
  const isCrowded = agents < 60 && random.chance(0.4);

  const choices = isSaturated ? FLEXIBLE : [...DECLINERS, ...STATING, ...random.pick([[], [...HOLDERS, ...STATING]])];
  const count = isSaturated ? random.whole(2, 3) : random.pick([1, 2, 2, 3, 3, 4, 5, 8]);
  const drawn = Array.from({ length: count }, () => random.pick(choices));
  // A master has one job controller.
  const kinds = drawn.map((kind, i) => (kind === 'jobs' && drawn.indexOf(kind) < i ? 'demand' : kind));

  const members = kinds.map((kind, i): Member => {
    const cpus = !isSaturated && agentCpus > 1 && random.chance(0.3) ? 2 : 1;
    const places = Math.ceil((isCrowded ? 1.5 * allCpus : allCpus / count / 2) / cpus);
    return {
      name: `${kind}${i}`,
      kind,
      role: `r${!isSaturated && random.chance(0.2) ? 0 : i}`,
      cpus,
      changes: changesOf(kind, agents, random),
      work: isSaturated ? endlessWork(allCpus, random) : someWork(kind, agents, places, random),
    };
  });

  return {
    seed,
    agents,
    agentCpus,
    // Memory that a framework pools is its dominant share, but law 5 is checked in cpus.
    taskMem: isSaturated && kinds.includes('pooling') ? MEM_PER_CPU : random.pick([32, MEM_PER_CPU]),
    ...(!isSaturated && random.chance(0.1) ? { reservedFor: random.pick(members).role } : {}),
    firstOffers: agents > 1000 ? 8 : random.pick([1, 2, 4, 8]),
    offerBudget: agents > 1000 ? 1000 : random.pick([Math.ceil(agents / 10), Math.ceil(agents / 3), 1000]),
    endMs: isSaturated ? 60_000 : 120_000,
    isSaturated,
    roles: Object.fromEntries(members.map(({ role }) => [role, roleOf(allCpus, count, random)])),
    members,
  };
}
