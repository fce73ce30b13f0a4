/** Claims on rows: what they keep free, and how they begin and end. choice.ts decides on their agents. */
import { groupBy } from '../../../base/group-by.js';
import type { AllocatorState } from '../../state.js';
import { lacksSpecial, suits, tasksOnEmpty } from '../cluster/filters.js';
import { freeGpusOfModel, usesSomeGpus } from '../cluster/gpus.js';
import { needOn } from '../cluster/needs.js';
import { poolsFor } from '../cluster/pools.js';
import { freeAfterLimits } from '../cluster/rows.js';
import type { Board, Claim, ClaimPart, Entry, Placement, Row } from '../model.js';
import { outranks } from '../order.js';
import { reorder } from '../requests/lanes.js';
import { openPlaces } from '../requests/places.js';
import type { QueuedRecord } from '../requests/records.js';

/** The claim for the next start of a request. */
export function claimOf(entry: Entry): Claim | null {
  const claim = entry.lane?.line.claim ?? null;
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

/** Claims are in the order in which their requests began to wait. An array begins anew with each claim. */
function waitsSinceMs({ owner, sinceMs }: Claim): number {
  return owner.record.identity!.servedUntilMs === null ? owner.sinceMs : sinceMs;
}

/** REQUIRES: its owner is the head of a lane, and its line has no claim. */
export function addClaim(board: Board, claim: Claim): void {
  claim.owner.lane!.line.claim = claim;

  const later = [...board.claims].filter((other) => waitsSinceMs(other) > waitsSinceMs(claim));
  board.claims.add(claim);
  board.unchosen.add(claim);
  for (const other of later) board.claims.delete(other);
  for (const other of later) board.claims.add(other);
}

export function endClaim(board: Board, claim: Claim): void {
  setParts(board, claim, []);
  if (!board.claims.delete(claim)) return;

  board.unchosen.delete(claim);
  claim.owner.lane!.line.claim = null;
  reorder(claim.owner);

  // Claims that wait for agents or quota may get those of this one.
  for (const other of board.claims) if (other.parts.length === 0) board.unchosen.add(other);
}

export function hasParts({ parts }: Claim, placements: readonly Placement[]): boolean {
  return (
    parts.length === placements.length &&
    parts.every(({ row, tasks }, at) => row === placements[at]!.row && tasks === placements[at]!.tasks)
  );
}

/** Gives a claim these agents. REQUIRES: its `fromMs` is set. */
export function setParts(board: Board, claim: Claim, placements: readonly Placement[]): void {
  for (const row of replaceParts(board, claim, placements)) updateKept(board, row);
}

/** Gives a claim for a start these agents. Other such claims there lose all their agents, which are returned. */
export function takeAgents(board: Board, claim: Claim, placements: readonly Placement[]): Row[] {
  const there = new Set(placements.flatMap(({ row }) => row.parts.map((part) => part.claim)));
  const others = [...there].filter((other) => other.kind === 'start' && other !== claim);
  const lost = others.flatMap(({ parts }) => parts.map(({ row }) => row));

  for (const other of others) {
    other.fromMs = Infinity;
    other.isPromised = false;
    board.unchosen.add(other);
    setParts(board, other, []);
  }

  setParts(board, claim, placements);
  return lost;
}

/** Returns the rows whose parts have changed. */
function replaceParts(board: Board, claim: Claim, placements: readonly Placement[]): Row[] {
  // A place has no time, so its parts that stay keep what they have. An agent may have the places of many services.
  const before = claim.parts;
  const byRow = new Map(claim.kind === 'start' ? [] : before.map((part) => [part.row, part]));
  const staying = ({ row, tasks }: Placement): ClaimPart | undefined => {
    const part = byRow.get(row);
    return part?.tasks === tasks ? part : undefined;
  };
  claim.parts = placements.map((one) => staying(one) ?? { claim, row: one.row, tasks: one.tasks, kept: [] });

  const [old, present] = [new Set(before), new Set(claim.parts)];
  const removed = before.filter((part) => !present.has(part));
  const added = claim.parts.filter((part) => !old.has(part));
  for (const part of removed) part.row.parts = part.row.parts.filter((other) => other !== part);
  for (const part of added) part.row.parts.push(part);

  const changed = new Set([...removed, ...added].map((part) => part.row));
  const rows = [...changed].filter((row) => board.rowOf.get(row.agent.index) === row);
  for (const row of rows) board.opened.add(row);
  return rows;
}

/**
 * The places of a request follow from its fields. It has none on agents that are away, or could not run it. What they
 * keep is computed later, once for each row of `Board.undivided`.
 */
export function setPlaces(state: AllocatorState, board: Board, entry: Entry, record: QueuedRecord): void {
  const { keptOn, endedOn } = record.queued;
  if (entry.places.length + keptOn.length + endedOn.length === 0) return;

  const claimOn = (kind: Claim['kind'], ids: readonly string[]): Claim => {
    const rows = ids.flatMap((id) => board.rowOf.get(state.agents.indexOf(id)) ?? []);
    const usable = rows.filter((row) => tasksOnEmpty(board, entry.shape, row, false) > 0 && suits(entry.shape, row));
    const placements = [...groupBy(usable, (row) => row)].map(([row, { length }]) => ({ row, tasks: length }));

    const claim = entry.places.find((place) => place.kind === kind) ?? newClaim(kind, entry, entry.sinceMs);
    for (const row of hasParts(claim, placements) ? [] : replaceParts(board, claim, placements))
      board.undivided.add(row);
    return claim;
  };
  const places = [claimOn('place', openPlaces(record)), claimOn('turn', endedOn)];
  entry.places = keptOn.length + endedOn.length === 0 ? [] : places;
}

/** Places come before the claim for a start, unless that has a higher tier. */
function precedence({ claim }: ClaimPart, start: Claim | undefined): number {
  if (claim.kind === 'start') return 1;
  return start !== undefined && outranks(start.owner, claim.owner) ? 2 : 0;
}

/** Divides the free amounts of a row among its claims. Call it after every change of either. */
export function updateKept(board: Board, row: Row): void {
  board.unsettled.add(row);
  if (row.parts.length === 0) return;

  const start = row.parts.find(({ claim }) => claim.kind === 'start')?.claim;
  row.parts.sort((a, b) => precedence(a, start) - precedence(b, start) || a.claim.owner.serial - b.claim.owner.serial);

  const left = [...row.free];
  for (const part of row.parts) {
    part.kept = keptBy(board, part, left);
    part.kept.forEach((amount, at) => (left[at]! -= amount));
  }
}

/** A claim keeps what its tasks need beyond the resources that become free by its time. */
function keptBy(board: Board, { claim, row, tasks }: ClaimPart, left: readonly number[]): number[] {
  const { shape } = claim.owner;
  const { fromMs, isPromised } = claim;
  const pools = poolsFor(board, shape, row);
  const kept = left.map(() => 0);

  // While a GPU is missing for an unknown time, the cpus are not kept. One that the claim has lent will return.
  const isOnlySpecial =
    claim.kind === 'start' &&
    fromMs === Infinity &&
    lacksSpecial(board, shape, { ...row, free: freeAfterLimits(row) }, tasks);
  const ends =
    fromMs === Infinity ? [] : row.ends.filter((end) => end.endMs <= fromMs && !(isPromised && end.isEstimate));

  shape.kinds!.forEach((kind, i) => {
    if (isOnlySpecial && !board.isSpecial[kind]!) return;

    let missing = needOn(board, shape, row, i, tasks);
    const isOfModel = board.names[kind] === 'gpus' && usesSomeGpus(shape, row) && shape.layout?.isWhole[i] !== true;
    if (isOfModel) missing = Math.min(missing, freeGpusOfModel(board, shape, row));
    else for (const { amounts } of ends) for (const pool of pools) missing -= amounts[pool + kind]!;

    for (const pool of pools) {
      kept[pool + kind] = Math.max(0, Math.min(missing, left[pool + kind]!));
      missing -= kept[pool + kind]!;
    }
  });
  return kept;
}
