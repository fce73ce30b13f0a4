/** The placement rules: which agents a lane may use, how many of its tasks fit there, and which agent it prefers. */
import { hasPort } from '../../../resources/task-resources.js';
import { attributeValue, isExcluded } from '../../filters/constraint-rows.js';
import { type Board, type Claim, type Lane, LONGEST_LOAN_MS, type Placement, type Row, type Shape } from '../model.js';
import { classOf, outranks } from '../order.js';
import { freeGpusOfModel, gpusOfModel, shareGpus, tasksWithGpus, usesSomeGpus } from './gpus.js';
import { needOn, tasksWith } from './needs.js';
import { countsAgents, pack } from './packing.js';
import { poolsFor, sumOf } from './pools.js';

/** Whether the agent is one for these tasks, whatever runs there. */
export function suits({ lacks, sample, client }: Shape, row: Row): boolean {
  if (!row.isOfferable || (row.bars & lacks) !== 0 || sample.excludes?.(row.agent) === true) return false;
  if (sample.near !== undefined && attributeValue(row.agent, sample.near) === null) return false;

  return client.framework.constraints?.roles.includes(client.role.name) !== true || !isExcluded(client, row.agent);
}

/** Whether the agent has the fixed ports of a shape, whatever runs there. */
export function hasPorts({ ports }: Shape, { profile }: Row): boolean {
  return ports.length === 0 || ports.every((port) => hasPort(profile.total, port));
}

/**
 * Whether the fixed ports of a lane are free, and not part of the place of a service that restarts. It is not known when
 * a port will be free, so nothing waits for one.
 */
export function hasFreePorts({ ports, entries }: Lane, { agent, parts }: Row): boolean {
  const places = parts.filter(({ claim }) => claim.kind === 'place' && !outranks(entries[0]!, claim.owner));
  const isKept = (port: number): boolean => places.some(({ claim }) => claim.owner.shape.ports.includes(port));

  // Of two services that have the same port in their places, either may start.
  const hasPlace = parts.some(({ claim }) => claim.kind === 'place' && claim.owner === entries[0]);
  return ports.every((port) => hasPort(agent.available, port) && (hasPlace || !isKept(port)));
}

/** How many more tasks the lane may have on an agent; 0 if it does not use the agent. */
export function allowedOn(lane: Lane, row: Row): number {
  const { id } = row.agent;
  if (lane.excluded.size > 0 && lane.excluded.has(id)) return 0;
  if (lane.avoided.size > 0 && !lane.isService && lane.avoided.has(id)) return 0;
  if (lane.ports.length > 0 && !hasFreePorts(lane, row)) return 0;

  return suits(lane, row) ? lane.maxPerAgent - (lane.running?.get(id) ?? 0) : 0;
}

/** The first time from `startMs` on at which a task would not run into the agent's maintenance; maybe Infinity. */
export function afterMaintenance({ durationMs }: Shape, { maintenance }: Row, startMs: number): number {
  if (maintenance === null) return startMs;

  // Nothing is known of the end of a task without a duration, so only its start counts.
  const endMs = durationMs === Infinity ? startMs : startMs + durationMs;
  return endMs < maintenance.startMs
    ? startMs
    : Math.max(startMs, maintenance.startMs + (maintenance.durationMs ?? Infinity));
}

/** The tasks of a gang with `near` run on agents with the same value. */
export function groupOf({ sample: { near } }: Shape, row: Row): string {
  return near === undefined ? '' : (attributeValue(row.agent, near) ?? '');
}

/** A claim that may preempt leaves its resources only to work that it could preempt (claims/lending.ts). */
export function admits({ borrowers }: Claim, shape: Shape): boolean {
  return borrowers === null || borrowers === 'any' || (!shape.isProtected && borrowers.has(classOf(shape)));
}

/** Whether a task of this duration may use the resources of a claim: it ends in time, or they are lent to it. */
export function mayBorrow(claim: Claim, shape: Shape, nowMs: number, durationMs: number): boolean {
  const { fromMs, isLending } = claim;
  const isShort = fromMs < Infinity ? nowMs + durationMs <= fromMs : isLending && durationMs <= LONGEST_LOAN_MS;
  return isShort && admits(claim, shape);
}

/** Whether a claim keeps a task of the lane's head that starts now off its resources. */
export function binds(claim: Claim, { entries, durationMs }: Lane, nowMs: number): boolean {
  const head = entries[0]!;
  if (claim.owner === head) return claim.kind === 'turn';

  return !mayBorrow(claim, head.shape, nowMs, durationMs) && !outranks(head, claim.owner);
}

/** The free amount at a position of the row's vectors that no claim keeps from a request. */
export function usableAt(row: Row, at: number, lane: Lane, nowMs: number): number {
  let amount = row.free[at]!;
  for (const { claim, kept } of row.parts) if (kept[at]! > 0 && binds(claim, lane, nowMs)) amount -= kept[at]!;
  return amount;
}

/** How many tasks of the lane's head can start on an agent now. `quotaRoom` is by the kinds of the lane. */
export function tasksNow(
  board: Board,
  lane: Lane,
  row: Row,
  nowMs: number,
  quotaRoom: readonly number[] | null,
): number {
  const { kinds, least } = lane;
  const pools = poolsFor(board, lane, row);

  let tasks = Infinity;
  for (let i = 0; i < least.length; i++) {
    let sum = 0;
    for (const pool of pools) {
      const usable = usableAt(row, pool + kinds![i]!, lane, nowMs);
      sum += pool === 0 && quotaRoom !== null ? Math.min(usable, quotaRoom[i]!) : usable;
    }
    if (sum < least[i]!) return 0;

    tasks = Math.min(tasks, Math.floor(tasksWith(board, lane, row, i, sum)));
  }

  if (usesSomeGpus(lane, row)) {
    tasks = Math.min(tasks, tasksWithGpus(board, lane, usableGpus(board, lane, row, nowMs)));
  }

  if (afterMaintenance(lane, row, nowMs) > nowMs) return 0;
  return Math.max(0, Math.min(tasks, allowedOn(lane, row)));
}

/** The free GPUs of the lane's model that no claim keeps from its head. REQUIRES: `usesSomeGpus`. */
function usableGpus(board: Board, lane: Lane, row: Row, nowMs: number): number {
  const pools = poolsFor(board, lane, row);
  let gpus = freeGpusOfModel(board, lane, row);
  for (const { claim, kept } of row.parts) {
    const isKept = binds(claim, lane, nowMs) && shareGpus(lane, claim.owner.shape, row);
    if (isKept) gpus -= sumOf(kept, pools, board.names.indexOf('gpus'));
  }
  return gpus;
}

/** Whether the tasks would take more of an agent than the limit of their role, whatever else runs. */
export function isAboveLimit(board: Board, shape: Shape, row: Row): boolean {
  const limits = board.quotas.get(shape.quotaRole)?.limits;
  if (limits === undefined || poolsFor(board, shape, row).length > 1) return false;

  return shape.kinds!.some(
    (kind, at) => shape.layout!.isWhole[at]! && needOn(board, shape, row, at, 1) > limits[kind]!,
  );
}

/** How many tasks fit into the whole agent; with `besideServices`, into what its services leave. */
export function tasksOnEmpty(board: Board, shape: Shape, row: Row, besideServices: boolean): number {
  const { kinds, layout } = shape;
  if (kinds === null || !hasPorts(shape, row) || (layout !== null && isAboveLimit(board, shape, row))) return 0;

  const pools = poolsFor(board, shape, row);
  let tasks = usesSomeGpus(shape, row) ? tasksWithGpus(board, shape, gpusOfModel(shape, row)) : Infinity;
  for (let i = 0; i < kinds.length; i++) {
    const amount = sumOf(row.total, pools, kinds[i]!) - (besideServices ? row.services[kinds[i]!]! : 0);
    tasks = Math.min(tasks, Math.floor(tasksWith(board, shape, row, i, amount)));
  }
  return Math.max(0, tasks);
}

/** How many more tasks of a lane an agent could run once all its batch work has ended. */
export function roomOn(board: Board, lane: Lane, row: Row): number {
  const tasks = tasksOnEmpty(board, lane, row, true);
  return tasks === 0 ? 0 : Math.max(0, Math.min(tasks, allowedOn(lane, row)));
}

/** The rows with room for some tasks, by their group. */
export function roomsOf(shape: Shape, rows: Iterable<Row>, tasksOn: (row: Row) => number): Placement[][] {
  const groups = new Map<string, Placement[]>();
  for (const row of rows) {
    const tasks = tasksOn(row);
    if (tasks === 0) continue;

    const group = groupOf(shape, row);
    if (!groups.has(group)) groups.set(group, []);
    groups.get(group)!.push({ row, tasks });
  }
  return [...groups.values()];
}

/** Whether the rows together have room for one start of the shape. */
export function isEnough(shape: Shape, rows: Iterable<Row>, tasksOn: (row: Row) => number): boolean {
  if (countsAgents(shape)) return roomsOf(shape, rows, tasksOn).some((rooms) => pack(shape, rooms) !== null);

  const sums = new Map<string, number>();
  for (const row of rows) {
    const tasks = tasksOn(row);
    if (tasks === 0) continue;

    const group = groupOf(shape, row);
    const sum = (sums.get(group) ?? 0) + tasks;
    if (sum >= shape.together) return true;

    sums.set(group, sum);
  }
  return false;
}

/** Whether the lane can start once the batch work of the cluster has ended. */
export function hasRoom(board: Board, lane: Lane): boolean {
  // Ports become free without a change of their agent's services.
  if (lane.ports.length > 0) lane.hasRoom = null;

  return (lane.hasRoom ??= isEnough(lane, board.rows, (row) => roomOn(board, lane, row)));
}

/** Whether a special resource, such as a GPU, is missing for so many tasks; those in `except` do not count. */
export function lacksSpecial(board: Board, shape: Shape, row: Row, tasks: number, except?: Shape): boolean {
  const pools = poolsFor(board, shape, row);
  return shape.kinds!.some((kind, at) => {
    if (!board.isSpecial[kind]! || except?.kinds?.includes(kind) === true) return false;

    const isOfModel = board.names[kind] === 'gpus' && usesSomeGpus(shape, row);
    const free = isOfModel ? freeGpusOfModel(board, shape, row) : sumOf(row.free, pools, kind);

    // A job that takes whole agents waits for their cpus as much as for their GPUs.
    return free < Math.max(shape.least[at]!, tasks * shape.amounts[at]!);
  });
}

/** Whether `first` waits for what `second` would take on an agent. A job that lacks a GPU waits for no cpus. */
export function competes(board: Board, first: Lane, second: Shape, row: Row): boolean {
  return roomOn(board, first, row) > 0 && !lacksSpecial(board, first, row, 1, second);
}

/** The score of an agent for a service; the lowest is best. Agents that it avoids come last. */
export function spreadScore(lane: Lane, { agent: { id } }: Row): number {
  return (lane.avoided.has(id) ? 2 ** 30 : 0) + (lane.running!.get(id) ?? 0);
}
