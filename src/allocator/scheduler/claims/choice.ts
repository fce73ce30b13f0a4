/**
 * The agents of the claims for starts. An agent has at most one such claim. Claims choose in their order, and one that
 * finds too few agents keeps later ones from taking any that it could use. So every claim gets its agents in the end.
 */
import type { AllocatorState } from '../../state.js';
import { groupOf, hasRoom, roomOn } from '../cluster/filters.js';
import { poolsFor, sumOf } from '../cluster/pools.js';
import { amountsOn, claimsOnQuota, exceedsLimit, fitsQuotaBesideServices, quotaStartMs } from '../cluster/quotas.js';
import type { Board, Claim, Lane, Placement, Row, Shape } from '../model.js';
import { outranks } from '../order.js';
import { addClaim, endClaim, hasParts, newClaim, takeAgents } from './claims.js';
import { updateLending } from './lending.js';
import { LATE_MS, placementsOf, type Search, type Slot, soonestSlots, visitSlots } from './soonest.js';

/** A claim with an unknown start gets a second agent at this age, and another one whenever its age has doubled. */
const SECOND_AGENT_MS = 15_000;

/** The most rows that are scanned to improve claims in one pass, and to make promises in one allocation interval. */
const ROWS_PER_PASS = 50_000;

/** A search takes at least as long as so many rows. */
const ROWS_PER_SEARCH = 50;

type Choice = Pick<Claim, 'fromMs' | 'isPromised' | 'lacksQuota'> & { readonly placements: readonly Placement[] };

/** How many searches over all agents are made without need. */
export function spareSearches({ rows }: Board): number {
  return Math.ceil(ROWS_PER_PASS / Math.max(ROWS_PER_SEARCH, rows.length));
}

/** Whether a claim could ever lead to a start: agents and quota have room once all batch work has ended. */
export function mayClaim(state: AllocatorState, board: Board, lane: Lane): boolean {
  return hasRoom(board, lane) && fitsQuotaBesideServices(state, board, lane);
}

/** Whether the lane may use reserved resources, which quota limits count whether they are used or not. */
export function hasReservations(board: Board, lane: Lane): boolean {
  return board.reservedRows > 0 && board.rows.some((row) => poolsFor(board, lane, row).length > 1);
}

function searchFor({ clockMs }: AllocatorState, board: Board, claim: Claim, rows: readonly Row[]): Search {
  const { owner } = claim;
  const lane = owner.lane!;

  const waiting: Lane[] = [];
  let isOlder = true;
  for (const other of board.claims) {
    isOlder &&= other !== claim;
    const comesFirst = isOlder ? !outranks(owner, other.owner) : outranks(other.owner, owner);
    if (comesFirst && other.parts.length === 0 && !other.lacksQuota && !other.awaitsAgents)
      waiting.push(other.owner.lane!);
  }

  const holderOf = (row: Row): Claim | undefined => row.parts.find((part) => part.claim.kind === 'start')?.claim;
  const isAllowed = (row: Row): boolean => {
    const holder = holderOf(row);
    if (holder === claim) return true;
    if (holder !== undefined && (holder.awaitsAgents || !outranks(owner, holder.owner))) return false;

    return !waiting.some((other) => roomOn(board, other, row) > 0);
  };
  const isPreferred = (row: Row): boolean => row.parts.length > 0 && holderOf(row) === claim;
  return { lane, nowMs: clockMs, rows, count: lane.together, usesEstimates: !claim.isPromised, isAllowed, isPreferred };
}

/** Of the slots that are free by the start of a gang, the latest. That leaves the agents that are idle now to others. */
function latestSlots(board: Board, search: Search, last: Slot, fromMs: number): Slot[] {
  const group = groupOf(search.lane, last.row);
  const slots: Slot[] = [];
  for (const row of search.rows) {
    if (groupOf(search.lane, row) !== group) continue;

    visitSlots(board, search, row, fromMs, (slot) => {
      if (slot.startMs <= fromMs) slots.push(slot);
    });
  }
  return slots.sort((a, b) => b.startMs - a.startMs || Number(b.isPreferred) - Number(a.isPreferred));
}

/** A task without a limit may never end. So a claim that keeps waiting for one tries other agents, too. */
function secondAgent(board: Board, search: Search, { sinceMs }: Claim, first: Row): Placement[] {
  const doublings = Math.floor(Math.log2((search.nowMs - sinceMs) / SECOND_AGENT_MS));
  if (!(doublings >= 0) || search.count > 1) return [];

  const others = board.rows.filter(
    (row) => row !== first && roomOn(board, search.lane, row) > 0 && search.isAllowed(row),
  );
  return others.length === 0 ? [] : [{ row: others[doublings % others.length]!, tasks: 1 }];
}

/** When the quota has room for a claim. Claims that were made after its promise have left room for it by then. */
function quotaStartOf(board: Board, { owner, fromMs }: Claim, shape: Shape, nowMs: number): number {
  if (board.quotas.size === 0) return 0;

  const startBeside = (claims: readonly Claim[]): number => quotaStartMs(board, shape, claims, nowMs - LATE_MS);
  const startMs = startBeside(claimsOnQuota(board, owner));
  return startMs <= fromMs ? startMs : Math.max(fromMs, startBeside([]));
}

/** The shape of one task that needs as much as the lane on these agents. */
function shapeOn(board: Board, lane: Lane, placements: readonly Placement[]): Shape {
  const amounts = amountsOn(board, lane, placements);
  return { ...lane, amounts, least: amounts, layout: null, together: 1 };
}

function choose(state: AllocatorState, board: Board, claim: Claim, rows: readonly Row[]): Choice {
  const search = searchFor(state, board, claim, rows);
  const { lane, nowMs, count } = search;
  const leastMs = quotaStartOf(board, claim, lane, nowMs);

  // Reservations may make up for what the quota lacks. Whether they do is not known before the start.
  const isUncertain = leastMs === Infinity && hasReservations(board, lane);
  const soonest = leastMs === Infinity && !isUncertain ? [] : soonestSlots(board, search);
  const last = soonest.at(-1);
  const unplaced = { placements: [], fromMs: Infinity, isPromised: false };
  if (last === undefined) return { ...unplaced, lacksQuota: leastMs > 0 && !isUncertain };

  // With a layout, it may need more of the quota on these agents than on others.
  const sized = lane.layout === null || isUncertain ? null : shapeOn(board, lane, placementsOf(soonest, count));
  if (sized !== null && exceedsLimit(board, sized)) return { ...unplaced, lacksQuota: true };

  const quotaMs = isUncertain ? 0 : sized === null ? leastMs : quotaStartOf(board, claim, sized, nowMs);
  const lacksQuota = quotaMs > 0;

  // A request that fits now is due: it starts in its turn of this pass.
  const fromMs = Math.max(last.startMs, quotaMs) || Math.min(claim.fromMs, nowMs);
  if (fromMs === Infinity || isUncertain) {
    const placements = [...placementsOf(soonest, count), ...secondAgent(board, search, claim, last.row)];
    return { placements, fromMs: Infinity, isPromised: false, lacksQuota };
  }

  const isPromised = soonest.every(({ isEstimate }) => !isEstimate);
  const isChosen = count === 1 || lane.layout !== null;
  const slots = isChosen ? soonest : latestSlots(board, { ...search, usesEstimates: !isPromised }, last, fromMs);
  return { placements: placementsOf(slots, count), fromMs, isPromised, lacksQuota };
}

/** Returns the rows that claims of lower tiers have lost. */
function apply(
  { clockMs }: AllocatorState,
  board: Board,
  claim: Claim,
  { placements, ...facts }: Choice,
): readonly Row[] {
  const isSame = facts.fromMs === claim.fromMs && facts.isPromised === claim.isPromised && hasParts(claim, placements);
  Object.assign(claim, facts);
  claim.revisedMs = clockMs;
  board.unchosen.delete(claim);
  return isSame ? [] : takeAgents(board, claim, placements);
}

/** The rows that have something free of each resource that the lane needs. */
function rowsWithSomething(board: Board, lane: Lane, rows: readonly Row[]): Row[] {
  const needed = lane.kinds!.filter((_, at) => lane.least[at]! > 0);
  return rows.filter((row) => needed.every((kind) => sumOf(row.free, poolsFor(board, lane, row), kind) > 0));
}

/**
 * Gives the head of a lane a claim. It begins on agents that are partly free, if there are such among `likely`: they
 * are few, and its next revision looks at all agents. Returns the rows that claims of lower tiers have lost.
 */
export function beginClaim(state: AllocatorState, board: Board, lane: Lane, likely: readonly Row[]): readonly Row[] {
  const claim = newClaim('start', lane.entries[0]!, state.clockMs);
  addClaim(board, claim);

  const isLarge = board.rows.length * board.claims.size > ROWS_PER_PASS;
  const quick = isLarge ? choose(state, board, claim, rowsWithSomething(board, lane, likely)) : null;
  const choice = quick !== null && quick.placements.length > 0 ? quick : choose(state, board, claim, board.rows);
  const lost = apply(state, board, claim, choice);
  updateLending(state, board, [claim]);
  return lost;
}

/** What a claim for the head of a lane would be, if its start is known; else null. */
export function findPromise(state: AllocatorState, board: Board, lane: Lane): Choice | null {
  const choice = choose(state, board, newClaim('start', lane.entries[0]!, state.clockMs), board.rows);
  return choice.fromMs === Infinity ? null : choice;
}

/** Gives the head of a lane that claim. Returns the rows that claims of lower tiers have lost. */
export function beginPromise(state: AllocatorState, board: Board, lane: Lane, promise: Choice): readonly Row[] {
  const claim = newClaim('start', lane.entries[0]!, state.clockMs);
  addClaim(board, claim);
  return apply(state, board, claim, promise);
}

/** Whether the agents of a claim have room for it by a time. Their loss or a start of a higher tier may end that. */
function fitsBy(state: AllocatorState, board: Board, { parts, owner, isPromised }: Claim, byMs: number): boolean {
  const lane = owner.lane!;
  const any = (): boolean => true;
  const search = {
    lane,
    nowMs: state.clockMs,
    rows: [],
    count: 0,
    usesEstimates: !isPromised,
    isAllowed: any,
    isPreferred: any,
  };

  return parts.every(({ row, tasks }) => {
    if (byMs === Infinity) return roomOn(board, lane, row) >= tasks;

    let inTime = 0;
    search.count = tasks;
    visitSlots(board, search, row, byMs, (slot) => {
      if (slot.startMs <= byMs) inTime += slot.tasks;
    });
    return inTime >= tasks;
  });
}

/** After an early end on its agents, a claim must not leave them to others until its former time. Other agents are not searched. */
function moveUp(state: AllocatorState, board: Board, claim: Claim): void {
  const { fromMs, revisedMs, parts } = claim;
  const hasGap = fromMs > state.clockMs && fromMs < Infinity;
  if (!hasGap || revisedMs === state.clockMs || !fitsBy(state, board, claim, fromMs - 1)) return;

  const rows = parts.map(({ row }) => row);
  const choice = choose(state, board, claim, rows);
  if (choice.fromMs < fromMs) apply(state, board, claim, choice);
  claim.revisedMs = revisedMs;
}

/**
 * Chooses the agents of claims again: at once where that is needed, and otherwise as often as the spare searches of an
 * allocation interval allow. With many claims, each is due after one interval, and the longest due come first.
 */
export function reviseClaims(state: AllocatorState, board: Board): void {
  const periodMs = state.settings.allocationIntervalMs * Math.min(1, board.claims.size / spareSearches(board));
  const due = [...board.claims].filter(
    (claim) => !board.unchosen.has(claim) && state.clockMs - claim.revisedMs >= periodMs,
  );
  const chosen = new Set(due.sort((a, b) => a.revisedMs - b.revisedMs).slice(0, spareSearches(board)));

  for (const claim of [...board.claims]) {
    if (claim.awaitsAgents) {
      board.unchosen.delete(claim);
      continue;
    }

    const keepsAgents = !board.unchosen.has(claim) && !chosen.has(claim) && fitsBy(state, board, claim, claim.fromMs);
    if (keepsAgents) moveUp(state, board, claim);
    else if (mayClaim(state, board, claim.owner.lane!))
      apply(state, board, claim, choose(state, board, claim, board.rows));
    else endClaim(board, claim);
  }

  updateLending(state, board, board.claims);
}
