/** Explains why a queued request has not started, for `mete why`. It reads the result of the last pass. */
import { compareRequest } from '../../demand/stated-demand.js';
import type { AllocatorState } from '../../state.js';
import { hasReservations } from '../claims/choice.js';
import { claimOf } from '../claims/claims.js';
import { isBlocked } from '../claims/lending.js';
import {
  admits,
  afterMaintenance,
  binds,
  competes,
  hasFreePorts,
  hasPorts,
  hasCapacity,
  isAboveLimit,
  capacityOn,
  suits,
} from '../cluster/filters.js';
import { freeGpusOfModel, gpusOfModel, tasksWithGpus, usesSomeGpus } from '../cluster/gpus.js';
import { needOn } from '../cluster/needs.js';
import { sectionsFor, sumOf } from '../cluster/sections.js';
import { claimsOnQuota, exceedsLimit, isShortOf, quotaLeftNow, quotaLeftOf } from '../cluster/quotas.js';
import type { SchedulerCache, Entry, TaskClass, Host } from '../model.js';
import { shareOfUser } from '../pass/shares.js';
import type { QueuedRecord } from '../requests/records.js';
import { entryOf, startsBefore } from './view.js';
import { isFeasible } from './what-if.js';
import { jobOfRequest } from '../../../base/request-id.js';

/** Identifies a request and its client. */
export interface RequestName {
  readonly frameworkId: string;
  readonly role: string;
  readonly id: string | undefined;
}

export interface QueueExplanation {
  /** The request is for more than the quota limit of its role. */
  readonly exceedsLimit: boolean;
  /** The unused part of the quota limit is too small for the request. */
  readonly lacksQuota: boolean;
  /** The other request that has claimed the quota which this request needs; null if no claim on quota is in the way. */
  readonly quotaHeldFor: RequestName | null;
  /** No suitable agent has the request's fixed ports. */
  readonly lacksPorts: boolean;
  /** No suitable agent has enough GPUs of the required model. */
  readonly lacksModel: boolean;
  /** The request is a gang, and `maxPerAgent` allows too few tasks on the suitable agents. */
  readonly lacksAgents: boolean;
  /**
   * Some agent already runs the request's maximum number of tasks per agent. Estimates cannot predict when that agent
   * can take another task.
   */
  readonly isCapped: boolean;
  /** The request would fit in an idle cluster, but running services leave too little for it. */
  readonly isBlockedByServices: boolean;
  /** Agents that have enough free resources, but are avoided because tasks have failed there. */
  readonly avoided: readonly string[];
  /** Agents that have enough free resources, but miss pings. */
  readonly silent: readonly string[];
  /**
   * Agents that have enough free resources, but that the job has excluded. A job excludes an agent if a recent offer
   * from that agent was unusable, or if the agent is needed for instances whose volumes are there.
   */
  readonly unusable: readonly string[];
  /** Agents that have enough free resources, but already run `maxPerAgent` tasks of the request. */
  readonly atMaximum: readonly string[];
  /** Agents that have enough free resources, but whose maintenance window would overlap the task's run. */
  readonly inMaintenance: readonly string[];
  /** For a request that needs whole agents: the agents that have enough free resources, but also run other tasks. */
  readonly partlyUsed: readonly string[];
  /** Agents that have enough free resources, but where one of the request's fixed ports is already in use. */
  readonly takenPorts: readonly string[];
  /** Agents with enough free GPUs, but not of the required model. */
  readonly otherGpus: readonly string[];
  /** Agents whose free resources would be enough, but are being held for other requests. */
  readonly heldForOthers: readonly { readonly agentId: string; readonly by: RequestName }[];
  /** Whether a short duration would let this request borrow resources that are being kept free for another request. */
  readonly couldBorrow: boolean;
  /**
   * The agents on which a claim cannot be met until a task without a time limit ends. If this request has claimed
   * agents, its own claim is examined. If not, the claim from which it could borrow is examined (see `couldBorrow`).
   */
  readonly blocked: readonly string[];
  /** The agents that the request has claimed. */
  readonly held: readonly string[];
  /**
   * How many jobs of the same role are ahead of this request and wait for the same agents: jobs of higher tiers,
   * earlier jobs of the same user, and jobs of users with a smaller share.
   */
  readonly before: { readonly higher: number; readonly own: number; readonly otherUsers: number };
}

export function explainQueued(state: AllocatorState, record: QueuedRecord): QueueExplanation | null {
  const entry = entryOf(state, record);
  if (entry === null) return null;

  const { clockMs } = state;
  const cache = state.scheduler.cache!;
  const taskClass = entry.taskClass!;
  const { hosts } = cache;
  const { maxPerAgent } = taskClass;

  const suitable = (host: Host): boolean => taskClass.kinds !== null && suits(taskClass, host);
  const withPorts = (host: Host): boolean => suitable(host) && hasPorts(taskClass, host);
  const withModel = (host: Host): boolean =>
    withPorts(host) &&
    (!usesSomeGpus(taskClass, host) || tasksWithGpus(cache, taskClass, gpusOfModel(taskClass, host)) > 0);
  const possible = (host: Host): boolean =>
    withModel(host) && (taskClass.layout === null || !isAboveLimit(cache, taskClass, host));
  const leastAt = (at: number): number => taskClass.least[at]!;

  // Find out why the request does not use the agents that have enough free resources. Each agent is listed only under
  // the first reason that applies.
  let rest = hosts.filter((host) => hasFree(cache, taskClass, host, leastAt) && possible(host));
  const take = (applies: (id: string, host: Host) => boolean): string[] => {
    const taken = new Set(rest.filter((host) => applies(host.agent.id, host)));
    rest = rest.filter((host) => !taken.has(host));
    return [...taken].map(({ agent }) => agent.id);
  };
  const silent = take((id) => taskClass.silent.has(id));
  const avoided = take((id) => !taskClass.isService && taskClass.avoided.has(id));
  const partlyUsed = take((_, host) => !hasFree(cache, taskClass, host, (at) => needOn(cache, taskClass, host, at, 1)));
  const otherGpus = take((_, host) => {
    return (
      usesSomeGpus(taskClass, host) && tasksWithGpus(cache, taskClass, freeGpusOfModel(cache, taskClass, host)) === 0
    );
  });
  const takenPorts = take((_, host) => !hasFreePorts(taskClass, host));
  const unusable = take((id) => taskClass.excluded.has(id));
  const atMaximum = take((id) => (taskClass.running?.get(id) ?? 0) >= maxPerAgent);
  const inMaintenance = take((_, host) => afterMaintenance(taskClass, host, clockMs) > clockMs);

  const isCapped = [...(taskClass.running?.values() ?? [])].some((tasks) => tasks >= maxPerAgent);
  const fitsWith = (most: number): boolean => compareRequest(state, record.client.role.name, record, most) === null;
  const hasQuota = cache.quotas.has(taskClass.quotaRole) && !hasReservations(cache, taskClass);
  const lacksQuota = hasQuota && isShortOf(cache, quotaLeftOf(cache, taskClass, []), taskClass);
  const isQuotaHeld =
    hasQuota && !lacksQuota && isShortOf(cache, quotaLeftNow(cache, entry, taskClass, clockMs), taskClass);
  const [quotaClaim] = isQuotaHeld ? claimsOnQuota(cache, entry, clockMs, taskClass.durationMs) : [];
  const asHead = { ...taskClass, entries: [entry] };
  const lender = rest
    .flatMap(({ parts }) => parts)
    .find(({ claim }) => claim.isLending && admits(claim, taskClass) && binds(claim, asHead, clockMs))?.claim;
  const own = claimOf(entry)?.parts ?? [];
  const claimed = own.length > 0 ? own : (lender?.parts ?? []);
  const ownClaims = [...entry.places, claimOf(entry) ?? []].flat();

  return {
    exceedsLimit: (hasQuota && exceedsLimit(cache, taskClass)) || (!hosts.some(possible) && hosts.some(withModel)),
    lacksPorts: !hosts.some(withPorts) && hosts.some(suitable),
    lacksModel: !hosts.some(withModel) && hosts.some(withPorts),
    lacksQuota,
    quotaHeldFor: quotaClaim === undefined ? null : nameOf(quotaClaim.owner),
    lacksAgents: record.gang === true && maxPerAgent < Infinity && fitsWith(Infinity) && !fitsWith(maxPerAgent),
    isCapped,
    isBlockedByServices:
      !isCapped &&
      taskClass.excluded.size + taskClass.ports.length === 0 &&
      !hasCapacity(cache, taskClass) &&
      isFeasible(cache, taskClass),
    avoided,
    silent,
    unusable,
    atMaximum,
    inMaintenance,
    partlyUsed,
    otherGpus,
    takenPorts,
    heldForOthers: rest.flatMap(({ agent, parts }) => {
      const part = parts.find(({ claim }) => claim.owner !== entry && binds(claim, asHead, clockMs));
      return part === undefined ? [] : [{ agentId: agent.id, by: nameOf(part.claim.owner) }];
    }),
    couldBorrow: lender !== undefined && !taskClass.isService,
    blocked: claimed.filter((part) => isBlocked(cache, part)).map(({ host }) => host.agent.id),
    held: ownClaims.flatMap(({ parts }) => parts.map(({ host }) => host.agent.id)),
    before: countBefore(state, cache, entry),
  };
}

function hasFree(cache: SchedulerCache, taskClass: TaskClass, host: Host, needAt: (at: number) => number): boolean {
  const sections = sectionsFor(cache, taskClass, host);
  return taskClass.kinds?.every((kind, at) => sumOf(host.free, sections, kind) >= needAt(at)) ?? false;
}

function nameOf({ client, record }: Entry): RequestName {
  return { frameworkId: client.framework.id, role: client.role.name, id: record.id };
}

/** How many agents are sampled to test whether another job competes with the request. */
const SAMPLED_AGENTS = 8;

function countBefore(state: AllocatorState, cache: SchedulerCache, entry: Entry): QueueExplanation['before'] {
  const taskClass = entry.taskClass!;
  const own = taskClass.claimGroup.queue;
  const hosts: Host[] = [];
  for (const host of cache.hosts)
    if (capacityOn(cache, taskClass, host) > 0 && hosts.push(host) === SAMPLED_AGENTS) break;

  const jobOf = ({ record }: Entry): string => jobOfRequest(record.id ?? '');
  const counts = { higher: 0, own: 0, otherUsers: 0 };
  const share = shareOfUser(state, own);

  for (const queue of cache.queuesOf.get(entry.client.role)!) {
    const isSmaller = queue.tier === own.tier && queue !== own && shareOfUser(state, queue) < share;
    const group = queue === own ? 'own' : queue.tier > own.tier ? 'higher' : isSmaller ? 'otherUsers' : null;
    if (group === null) continue;

    const jobs = new Set<string>();
    for (const other of queue.classes) {
      if (!hosts.some((host) => competes(cache, other, taskClass, host))) continue;
      for (const one of other.entries) if (queue !== own || startsBefore(one, entry)) jobs.add(jobOf(one));
    }
    if (queue.client === entry.client) jobs.delete(jobOf(entry));
    counts[group] += jobs.size;
  }
  return counts;
}
