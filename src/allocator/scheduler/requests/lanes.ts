/** Sorts waiting requests into lanes, lines and the queues of their users. A change of one request touches no other. */
import { insertionPoint } from '../../../base/insertion-point.js';
import type { Board, Entry, Lane, Line, Shape, UserQueue } from '../model.js';
import { isBefore } from '../order.js';

const NO_AGENTS: ReadonlySet<string> = new Set();

/** Where a request waits. */
export interface LaneKeys {
  readonly user: string | null;
  readonly queue: string;
  readonly line: string;
  readonly lane: string;
}

function positionOf(lane: Lane): number {
  const head = lane.entries[0]!;
  return insertionPoint(lane.line.queue.lanes, (other) => isBefore(other.entries[0]!, head));
}

/** Changes the entries of a lane, and keeps its queue in order. Returns its new position there. */
function changeEntries(lane: Lane, change: (entries: Entry[]) => void): number {
  const { entries, line } = lane;
  const { lanes } = line.queue;
  if (entries.length > 0) lanes.splice(positionOf(lane), 1);

  change(entries);
  if (entries.length === 0) return lanes.length;

  const position = positionOf(lane);
  lanes.splice(position, 0, lane);
  return position;
}

/** A head with a claim stays first, so that an equal request cannot take its start. */
function insert({ line: { claim } }: Lane, entries: Entry[], entry: Entry): void {
  const position = insertionPoint(entries, (other) => other === claim?.owner || isBefore(other, entry));
  entries.splice(claim?.owner === entry ? 0 : position, 0, entry);
}

function remove(entries: Entry[], entry: Entry): void {
  const [head] = entries;
  const position = head === entry ? 0 : insertionPoint(entries, (other) => other === head || isBefore(other, entry));
  entries.splice(position, 1);
}

function queueFor(board: Board, { client, tier }: Entry, keys: LaneKeys): UserQueue {
  const known = board.queues.get(keys.queue);
  if (known !== undefined) return known;

  const queue = {
    key: keys.queue,
    client,
    user: keys.user,
    owner: JSON.stringify([client.index, keys.user]),
    tier,
    lanes: [],
  };
  board.queues.set(queue.key, queue);
  board.queuesOf.set(client.role, (board.queuesOf.get(client.role) ?? new Set<UserQueue>()).add(queue));
  return queue;
}

function lineFor(board: Board, entry: Entry, keys: LaneKeys): Line {
  const known = board.lines.get(keys.line);
  if (known !== undefined) return known;

  const line = { key: keys.line, queue: queueFor(board, entry, keys), lanes: 0, claim: null };
  board.lines.set(line.key, line);
  return line;
}

/** Each field is named: V8 gives objects made by a spread a slow form, and lanes are read in the inner loop. */
function newLane(key: string, line: Line, shape: Shape): Lane {
  return {
    client: shape.client,
    sample: shape.sample,
    kinds: shape.kinds,
    amounts: shape.amounts,
    least: shape.least,
    layout: shape.layout,
    gpuModel: shape.gpuModel,
    ports: shape.ports,
    durationMs: shape.durationMs,
    together: shape.together,
    maxPerAgent: shape.maxPerAgent,
    isService: shape.isService,
    isProtected: shape.isProtected,
    lacks: shape.lacks,
    quotaRole: shape.quotaRole,
    key,
    sizeKey: JSON.stringify([shape.kinds, shape.least]),
    line,
    entries: [],
    excluded: NO_AGENTS,
    avoided: NO_AGENTS,
    mayAvoid: false,
    running: null,
    hasRoom: null,
    isFresh: true,
    search: null,
  };
}

/** REQUIRES: the entry is in no lane. */
export function joinLane(board: Board, entry: Entry, keys: LaneKeys): Lane {
  const lane = board.lanes.get(keys.lane) ?? newLane(keys.lane, lineFor(board, entry, keys), entry.shape);
  if (lane.entries.length === 0) {
    board.lanes.set(lane.key, lane);
    lane.line.lanes++;
  }

  entry.lane = lane;
  changeEntries(lane, (entries) => insert(lane, entries, entry));
  return lane;
}

/** Puts a request that has got or lost a claim where it belongs in its lane. Returns the position of the lane. */
export function reorder(entry: Entry): number {
  const lane = entry.lane!;
  return changeEntries(lane, (entries) => {
    remove(entries, entry);
    insert(lane, entries, entry);
  });
}

/** Returns the position of the lane in its queue afterwards. */
export function leaveLane(board: Board, entry: Entry): number {
  const lane = entry.lane!;
  entry.lane = null;
  const position = changeEntries(lane, (entries) => remove(entries, entry));
  if (lane.entries.length > 0) return position;

  const { line } = lane;
  const { queue } = line;
  board.lanes.delete(lane.key);
  if (--line.lanes === 0) board.lines.delete(line.key);
  if (queue.lanes.length > 0) return position;

  const ofRole = board.queuesOf.get(queue.client.role)!;
  board.queues.delete(queue.key);
  ofRole.delete(queue);
  if (ofRole.size === 0) board.queuesOf.delete(queue.client.role);
  return position;
}
