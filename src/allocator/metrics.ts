/** The allocator's metrics under Mesos' names, computed when they are read. Percentiles are of the latest runs. */
import { timerMetrics } from '../base/timer-metrics.js';
import { fromMilli } from '../resources/amount.js';
import { Resources } from '../resources/resources.js';
import { isDefaultQuota } from './roles/role-tree.js';
import { sendTotals } from './program/send.js';
import type { AllocatorState } from './state.js';

const PREFIX = 'allocator/mesos';

/** Reads a sorter node from the engine: its share, its grants, and then its amount of each kind. */
function readNode(state: AllocatorState, node: number): Float64Array {
  const { program } = state;
  sendTotals(state);
  program.flush();
  const nodeValues = new Float64Array(2 + program.engine.kinds);
  program.engine.readNode(node, nodeValues);
  return nodeValues;
}

/** Scalar thousandths of one kind that a role (itself, not its subroles) has offered or allocated. */
function roleAmount(state: AllocatorState, role: string, name: string): number {
  if (!state.roleSorter.has(role)) return 0;
  const kind = state.encoding.kindIfKnown(name);
  if (kind === undefined) return 0;
  return readNode(state, state.roleSorter.leafOf(role).id)[2 + kind]!;
}

/** Thousandths of one kind held by frameworks that have not been added yet; shared resources count once. */
function unclaimedAmount(state: AllocatorState, name: string): number {
  let sum = 0;
  for (const agent of new Set([...state.unclaimed.values()].flatMap((agents) => [...agents]))) {
    const known = agent.holdings.reduce((all, held) => all.plus(held), Resources.EMPTY);
    const unclaimed = agent.unclaimed.reduce((all, used) => all.plus(used.resources), Resources.EMPTY);
    sum += known.plus(unclaimed).get(name) - known.get(name);
  }
  return sum;
}

function resourceMetrics(state: AllocatorState, metrics: Record<string, number>): void {
  const root = readNode(state, state.roleSorter.root.id);
  const totals = state.totals.amounts();
  const names = new Set(['cpus', 'mem', 'disk', ...totals.keys()]);
  for (const name of names) {
    const kind = state.encoding.kindIfKnown(name);
    metrics[`${PREFIX}/resources/${name}/total`] = fromMilli(totals.get(name) ?? 0);
    const used = kind === undefined ? 0 : root[2 + kind]!;
    metrics[`${PREFIX}/resources/${name}/offered_or_allocated`] = fromMilli(used + unclaimedAmount(state, name));
  }
}

/** Shares exist only in DRF sorters, not in random ones. */
function shareMetrics(state: AllocatorState, metrics: Record<string, number>): void {
  if (state.settings.roleSorter === 'random') return;
  for (const role of state.roles.values()) {
    const nodeValues = readNode(state, state.roleSorter.leafOf(role.name).id);
    metrics[`${PREFIX}/roles/${role.name}/shares/dominant`] = nodeValues[0]!;
    if (state.usage === null) continue;
    metrics[`${PREFIX}/roles/${role.name}/shares/usage`] = state.usage.roles.get(role.name)?.usage ?? 0;
  }
}

function roleMetrics(state: AllocatorState, metrics: Record<string, number>): void {
  for (const role of state.roleTree.roles()) {
    let filters = 0;
    for (const { index } of state.roles.get(role.name)?.clients ?? []) filters += state.clients.filters[index]!;
    metrics[`${PREFIX}/offer_filters/roles/${role.name}/active`] = filters;
    if (isDefaultQuota(role.quota)) continue;
    const prefix = `${PREFIX}/quota/roles/${role.name}/resources`;
    const { guarantees, limits } = role.quota;
    for (const [name, amount] of guarantees) metrics[`${prefix}/${name}/guarantee`] = fromMilli(amount);
    for (const [name, amount] of limits) metrics[`${prefix}/${name}/limit`] = fromMilli(amount);
    for (const name of new Set([...guarantees.keys(), ...limits.keys()])) {
      metrics[`${prefix}/${name}/offered_or_allocated`] = fromMilli(roleAmount(state, role.name, name));
    }
  }
}

/** All metrics by name. Amounts are in units, durations in milliseconds. */
export function collectMetrics(state: AllocatorState): Record<string, number> {
  const metrics: Record<string, number> = {
    [`${PREFIX}/allocation_runs`]: state.runsMade,
    [`${PREFIX}/event_queue_dispatches`]: state.pending ? 1 : 0,
  };
  resourceMetrics(state, metrics);
  shareMetrics(state, metrics);
  roleMetrics(state, metrics);
  return Object.assign(metrics, collectRunTimes(state));
}

/** Duration and delay of the latest runs: the metrics that stay cheap in a large cluster. */
export function collectRunTimes({ times }: AllocatorState): Record<string, number> {
  // The metrics are left out until at least two runs have been timed.
  if (times.runMs.length < 2) return {};
  const runs = timerMetrics(`${PREFIX}/allocation_run_ms`, times.runMs);
  return { ...runs, ...timerMetrics(`${PREFIX}/allocation_run_latency_ms`, times.latencyMs) };
}
