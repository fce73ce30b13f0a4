/** Creates and ends claims, and computes the resources that they keep free. choice.ts chooses their agents. */
import type { AllocatorState } from '../../state.js';
import { lacksSpecial, suits, tasksOnEmpty } from '../cluster/filters.js';
import { freeGpusOfModel, usesSomeGpus } from '../cluster/gpus.js';
import { needOn } from '../cluster/needs.js';
import { sectionsFor } from '../cluster/sections.js';
import { freeAfterLimits } from '../cluster/hosts.js';
import type { SchedulerCache, Claim, ClaimPart, Entry, Placement, Host } from '../model.js';
import { outranks } from '../order.js';
import { reorder } from '../requests/task-classes.js';
import { openPlaces } from '../requests/places.js';
import type { QueuedRecord } from '../requests/records.js';

/** The request's claim of the kind `start`; null if it has none. */
export function claimOf(entry: Entry): Claim | null {
  const claim = entry.taskClass?.claimGroup.claim ?? null;
  return claim?.owner === entry ? claim : null;
}

export function newClaim(kind: Claim['kind'], owner: Entry, sinceMs: number): Claim {
  return {
    kind,
    owner,
    sinceMs,
    parts: [],
    fromMs: Infinity,
    isPromised: false,
    lacksQuota: false,
    isLending: false,
    borrowers: null,
    awaitsAgents: false,
    revisedMs: sinceMs,
  };
}

/**
 * The time from which a claim counts as waiting; claims are sorted by it, earliest first. It is the time at which the
 * request began to wait. But a request that has already started some tasks counts only from the creation of the claim.
 */
function waitsSinceMs({ owner, sinceMs }: Claim): number {
  return owner.record.identity!.servedUntilMs === null ? owner.sinceMs : sinceMs;
}

/**
 * Adds a `start` claim to `cache.claims`, which is sorted with the longest wait first. REQUIRES: the claim's request is
 * the first of its task class, and its claim group has no claim yet.
 */
export function addClaim(cache: SchedulerCache, claim: Claim): void {
  claim.owner.taskClass!.claimGroup.claim = claim;

  const later = [...cache.claims].filter((other) => waitsSinceMs(other) > waitsSinceMs(claim));
  cache.claims.add(claim);
  cache.unassigned.add(claim);
  for (const other of later) cache.claims.delete(other);
  for (const other of later) cache.claims.add(other);
}

export function endClaim(cache: SchedulerCache, claim: Claim): void {
  setParts(cache, claim, []);
  if (!cache.claims.delete(claim)) return;

  cache.unassigned.delete(claim);
  claim.owner.taskClass!.claimGroup.claim = null;
  reorder(claim.owner);

  // This claim has released its agents and quota, so retry the claims that have no agents yet.
  for (const other of cache.claims) if (other.parts.length === 0) cache.unassigned.add(other);
}

export function hasParts({ parts }: Claim, placements: readonly Placement[]): boolean {
  return (
    parts.length === placements.length &&
    parts.every(({ host, tasks }, at) => host === placements[at]!.host && tasks === placements[at]!.tasks)
  );
}

/** Sets the agents on which the claim keeps resources free. REQUIRES: the claim's start time (`fromMs`) is set. */
export function setParts(cache: SchedulerCache, claim: Claim, placements: readonly Placement[]): void {
  for (const host of replaceParts(cache, claim, placements)) updateKept(cache, host);
}

/**
 * Gives a `start` claim these agents. Any other `start` claim that holds one of them is displaced, and loses all its
 * agents. Returns the agents of the displaced claims.
 */
export function takeAgents(cache: SchedulerCache, claim: Claim, placements: readonly Placement[]): Host[] {
  const there = new Set(placements.flatMap(({ host }) => host.parts.map((part) => part.claim)));
  const others = [...there].filter((other) => other.kind === 'start' && other !== claim);
  const lost = others.flatMap(({ parts }) => parts.map(({ host }) => host));

  for (const other of others) {
    other.fromMs = Infinity;
    other.isPromised = false;
    cache.unassigned.add(other);
    setParts(cache, other, []);
  }

  setParts(cache, claim, placements);
  return lost;
}

/**
 * Replaces the agents of a claim, and returns the affected agents. The caller must then call `updateKept` for each
 * returned agent, to recompute the claimed amounts.
 */
function replaceParts(cache: SchedulerCache, claim: Claim, placements: readonly Placement[]): Host[] {
  // A part is the claim's record for one agent. Reuse each part whose number of tasks is unchanged, because a new part
  // forces `updateKept`, which is costly on an agent with many services. Never reuse the parts of a `start` claim: the
  // amounts that they keep free also depend on the claim's start time, which may have changed.
  const before = claim.parts;
  const byHost = new Map(claim.kind === 'start' ? [] : before.map((part) => [part.host, part]));
  const staying = ({ host, tasks }: Placement): ClaimPart | undefined => {
    const part = byHost.get(host);
    return part?.tasks === tasks ? part : undefined;
  };
  claim.parts = placements.map((one) => staying(one) ?? { claim, host: one.host, tasks: one.tasks, kept: [] });

  const [old, present] = [new Set(before), new Set(claim.parts)];
  const removed = before.filter((part) => !present.has(part));
  const added = claim.parts.filter((part) => !old.has(part));
  for (const part of removed) part.host.parts = part.host.parts.filter((other) => other !== part);
  for (const part of added) part.host.parts.push(part);

  const changed = new Set([...removed, ...added].map((part) => part.host));
  const hosts = [...changed].filter((host) => cache.hostOf.get(host.agent.index) === host);
  for (const host of hosts) cache.opened.add(host);
  return hosts;
}

/**
 * Claims the resources of a request's ended tasks, so that other jobs cannot take them. The request gets two claims:
 *
 * - `place`, on the agents in `keptOn`, for instances that will restart.
 * - `successor`, on the agents in `endedOn`, for the tasks that will replace finished ones.
 *
 * Skips agents that are gone or unsuitable. `updateCache` computes the claimed amounts later.
 */
export function setPlaces(state: AllocatorState, cache: SchedulerCache, entry: Entry, record: QueuedRecord): void {
  const { keptOn, endedOn } = record.queued;
  if (entry.places.length + keptOn.length + endedOn.length === 0) return;

  const claimOn = (kind: Claim['kind'], ids: readonly string[]): Claim => {
    const hosts = ids.flatMap((id) => cache.hostOf.get(state.agents.indexOf(id)) ?? []);
    const usable = hosts.filter(
      (host) => tasksOnEmpty(cache, entry.shape, host, false) > 0 && suits(entry.shape, host),
    );
    const placements = [...Map.groupBy(usable, (host) => host)].map(([host, { length }]) => ({ host, tasks: length }));

    const claim = entry.places.find((place) => place.kind === kind) ?? newClaim(kind, entry, entry.sinceMs);
    for (const host of hasParts(claim, placements) ? [] : replaceParts(cache, claim, placements))
      cache.staleKept.add(host);
    return claim;
  };
  const places = [claimOn('place', openPlaces(record)), claimOn('successor', endedOn)];
  entry.places = keptOn.length + endedOn.length === 0 ? [] : places;
}

/**
 * The order in which the claims on one agent get its free resources:
 *
 * - 0 (first): claims on the resources of ended tasks (`place` and `successor`).
 * - 1: the claim of a waiting request (`start`).
 * - 2 (last): those `place` and `successor` claims that have a lower tier than the waiting request, in the same role.
 */
function precedence({ claim }: ClaimPart, start: Claim | undefined): number {
  if (claim.kind === 'start') return 1;
  return start !== undefined && outranks(start.owner, claim.owner) ? 2 : 0;
}

/** Divides the free resources of an agent among its claims. Call it whenever the resources or the claims change. */
export function updateKept(cache: SchedulerCache, host: Host): void {
  cache.staleWithheld.add(host);
  if (host.parts.length === 0) return;

  const start = host.parts.find(({ claim }) => claim.kind === 'start')?.claim;
  host.parts.sort((a, b) => precedence(a, start) - precedence(b, start) || a.claim.owner.serial - b.claim.owner.serial);

  const left = [...host.free];
  for (const part of host.parts) {
    part.kept = keptBy(cache, part, left);
    part.kept.forEach((amount, at) => (left[at]! -= amount));
  }
}

/**
 * Computes how much of an agent's remaining free resources (`left`) to set aside for a claim. Running tasks may release
 * some resources before the claim's start time, so only the shortfall is set aside.
 */
function keptBy(cache: SchedulerCache, { claim, host, tasks }: ClaimPart, left: readonly number[]): number[] {
  const { shape } = claim.owner;
  const { fromMs, isPromised } = claim;
  const sections = sectionsFor(cache, shape, host);
  const kept = left.map(() => 0);

  // The request may be waiting for a special resource, such as a GPU. If the task using that resource has no time
  // limit, the wait may be very long. In that case claim only the special resources, so that the agent's cpus and
  // memory do not sit idle.
  const isOnlySpecial =
    claim.kind === 'start' &&
    fromMs === Infinity &&
    lacksSpecial(cache, shape, { ...host, free: freeAfterLimits(host) }, tasks);
  const ends =
    fromMs === Infinity ? [] : host.ends.filter((end) => end.endMs <= fromMs && !(isPromised && end.isEstimate));

  shape.kinds!.forEach((kind, i) => {
    if (isOnlySpecial && !cache.isSpecial[kind]!) return;

    let missing = needOn(cache, shape, host, i, tasks);
    const isOfModel = cache.names[kind] === 'gpus' && usesSomeGpus(shape, host) && shape.layout?.isWhole[i] !== true;
    if (isOfModel) missing = Math.min(missing, freeGpusOfModel(cache, shape, host));
    else for (const { amounts } of ends) for (const section of sections) missing -= amounts[section + kind]!;

    for (const section of sections) {
      kept[section + kind] = Math.max(0, Math.min(missing, left[section + kind]!));
      missing -= kept[section + kind]!;
    }
  });
  return kept;
}
