/**
 * Finds the agents on which a request can start now. If a request did not fit earlier, the search covers only the
 * agents that have changed since.
 */
import { familyOrder } from '../cluster/families.js';
import { groupOf, candidateGroups, spreadScore, tasksNow, usableAt } from '../cluster/filters.js';
import { needOn } from '../cluster/needs.js';
import { pack, packFirst } from '../cluster/packing.js';
import { sectionsFor, sumOfSections } from '../cluster/sections.js';
import { isShortOf, quotaLeftNow, smallestFirst } from '../cluster/quotas.js';
import type { SchedulerCache, TaskClass, Placement, Host } from '../model.js';
import { Candidates } from './candidates.js';

const NOWHERE: readonly Placement[] = [];

/**
 * Selects the cheaper way to put the agents with newly freed resources in order. If they are less than this fraction of
 * all agents, they are sorted. Otherwise they are picked from the list of all agents, which is already sorted.
 */
const FEW_HOSTS = 0.1;

/**
 * Searches for agents during one scan of the queue. No resources become free during a scan, so if a task does not fit
 * on an agent, that agent is not retried for the same task class.
 */
export class AgentSearch {
  /** How many tasks this scan has started, counting a gang as one. The caller increments this counter. */
  starts = 0;
  /** The task classes that may have been held back by quota in this scan. */
  readonly limited = new Set<TaskClass>();
  private readonly closed = new Set<Host>();
  private readonly opened: Candidates;
  private readonly withFree = new Map<number, Candidates>();

  constructor(
    private readonly cache: SchedulerCache,
    private readonly nowMs: number,
    opened: ReadonlySet<Host>,
  ) {
    const isFew = opened.size < FEW_HOSTS * cache.hosts.length;
    const hosts = isFew ? [...opened].sort((a, b) => a.rank - b.rank) : cache.hosts;
    this.opened = Candidates.among(cache.names.length, hosts, (host) => opened.has(host));
  }

  /**
   * Prevents tasks from starting on these agents until the next scan. Used when a claim releases its agents in the
   * middle of a scan. The scan is already past the front of the queue, so it would give the agents to requests further
   * back.
   */
  close(hosts: readonly Host[]): void {
    for (const host of hosts) {
      this.closed.add(host);
      if (this.cache.hostOf.get(host.agent.index) === host) this.cache.opened.add(host);
    }
  }

  private tasksOn(taskClass: TaskClass, host: Host, quotaLeft: readonly number[] | null): number {
    const tasks = tasksNow(this.cache, taskClass, host, this.nowMs, quotaLeft);
    return tasks > 0 && this.closed.has(host) ? 0 : tasks;
  }

  /**
   * The agents that have a free amount of the task class's bottleneck resource. The bottleneck is the resource that
   * would run out first if the cluster were filled with these tasks.
   */
  hostsFor(taskClass: TaskClass): readonly Host[] {
    return this.allFor(taskClass).hosts;
  }

  private allFor({ kinds, least }: TaskClass): Candidates {
    const { hosts, names, free } = this.cache;
    const tasksOf = (i: number): number => (least[i] === 0 ? Infinity : free[kinds![i]!]! / least[i]!);
    let scarcest = 0;
    for (let i = 1; i < least.length; i++) if (tasksOf(i) < tasksOf(scarcest)) scarcest = i;

    const kind = kinds![scarcest]!;
    if (!this.withFree.has(kind)) {
      const hasSome = (host: Host): boolean => sumOfSections(host.free, kind, names.length) > 0;
      this.withFree.set(kind, Candidates.among(names.length, hosts, hasSome));
    }
    return this.withFree.get(kind)!;
  }

  /** Finds agents for the next task or gang of the task class. Returns an empty list if the tasks do not fit. */
  find(taskClass: TaskClass): readonly Placement[] {
    const { cache, nowMs } = this;
    if (taskClass.kinds === null || !(taskClass.needsFullSearch || this.opened.mayFit(taskClass))) return NOWHERE;

    const quotaLeft = quotaLeftNow(cache, taskClass.entries[0]!, taskClass, nowMs);
    // Remember which requests are held back by quota. The next scan must retry them even on unchanged agents, because
    // quota freed on one agent can be used on any other.
    const isShort = isShortOf(cache, quotaLeft, taskClass);
    if (isShort || (quotaLeft !== null && taskClass.layout !== null)) this.limited.add(taskClass);
    if (isShort && cache.reservedHosts === 0) return NOWHERE;

    const first = this.firstFit(taskClass, quotaLeft);
    if (first === null) return NOWHERE;
    if (taskClass.gangSize === 1)
      return [{ host: taskClass.isService ? this.bestSpread(taskClass, first, quotaLeft) : first, tasks: 1 }];

    const placements =
      taskClass.layout === null ? this.placeGang(taskClass, quotaLeft) : this.packGang(taskClass, quotaLeft);

    // Nothing becomes free in this scan, so a gang that does not fit is not tried again.
    if (placements.length === 0) taskClass.search!.at = taskClass.search!.hosts.length;
    return placements;
  }

  private firstFit(taskClass: TaskClass, quotaLeft: readonly number[] | null): Host | null {
    const { cache } = this;
    const candidates = taskClass.needsFullSearch ? this.allFor(taskClass) : this.opened;
    if (!candidates.mayFit(taskClass)) return null;

    const isNew = taskClass.search?.scan !== cache.scan;
    if (isNew) {
      const needsOneHost = taskClass.gangSize === 1 && !taskClass.isService && cache.reservedHosts === 0;
      const own = needsOneHost
        ? candidates.inFamilyOrder(familyOrder(cache, taskClass)).withEnoughFor(taskClass)
        : null;
      const hosts = own?.known ?? this.inOrder(taskClass, candidates);
      taskClass.search = { scan: cache.scan, hosts, at: 0, extend: () => own?.extend() ?? false };
    }

    const search = taskClass.search!;
    const hasNext = (): boolean => search.at < search.hosts.length || search.extend();
    const from = search.at;
    for (; hasNext(); search.at++) {
      const host = search.hosts[search.at]!;
      if (this.tasksOn(taskClass, host, quotaLeft) > 0) return host;
    }

    if (isNew || search.at > from) candidates.tighten(this.starts);
    return null;
  }

  /**
   * All candidates, in the order in which the tasks try them. Agents with reservations for the class's role come first,
   * since other roles cannot use those resources.
   */
  private inOrder(taskClass: TaskClass, candidates: Candidates): readonly Host[] {
    const { hosts } = candidates.inFamilyOrder(familyOrder(this.cache, taskClass));
    if (this.cache.reservedHosts === 0) return hosts;

    const isReserved = (host: Host): boolean => sectionsFor(this.cache, taskClass, host).length > 1;
    return [...hosts.filter(isReserved), ...hosts.filter((host) => !isReserved(host))];
  }

  /**
   * Chooses the agent with the fewest instances of the service. In a tie, it prefers an agent on which resources are
   * kept for the service's restart.
   */
  private bestSpread(taskClass: TaskClass, first: Host, quotaLeft: readonly number[] | null): Host {
    const fits = (host: Host): boolean => this.tasksOn(taskClass, host, quotaLeft) > 0;

    const places = taskClass.entries[0]!.places.flatMap(({ kind, parts }) => (kind === 'place' ? parts : []));
    let best = places.find(({ host }) => fits(host))?.host ?? first;
    let least = spreadScore(taskClass, best);

    const { hosts, at } = taskClass.search!;
    for (let i = at; i < hosts.length && least > 0; i++) {
      const score = spreadScore(taskClass, hosts[i]!);
      if (score >= least || !fits(hosts[i]!)) continue;

      best = hosts[i]!;
      least = score;
    }
    return best;
  }

  /**
   * Places a gang's tasks on the first agents on which they fit. If the gang must stay within one group of agents, such
   * as a rack (`near`), it gets the first group with capacity for all its tasks.
   */
  private placeGang(taskClass: TaskClass, quotaLeft: readonly number[] | null): readonly Placement[] {
    const { cache, nowMs } = this;
    const groups = new Map<string, { left: number; placements: Placement[]; quotaLeft: number[] | null }>();

    for (const host of this.inOrder(taskClass, this.allFor(taskClass))) {
      if (this.tasksOn(taskClass, host, quotaLeft) === 0) continue;

      const name = groupOf(taskClass, host);
      const group = groups.get(name) ?? {
        left: taskClass.gangSize,
        placements: [],
        quotaLeft: quotaLeft?.slice() ?? null,
      };
      groups.set(name, group);

      const tasks = Math.min(group.left, this.tasksOn(taskClass, host, group.quotaLeft));
      if (tasks === 0) continue;

      group.placements.push({ host, tasks });
      group.left -= tasks;
      if (group.left === 0) return group.placements;

      const taken = group.quotaLeft === null ? [] : amountsFor(cache, taskClass, { host, tasks }, nowMs);
      group.quotaLeft = group.quotaLeft?.map((left, i) => left - taken[taskClass.kinds![i]!]!) ?? null;
    }
    return NOWHERE;
  }

  /**
   * Places a gang with per-agent requirements (`layout`) on as few agents as possible. If that exceeds the role's
   * quota, tries the smallest agents instead. This helps a gang that takes whole agents: it is charged 64 cpus for a
   * 64-cpu agent, but only 8 for an 8-cpu agent.
   */
  private packGang(taskClass: TaskClass, quotaLeft: readonly number[] | null): readonly Placement[] {
    const { cache, nowMs } = this;
    const tasksOn = (host: Host): number => this.tasksOn(taskClass, host, quotaLeft);
    const fitsQuota = (placements: readonly Placement[]): boolean => {
      const taken = placements.map((placement) => amountsFor(cache, taskClass, placement, nowMs));
      return taskClass.kinds!.every((kind, at) => taken.reduce((sum, one) => sum + one[kind]!, 0) <= quotaLeft![at]!);
    };

    for (const candidates of candidateGroups(taskClass, this.inOrder(taskClass, this.allFor(taskClass)), tasksOn)) {
      const packed = pack(taskClass, candidates);
      if (packed === null) continue;
      if (quotaLeft === null || fitsQuota(packed)) return packed;

      const smallest = packFirst(taskClass, smallestFirst(cache, taskClass, candidates));
      if (smallest !== null && fitsQuota(smallest)) return smallest;
    }
    return NOWHERE;
  }
}

/**
 * Decides how much the tasks take from the agent's reservations, and how much from its unreserved resources.
 * Reservations are used first. The result is indexed like `Host.free`. REQUIRES: the tasks fit.
 */
export function amountsFor(
  cache: SchedulerCache,
  taskClass: TaskClass,
  { host, tasks }: Placement,
  nowMs: number,
): number[] {
  const taken = host.free.map(() => 0);
  const sections = sectionsFor(cache, taskClass, host);

  taskClass.kinds!.forEach((kind, i) => {
    let missing = needOn(cache, taskClass, host, i, tasks);
    for (const section of sections) {
      taken[section + kind] = Math.min(missing, usableAt(host, section + kind, taskClass, nowMs));
      missing -= taken[section + kind]!;
    }
  });
  return taken;
}
