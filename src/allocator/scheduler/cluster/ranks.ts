/**
 * The order in which agents are tried. A job takes the first one on which it fits, so agents with much of a scarce
 * resource come last, and stay free for the jobs that need them. The order of their registration plays no part.
 */
import { naturalKey } from '../../../base/natural-order.js';
import type { AgentRecord } from '../../agents/agent-record.js';
import type { Board, Row } from '../model.js';
import { sumOfPools } from './pools.js';

/** How much a resource counts, if not 1. Disks differ widely between machines, although few jobs ask for disk. */
const WEIGHTS: ReadonlyMap<string, number> = new Map([
  ['ports', 0],
  ['disk', 0.1],
]);

/** Fractions are added as whole numbers of this many parts, so that their sum does not depend on their order. */
const PARTS = 2 ** 40;

/** The id is the last tie-breaker, because it depends on the order of registration. */
export function sortKeyOf({ hostname, total, attributes, id }: AgentRecord): string {
  return [naturalKey(hostname), total.toString(), JSON.stringify(attributes), naturalKey(id)].join(' ');
}

/** Call it after agents have been added, removed or changed: each of these changes what is scarce. */
export function rankRows(board: Board): void {
  const { names, rowOf } = board;
  const amountOn = (row: Row, kind: number): number => sumOfPools(row.total, kind, names.length);

  // The former order is nearly right, which makes the sort fast.
  const kept = board.rows.filter((row) => rowOf.get(row.agent.index) === row);
  const rows = kept.concat([...rowOf.values()].filter(({ rank }) => Number.isNaN(rank)));
  const factors = names.map((name, kind) => {
    const total = rows.reduce((sum, row) => sum + amountOn(row, kind), 0);
    return total === 0 ? 0 : ((WEIGHTS.get(name) ?? 1) * PARTS) / total;
  });

  const gpus = names.indexOf('gpus');
  const scored = rows.map((row) => ({
    row,
    hasGpus: Number(gpus >= 0 && amountOn(row, gpus) > 0),
    scarcity: factors.reduce((sum, factor, kind) => sum + Math.round(factor * amountOn(row, kind)), 0),
  }));
  scored.sort((a, b) => a.hasGpus - b.hasGpus || a.scarcity - b.scarcity || (a.row.sortKey < b.row.sortKey ? -1 : 1));

  board.rows = scored.map(({ row }) => row);
  board.rows.forEach((row, at) => (row.rank = at));
}
