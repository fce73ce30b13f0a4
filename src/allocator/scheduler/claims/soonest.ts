/** For tasks that do not fit now, finds the agents on which they can start soonest. Used for claims and estimates. */
import { insertionPoint } from '../../../base/insertion-point.js';
import { agentOrder } from '../cluster/families.js';
import { afterMaintenance, groupOf, capacityOn } from '../cluster/filters.js';
import { freeGpusOfModel, tasksWithGpus, usesSomeGpus } from '../cluster/gpus.js';
import { tasksWith } from '../cluster/needs.js';
import { countsAgents, pack } from '../cluster/packing.js';
import { sectionsFor, sumOf } from '../cluster/sections.js';
import type { SchedulerCache, TaskClass, Placement, Host } from '../model.js';
import { outranks } from '../order.js';

/** If a task runs this long past its expected end, that end counts as unknown. */
export const LATE_MS = 60_000;

/**
 * A time slot says that from `startMs` on, `tasks` more tasks fit on an agent. An agent that fits 1 task now and 3 in
 * total at 12:00 has two slots: 1 task now, and 2 tasks at 12:00.
 */
export interface TimeSlot {
  readonly host: Host;
  readonly tasks: number;
  /** When the tasks fit: 0 if they fit now, and Infinity if they must wait for tasks without a known end time. */
  readonly startMs: number;
  /**
   * Ranks slots with an unknown `startMs`; the smallest value is best. It is the fraction of the needed resources that
   * is still missing after all tasks with a known end have finished: 0.25 if 8 cpus are needed and 6 will be free.
   */
  readonly missing: number;
  /** Whether `startMs` relies on an estimated end. */
  readonly isEstimate: boolean;
  readonly isPreferred: boolean;
}

export interface Search {
  readonly taskClass: TaskClass;
  readonly nowMs: number;
  readonly hosts: readonly Host[];
  /** The number of tasks to place. */
  readonly count: number;
  readonly usesEstimates: boolean;
  readonly isAllowed: (host: Host) => boolean;
  /** Breaks ties between agents with equal start times. */
  readonly isPreferred: (host: Host) => boolean;
}

type IsSooner = (a: TimeSlot, b: TimeSlot) => boolean;

/** Among equally good slots, the agent counts that a scan would try first. */
function slotOrder(cache: SchedulerCache, taskClass: TaskClass): IsSooner {
  const compareAgents = agentOrder(cache, taskClass);
  return (a, b) => {
    if (a.startMs !== b.startMs) return a.startMs < b.startMs;
    return (
      (a.missing - b.missing || Number(b.isPreferred) - Number(a.isPreferred) || compareAgents(a.host, b.host)) < 0
    );
  };
}

/** Collects the earliest time slots that together hold `count` tasks. */
class Selection {
  readonly slots: TimeSlot[] = [];
  tasks = 0;

  constructor(
    private readonly count: number,
    private readonly isSooner: IsSooner,
  ) {}

  /** The latest start time that could still improve the selection. */
  get boundMs(): number {
    return this.tasks >= this.count ? this.slots.at(-1)!.startMs : Infinity;
  }

  readonly add = (slot: TimeSlot): void => {
    const { slots, isSooner } = this;
    if (this.tasks >= this.count && !isSooner(slot, slots.at(-1)!)) return;

    const position = insertionPoint(slots, (other) => !isSooner(slot, other));
    slots.splice(position, 0, slot);
    this.tasks += slot.tasks;
    while (this.tasks - slots.at(-1)!.tasks >= this.count) this.tasks -= slots.pop()!.tasks;
  };
}

/** The agent's free amount of each resource that the tasks need, minus the amounts kept for restarting services. */
function freeFor(taskClass: TaskClass, host: Host, sections: readonly number[]): number[] {
  const head = taskClass.entries[0]!;
  const free = taskClass.kinds!.map((kind) => sumOf(host.free, sections, kind));

  for (const { claim, kept } of host.parts) {
    if (claim.kind !== 'place' || claim.owner === head || outranks(head, claim.owner)) continue;
    taskClass.kinds!.forEach((kind, i) => (free[i]! -= sumOf(kept, sections, kind)));
  }
  return free;
}

/**
 * How many tasks fit into `free`, the amounts that the agent will have free at some future time.
 *
 * If the tasks can use only some of the agent's GPU models, the result is capped by the matching GPUs that are free
 * now, because the scheduler cannot predict which model a task will release. A request for whole agents has no such
 * cap, since it waits for all GPUs anyway.
 */
function tasksIn(cache: SchedulerCache, taskClass: TaskClass, host: Host, free: readonly number[]): number {
  const isOfModel = usesSomeGpus(taskClass, host) && taskClass.layout?.isWhole.includes(true) !== true;
  let tasks = isOfModel ? tasksWithGpus(cache, taskClass, freeGpusOfModel(cache, taskClass, host)) : Infinity;
  for (let i = 0; i < free.length; i++) tasks = Math.min(tasks, tasksWith(cache, taskClass, host, i, free[i]!));
  return tasks;
}

/** Whether one task could fit on the agent by `boundMs`. This quick test rules out most agents of a large cluster. */
function mayFitBy(
  { kinds, least }: TaskClass,
  { free, ends }: Host,
  sections: readonly number[],
  boundMs: number,
): boolean {
  for (let i = 0; i < least.length; i++) {
    let sum = sumOf(free, sections, kinds![i]!);
    for (let at = 0; at < ends.length && ends[at]!.endMs <= boundMs; at++)
      sum += sumOf(ends[at]!.amounts, sections, kinds![i]!);
    if (sum < least[i]!) return false;
  }
  return true;
}

/** Calls `add` for each time slot of an agent, earliest first, up to `boundMs`. */
export function visitSlots(
  cache: SchedulerCache,
  search: Search,
  host: Host,
  boundMs: number,
  add: (slot: TimeSlot) => void,
): void {
  const { taskClass, nowMs, usesEstimates } = search;
  const sections = sectionsFor(cache, taskClass, host);
  if (boundMs < Infinity && !mayFitBy(taskClass, host, sections, boundMs)) return;

  const most = Math.min(search.count, capacityOn(cache, taskClass, host));
  if (most === 0 || !search.isAllowed(host)) return;

  const free = freeFor(taskClass, host, sections);
  const freeNow = tasksIn(cache, taskClass, host, free);
  let found = 0;
  let isEstimate = false;

  const addFitting = (fromMs: number, tasks: number, missing: number): void => {
    const allowedMs = afterMaintenance(taskClass, host, Math.max(fromMs, nowMs));
    if (tasks <= found || (allowedMs === Infinity && host.maintenance !== null && fromMs < Infinity)) return;

    const startMs = allowedMs > Math.max(fromMs, nowMs) ? allowedMs : fromMs;
    add({ host, tasks: tasks - found, startMs, missing, isEstimate, isPreferred: search.isPreferred(host) });
    found = tasks;
  };

  if (afterMaintenance(taskClass, host, nowMs) === Infinity) return;
  addFitting(0, Math.min(most, Math.floor(freeNow)), 0);

  for (const end of host.ends) {
    if (found === most || end.endMs > boundMs) return;
    if (end.endMs < nowMs - LATE_MS || (end.isEstimate && !usesEstimates)) continue;

    isEstimate ||= end.isEstimate;
    taskClass.kinds!.forEach((kind, i) => (free[i]! += sumOf(end.amounts, sections, kind)));
    addFitting(end.endMs, Math.min(most, Math.floor(tasksIn(cache, taskClass, host, free))), 0);
  }

  if (found < most && boundMs === Infinity)
    addFitting(Infinity, most, 1 - Math.min(1, tasksIn(cache, taskClass, host, free) / most));
}

/** Sums the tasks of these time slots by agent, up to `count` tasks in total. */
export function placementsOf(slots: readonly TimeSlot[], count: number): Placement[] {
  const byHost = new Map<Host, number>();
  let left = count;
  for (const { host, tasks } of slots) {
    if (left === 0) break;

    byHost.set(host, (byHost.get(host) ?? 0) + Math.min(tasks, left));
    left -= Math.min(tasks, left);
  }
  return [...byHost].map(([host, tasks]) => ({ host, tasks }));
}

/**
 * Selects the earliest time slots that fit the whole gang within its minimum and maximum number of agents. Returns an
 * empty list if that is impossible. REQUIRES: `slots` is sorted by time.
 */
function soonestPacked(taskClass: TaskClass, slots: readonly TimeSlot[]): TimeSlot[] {
  const packFirst = (count: number): Placement[] | null =>
    pack(taskClass, placementsOf(slots.slice(0, count), Infinity));
  const enough = 1 + insertionPoint([...slots.keys()], (at) => packFirst(at + 1) === null);
  const left = new Map(packFirst(enough)?.map(({ host, tasks }) => [host, tasks]));

  return slots.slice(0, enough).flatMap((slot) => {
    const tasks = Math.min(slot.tasks, left.get(slot.host) ?? 0);
    left.set(slot.host, (left.get(slot.host) ?? 0) - tasks);
    return tasks === 0 ? [] : [{ ...slot, tasks }];
  });
}

/**
 * Finds the earliest start time for a gang with a minimum or maximum number of agents. The earliest time slots alone
 * might be spread over too few or too many agents.
 */
function soonestOnCountedAgents(cache: SchedulerCache, search: Search): readonly TimeSlot[] {
  const { taskClass, hosts } = search;
  const isSooner = slotOrder(cache, taskClass);
  const slots: TimeSlot[] = [];
  for (const host of hosts) visitSlots(cache, search, host, Infinity, (slot) => slots.push(slot));
  slots.sort((a, b) => Number(isSooner(b, a)) - Number(isSooner(a, b)));

  let best: readonly TimeSlot[] = [];
  for (const ofGroup of Map.groupBy(slots, ({ host }) => groupOf(taskClass, host)).values()) {
    const packed = soonestPacked(taskClass, ofGroup);
    if (packed.length > 0 && (best.length === 0 || isSooner(packed.at(-1)!, best.at(-1)!))) best = packed;
  }
  return best;
}

/**
 * Finds the time slots that let the tasks start soonest, sorted by time. The slots may have capacity for more tasks
 * than needed. Returns an empty list if the tasks cannot be placed.
 */
export function soonestSlots(cache: SchedulerCache, search: Search): readonly TimeSlot[] {
  const { taskClass, count } = search;
  if (taskClass.kinds === null) return [];
  if (countsAgents(taskClass)) return soonestOnCountedAgents(cache, search);

  const isSooner = slotOrder(cache, taskClass);
  const groups = new Map<string, Selection>();
  for (const host of search.hosts) {
    // A gang may have to stay within one group of agents with the same attribute value, such as one rack. So select
    // slots for each group separately. Agents without the attribute form the group '', in which `visitSlots` finds no
    // slots.
    const group = groupOf(taskClass, host);
    let selection = groups.get(group);
    if (selection === undefined) groups.set(group, (selection = new Selection(count, isSooner)));

    visitSlots(cache, search, host, selection.boundMs, selection.add);
  }

  let best: Selection | undefined;
  for (const selection of groups.values()) {
    if (selection.tasks < taskClass.gangSize) continue;
    if (best === undefined || isSooner(selection.slots.at(-1)!, best.slots.at(-1)!)) best = selection;
  }
  return best?.slots ?? [];
}
