/** Finds the agents on which tasks that do not fit now will fit first. Claims and estimates use it. */
import { groupBy } from '../../../base/group-by.js';
import { insertionPoint } from '../../../base/insertion-point.js';
import { afterMaintenance, groupOf, roomOn } from '../cluster/filters.js';
import { freeGpusOfModel, tasksWithGpus, usesSomeGpus } from '../cluster/gpus.js';
import { tasksWith } from '../cluster/needs.js';
import { countsAgents, pack } from '../cluster/packing.js';
import { poolsFor, sumOf } from '../cluster/pools.js';
import type { Board, Lane, Placement, Row } from '../model.js';
import { outranks } from '../order.js';

/** A task that has outlived its end by this time counts as one without a known end. */
export const LATE_MS = 60_000;

/** Further tasks that fit on an agent from some time on. */
export interface Slot {
  readonly row: Row;
  readonly tasks: number;
  /** 0: they fit now. Infinity: only after tasks with unknown ends. */
  readonly startMs: number;
  /** With an unknown start: the part of their scarcest resource that tasks without a known end hold. */
  readonly missing: number;
  /** It relies on an estimated end. */
  readonly isEstimate: boolean;
  readonly isPreferred: boolean;
}

export interface Search {
  readonly lane: Lane;
  readonly nowMs: number;
  readonly rows: readonly Row[];
  /** The number of tasks. */
  readonly count: number;
  readonly usesEstimates: boolean;
  readonly isAllowed: (row: Row) => boolean;
  /** Among equal agents, these are chosen. */
  readonly isPreferred: (row: Row) => boolean;
}

function isSooner(a: Slot, b: Slot): boolean {
  if (a.startMs !== b.startMs) return a.startMs < b.startMs;
  return (a.missing - b.missing || Number(b.isPreferred) - Number(a.isPreferred) || a.row.rank - b.row.rank) < 0;
}

/** The soonest slots of a group of agents that together have enough tasks. */
class Selection {
  readonly slots: Slot[] = [];
  tasks = 0;

  constructor(private readonly count: number) {}

  /** A slot that starts later is of no use. */
  get boundMs(): number {
    return this.tasks >= this.count ? this.slots.at(-1)!.startMs : Infinity;
  }

  readonly add = (slot: Slot): void => {
    const { slots } = this;
    if (this.tasks >= this.count && !isSooner(slot, slots.at(-1)!)) return;

    const position = insertionPoint(slots, (other) => !isSooner(slot, other));
    slots.splice(position, 0, slot);
    this.tasks += slot.tasks;
    while (this.tasks - slots.at(-1)!.tasks >= this.count) this.tasks -= slots.pop()!.tasks;
  };
}

/** What is free for the lane, by its kinds. The places of services will not be. */
function freeFor(lane: Lane, row: Row, pools: readonly number[]): number[] {
  const head = lane.entries[0]!;
  const free = lane.kinds!.map((kind) => sumOf(row.free, pools, kind));

  for (const { claim, kept } of row.parts) {
    if (claim.kind !== 'place' || claim.owner === head || outranks(head, claim.owner)) continue;
    lane.kinds!.forEach((kind, i) => (free[i]! -= sumOf(kept, pools, kind)));
  }
  return free;
}

/** It is not known which GPUs an end frees. So of a model only those count that are free now. */
function tasksIn(board: Board, lane: Lane, row: Row, free: readonly number[]): number {
  const isOfModel = usesSomeGpus(lane, row) && lane.layout?.isWhole.includes(true) !== true;
  let tasks = isOfModel ? tasksWithGpus(board, lane, freeGpusOfModel(board, lane, row)) : Infinity;
  for (let i = 0; i < free.length; i++) tasks = Math.min(tasks, tasksWith(board, lane, row, i, free[i]!));
  return tasks;
}

/** A quick test that rules out most rows of a large cluster: whether one task fits if all ends come in time. */
function mayFitBy({ kinds, least }: Lane, { free, ends }: Row, pools: readonly number[], boundMs: number): boolean {
  for (let i = 0; i < least.length; i++) {
    let sum = sumOf(free, pools, kinds![i]!);
    for (let at = 0; at < ends.length && ends[at]!.endMs <= boundMs; at++)
      sum += sumOf(ends[at]!.amounts, pools, kinds![i]!);
    if (sum < least[i]!) return false;
  }
  return true;
}

/** Calls `add` with the slots of a row, in their order, up to the time `boundMs`. */
export function visitSlots(board: Board, search: Search, row: Row, boundMs: number, add: (slot: Slot) => void): void {
  const { lane, nowMs, usesEstimates } = search;
  const pools = poolsFor(board, lane, row);
  if (boundMs < Infinity && !mayFitBy(lane, row, pools, boundMs)) return;

  const most = Math.min(search.count, roomOn(board, lane, row));
  if (most === 0 || !search.isAllowed(row)) return;

  const free = freeFor(lane, row, pools);
  const freeNow = tasksIn(board, lane, row, free);
  let found = 0;
  let isEstimate = false;

  const addFitting = (fromMs: number, tasks: number, missing: number): void => {
    const allowedMs = afterMaintenance(lane, row, Math.max(fromMs, nowMs));
    if (tasks <= found || (allowedMs === Infinity && row.maintenance !== null && fromMs < Infinity)) return;

    const startMs = allowedMs > Math.max(fromMs, nowMs) ? allowedMs : fromMs;
    add({ row, tasks: tasks - found, startMs, missing, isEstimate, isPreferred: search.isPreferred(row) });
    found = tasks;
  };

  if (afterMaintenance(lane, row, nowMs) === Infinity) return;
  addFitting(0, Math.min(most, Math.floor(freeNow)), 0);

  for (const end of row.ends) {
    if (found === most || end.endMs > boundMs) return;
    if (end.endMs < nowMs - LATE_MS || (end.isEstimate && !usesEstimates)) continue;

    isEstimate ||= end.isEstimate;
    lane.kinds!.forEach((kind, i) => (free[i]! += sumOf(end.amounts, pools, kind)));
    addFitting(end.endMs, Math.min(most, Math.floor(tasksIn(board, lane, row, free))), 0);
  }

  if (found < most && boundMs === Infinity)
    addFitting(Infinity, most, 1 - Math.min(1, tasksIn(board, lane, row, free) / most));
}

/** The tasks of these slots by agent, at most `count` in all. */
export function placementsOf(slots: readonly Slot[], count: number): Placement[] {
  const byRow = new Map<Row, number>();
  let left = count;
  for (const { row, tasks } of slots) {
    if (left === 0) break;

    byRow.set(row, (byRow.get(row) ?? 0) + Math.min(tasks, left));
    left -= Math.min(tasks, left);
  }
  return [...byRow].map(([row, tasks]) => ({ row, tasks }));
}

/** The soonest slots on as many agents as the lane may use; empty if there are none. REQUIRES: they are in order. */
function soonestPacked(lane: Lane, slots: readonly Slot[]): Slot[] {
  const packFirst = (count: number): Placement[] | null => pack(lane, placementsOf(slots.slice(0, count), Infinity));
  const enough = 1 + insertionPoint([...slots.keys()], (at) => packFirst(at + 1) === null);
  const left = new Map(packFirst(enough)?.map(({ row, tasks }) => [row, tasks]));

  return slots.slice(0, enough).flatMap((slot) => {
    const tasks = Math.min(slot.tasks, left.get(slot.row) ?? 0);
    left.set(slot.row, (left.get(slot.row) ?? 0) - tasks);
    return tasks === 0 ? [] : [{ ...slot, tasks }];
  });
}

/** As `soonestSlots` for a lane that counts agents. Its soonest slots may be on too few or too many of them. */
function soonestOnCountedAgents(board: Board, search: Search): readonly Slot[] {
  const { lane, rows } = search;
  const slots: Slot[] = [];
  for (const row of rows) visitSlots(board, search, row, Infinity, (slot) => slots.push(slot));
  slots.sort((a, b) => Number(isSooner(b, a)) - Number(isSooner(a, b)));

  let best: readonly Slot[] = [];
  for (const ofGroup of groupBy(slots, ({ row }) => groupOf(lane, row)).values()) {
    const packed = soonestPacked(lane, ofGroup);
    if (packed.length > 0 && (best.length === 0 || isSooner(packed.at(-1)!, best.at(-1)!))) best = packed;
  }
  return best;
}

/** The slots of the soonest start, the last one last; they may have more tasks than needed. Empty if there is none. */
export function soonestSlots(board: Board, search: Search): readonly Slot[] {
  const { lane, count } = search;
  if (lane.kinds === null) return [];
  if (countsAgents(lane)) return soonestOnCountedAgents(board, search);

  const groups = new Map<string, Selection>();
  for (const row of search.rows) {
    // A row without the attribute `near` has no group, and no slots.
    const group = groupOf(lane, row);
    let selection = groups.get(group);
    if (selection === undefined) groups.set(group, (selection = new Selection(count)));

    visitSlots(board, search, row, selection.boundMs, selection.add);
  }

  let best: Selection | undefined;
  for (const selection of groups.values()) {
    if (selection.tasks < lane.together) continue;
    if (best === undefined || isSooner(selection.slots.at(-1)!, best.slots.at(-1)!)) best = selection;
  }
  return best?.slots ?? [];
}
