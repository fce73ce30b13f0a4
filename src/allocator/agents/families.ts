/**
 * Sorts agents into families by their ratio of memory to cpus, so that a task can go to the agents that suit it
 * (docs/internals/allocator/families.md). Stated demand and the scheduler of jobs both use these rules.
 */

/** The cpus and the memory of an agent or a task, in thousandths. */
export interface Size {
  readonly cpus: number;
  readonly mem: number;
}

export interface AgentSize extends Size {
  readonly hasGpus: boolean;
}

/** A number of agents with the same size. */
export interface EqualAgents {
  readonly size: AgentSize;
  readonly count: number;
}

/**
 * The fraction of the cluster from which families count. For stated demand, running and waiting work must need this
 * much of the cpus or of the memory. For jobs, this much of both must be allocated.
 */
export const FAMILY_LOAD = 0.5;

/**
 * The ratios within a family differ by at most the factor `WIDEST_FAMILY`. The lowest ratios of two families differ by
 * at least the factor `NARROWEST_FAMILY`.
 */
const WIDEST_FAMILY = 1.25;
const NARROWEST_FAMILY = 1.1;

/** An agent is large if its cpus or memory exceed this multiple of the largest amount among non-rare agents. */
const LARGE = 1.5;
/**
 * A group of agents is rare if it is less than one in this many agents, or a single agent. Larger groups are ordinary
 * families: if 8 agents of 100 were used last, the tasks that suit them would strand a quarter of the cpus elsewhere.
 */
const RARE = 20;
/** In a small cluster, up to `HANDFUL` agents are rare too, if they are fewer than one in `RARE_HANDFUL`. */
const HANDFUL = 4;
const RARE_HANDFUL = 5;

/** Bounds that give a ratio to sizes without cpus or without memory. */
const LOWEST_RATIO = 2 ** -60;
const HIGHEST_RATIO = 2 ** 60;

export function ratioOf({ cpus, mem }: Size): number {
  if (mem === 0) return LOWEST_RATIO;
  return cpus === 0 ? HIGHEST_RATIO : mem / cpus;
}

/** A task tries all families of a tier before those of the next one. */
export const Tier = { USUAL: 0, RARE_AND_LARGE: 1, WITH_GPUS: 2 } as const;

/** The agents of one family that are in the same tier. */
export interface TieredFamily {
  readonly tier: number;
  /** Memory per cpu. */
  readonly ratio: number;
}

function distance(a: number, b: number): number {
  return a > b ? a / b : b / a;
}

/**
 * Negative if a task with this ratio tries `a` before `b`: by tier, then the nearer one. In a tie, callers take the
 * family with the lower number. native/core/family_table.cc has the same order.
 */
export function compareFamilies(a: TieredFamily, b: TieredFamily, ratio: number): number {
  return a.tier - b.tier || distance(a.ratio, ratio) - distance(b.ratio, ratio);
}

/** The numbers of the families, in the order in which a task with this ratio tries them. */
export function orderOfFamilies(families: readonly TieredFamily[], ratio: number): number[] {
  return families.map((_, at) => at).sort((a, b) => compareFamilies(families[a]!, families[b]!, ratio));
}

export class Families {
  /**
   * The ratio of each family, in ascending order. It is the geometric mean of the family's lowest and highest ratio.
   */
  readonly ratios: number[] = [];
  private readonly highestRatios: number[] = [];
  /** An agent with more cpus or more memory than this counts as rare and large. */
  private readonly usual: Size;

  /** Equal sizes may be listed several times. */
  constructor(agents: readonly EqualAgents[]) {
    const ratios = new Float64Array(agents.map(({ size }) => ratioOf(size))).sort();
    for (let first = 0; first < ratios.length;) {
      const last = this.lastOfFamily(ratios, first);
      this.ratios.push(Math.sqrt(ratios[first]! * ratios[last]!));
      this.highestRatios.push(ratios[last]!);
      first = last + 1;
    }

    const withoutGpus = agents.filter(({ size }) => !size.hasGpus);
    this.usual = { cpus: LARGE * commonAmount(withoutGpus, 'cpus'), mem: LARGE * commonAmount(withoutGpus, 'mem') };
  }

  /** REQUIRES: the size is one of those given to the constructor. */
  familyOf(agent: Size): number {
    const ratio = ratioOf(agent);
    return this.highestRatios.findIndex((highest) => ratio <= highest);
  }

  /** Rare large agents, and then those with GPUs, are used last, since some tasks fit nowhere else. */
  tierOf({ cpus, mem, hasGpus }: AgentSize): number {
    if (hasGpus) return Tier.WITH_GPUS;
    return cpus > this.usual.cpus || mem > this.usual.mem ? Tier.RARE_AND_LARGE : Tier.USUAL;
  }

  /**
   * The position of the last ratio in the family that starts at `first`. A family ends at the widest gap that its
   * bounds allow, so machines of one model, which differ by a few MB, stay together.
   */
  private lastOfFamily(ratios: Float64Array, first: number): number {
    const lowest = ratios[first]!;
    let last = first;
    let widestGap = 0;

    for (let at = first; at < ratios.length && ratios[at]! <= lowest * WIDEST_FAMILY; at++) {
      const next = ratios[at + 1] ?? Infinity;
      const gap = next / ratios[at]!;
      if (next < lowest * NARROWEST_FAMILY || gap <= widestGap) continue;

      last = at;
      widestGap = gap;
    }
    return last;
  }
}

/** The largest amount of a resource that remains when the rare agents with the most of it are left out. */
function commonAmount(agents: readonly EqualAgents[], name: keyof Size): number {
  const count = agents.reduce((sum, equal) => sum + equal.count, 0);
  const handful = Math.min(HANDFUL, Math.ceil(count / RARE_HANDFUL) - 1);
  let rare = Math.max(1, handful, Math.ceil(count / RARE) - 1);

  for (const equal of agents.toSorted((a, b) => b.size[name] - a.size[name])) {
    rare -= equal.count;
    if (rare < 0) return equal.size[name];
  }
  return Infinity;
}
