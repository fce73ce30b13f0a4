/**
 * /metrics/snapshot: the master's counters and gauges with Mesos' names, and the allocator's metrics. Gauges are
 * computed on request.
 */
import type { TaskState } from '../../../protocol/messages/task.js';
import { fromMilli } from '../../../resources/amount.js';
import { ACTIVE_STATES, COUNTER_NAMES, TERMINAL_STATES, reasonEntries } from '../counters.js';
import { disjointOffersOf } from '../offers/offer-table.js';
import { preemptionMetrics } from '../preemption/views.js';
import type { Agent, Framework, MasterState } from '../state.js';
import { withShared } from '../resource-sums.js';
import { totalOfAgents, usedInCluster } from '../usage.js';
import { waitingMetrics } from './why/waiting-metrics.js';

const RESOURCE_NAMES = ['cpus', 'gpus', 'mem', 'disk'] as const;

/**
 * Mesos dashboards expect these metrics, but they are always 0 in mete:
 * - The master has no event queue.
 * - Unreachable agents are not shut down. Mesos never increments the shutdown counters either.
 * - Connections are authenticated before their messages reach the master.
 * - HTTP responses are not cached.
 */
const ALWAYS_ZERO = [
  'event_queue_messages',
  'event_queue_dispatches',
  'event_queue_http_requests',
  'slave_shutdowns_scheduled',
  'slave_shutdowns_completed',
  'slave_shutdowns_canceled',
  'messages_authenticate',
  'http_cache_hits',
] as const;

type Metrics = Record<string, number>;
type Amounts = ReadonlyMap<string, number>;

/**
 * Yields all metrics in groups, so that the caller can pause in between. The cluster's metrics come first, then each
 * framework's. No metric appears in two groups. `atMs` is the current time.
 */
export function* viewMetrics(state: MasterState, atMs: number): Generator<Metrics> {
  const frameworks = [...state.frameworks.values()];
  yield clusterMetrics(state, atMs);
  for (const framework of frameworks) yield frameworkMetrics(framework);
  yield* waitingMetrics(state, atMs);
}

/** Metrics that are cheap for any cluster size, for frequent polling. */
export function viewQuickMetrics({ counters, allocator }: MasterState): Metrics {
  const metrics = allocator.runTimes();
  // The sums in `counters` omit shared resources, but are exact for cpus and memory: only volumes can be shared.
  for (const name of ['cpus', 'mem']) {
    amountsInto(metrics, `master/${name}`, name, counters.total.nonRevocable, counters.used.nonRevocable);
  }
  return metrics;
}

function clusterMetrics(state: MasterState, atMs: number): Metrics {
  const metrics: Metrics = {
    'master/uptime_secs': Math.max(0, atMs - state.settings.startMs) / 1000,
    'master/elected': state.electedMs === null ? 0 : 1,
    'master/outstanding_offers': disjointOffersOf(state).length,
    'master/slaves_unreachable': state.unreachableAgents.size,
  };
  for (const name of ALWAYS_ZERO) metrics[`master/${name}`] = 0;
  for (const name of COUNTER_NAMES) metrics[`master/${name}`] = state.counters.plain[name];
  for (const [name, count] of reasonEntries(state.counters)) metrics[`master/${name}`] = count;
  peersInto(metrics, 'slaves', [...state.agents.values()]);
  peersInto(metrics, 'frameworks', [...state.frameworks.values()]);
  tasksInto(metrics, state);
  operationsInto(metrics, state);
  resourcesInto(metrics, state);
  return Object.assign(metrics, state.allocator.metrics(), preemptionMetrics(state));
}

function peersInto(metrics: Metrics, name: string, peers: readonly (Agent | Framework)[]): void {
  const connected = peers.filter((peer) => peer.link !== null).length;
  const active = peers.filter((peer) => peer.active).length;
  metrics[`master/${name}_connected`] = connected;
  metrics[`master/${name}_disconnected`] = peers.length - connected;
  metrics[`master/${name}_active`] = active;
  metrics[`master/${name}_inactive`] = peers.length - active;
}

/** The metric name of a task state: `TASK_GONE_BY_OPERATOR` becomes `master/tasks_gone_by_operator`. */
function metricOf(taskState: TaskState): string {
  return `master/tasks_${taskState.slice('TASK_'.length).toLowerCase()}`;
}

function tasksInto(metrics: Metrics, state: MasterState): void {
  for (const taskState of ACTIVE_STATES) metrics[metricOf(taskState)] = 0;
  for (const taskState of TERMINAL_STATES) metrics[metricOf(taskState)] = state.counters.ended[taskState];
  let unreachable = 0;
  for (const framework of state.frameworks.values()) {
    unreachable += framework.unreachableTasks.size;
    const { live } = framework.counters;
    for (const taskState of ACTIVE_STATES) metrics[metricOf(taskState)]! += live[taskState];
  }
  metrics['master/tasks_unreachable'] = unreachable;
}

function operationsInto(metrics: Metrics, { counters }: MasterState): void {
  let finished = 0;
  let refused = 0;
  for (const [type, count] of Object.entries(counters.operationsFinished)) {
    const errors = counters.operationsRefused[type as keyof typeof counters.operationsRefused];
    if (count === 0 && errors === 0) continue;
    const prefix = `master/operations/${type.toLowerCase()}`;
    metrics[`${prefix}/total`] = count + errors;
    metrics[`${prefix}/finished`] = count;
    metrics[`${prefix}/error`] = errors;
    finished += count;
    refused += errors;
  }
  metrics['master/operations/total'] = finished + refused;
  metrics['master/operations/finished'] = finished;
  metrics['master/operations/error'] = refused;
}

function resourcesInto(metrics: Metrics, state: MasterState): void {
  const { agents, counters } = state;
  const total = withShared(counters.total, () => totalOfAgents(agents.values()));
  const used = withShared(counters.used, () => usedInCluster(state));
  for (const name of RESOURCE_NAMES) {
    amountsInto(metrics, `master/${name}`, name, total.nonRevocable, used.nonRevocable);
    amountsInto(metrics, `master/${name}_revocable`, name, total.revocable, used.revocable);
  }
}

function amountsInto(metrics: Metrics, prefix: string, name: string, totals: Amounts, uses: Amounts): void {
  const total = totals.get(name) ?? 0;
  const used = uses.get(name) ?? 0;
  metrics[`${prefix}_total`] = fromMilli(total);
  metrics[`${prefix}_used`] = fromMilli(used);
  metrics[`${prefix}_percent`] = total === 0 ? 0 : used / total;
}

/** Percent-encodes a name. Lone surrogates are replaced first: JSON allows them, but `encodeURIComponent` throws. */
function encodedName(name: string): string {
  return encodeURIComponent(name.replace(/\p{Surrogate}/gu, '\ufffd'));
}

/** Metrics of one framework; its name is percent-encoded, since it may contain slashes. */
function frameworkMetrics(framework: Framework): Metrics {
  const metrics: Metrics = {};
  const { counters, id, info } = framework;
  const prefix = `master/frameworks/${encodedName(info.name)}/${id}`;
  metrics[`${prefix}/subscribed`] = framework.link === null ? 0 : 1;
  tableInto(metrics, `${prefix}/calls`, counters.calls);
  const { EXECUTOR_MESSAGE: MESSAGE, ...events } = counters.events;
  tableInto(metrics, `${prefix}/events`, { ...events, MESSAGE });
  tableInto(metrics, `${prefix}/operations`, counters.operations);
  metrics[`${prefix}/offers/sent`] = counters.offersSent;
  metrics[`${prefix}/offers/accepted`] = counters.offersAccepted;
  metrics[`${prefix}/offers/declined`] = counters.offersDeclined;
  metrics[`${prefix}/offers/rescinded`] = counters.offersRescinded;
  for (const taskState of TERMINAL_STATES) {
    metrics[`${prefix}/tasks/terminal/${taskState.toLowerCase()}`] = counters.ended[taskState];
  }
  for (const taskState of ACTIVE_STATES) {
    metrics[`${prefix}/tasks/active/${taskState.toLowerCase()}`] = counters.live[taskState];
  }
  for (const role of framework.roles) {
    metrics[`${prefix}/roles/${role}/suppressed`] = framework.suppressedRoles.has(role) ? 1 : 0;
  }
  return metrics;
}

/** Adds a metric `<prefix>/<key>` for each counter in `table`, and a metric `<prefix>` with their sum. */
function tableInto(metrics: Metrics, prefix: string, table: Readonly<Record<string, number>>): void {
  let sum = 0;
  for (const [type, count] of Object.entries(table)) {
    metrics[`${prefix}/${type.toLowerCase()}`] = count;
    sum += count;
  }
  metrics[prefix] = sum;
}
