/**
 * /overview: a summary of the cluster whose size does not depend on the number of agents and tasks. Not part of Mesos;
 * the web UI polls it.
 */
import { fromMilli } from '../../../resources/amount.js';
import { resourceModel } from '../../../resources/print-model.js';
import type { FrameworkJson, OverviewFields } from '../../../protocol/master-responses.js';
import type { TaskState } from '../../../protocol/messages/task.js';
import { ACTIVE_STATES, TERMINAL_STATES, type FrameworkCounters } from '../counters.js';
import type { Framework, MasterState } from '../state.js';
import { emptySums, addSums, withShared } from '../resource-sums.js';
import { totalOfAgents, usedInCluster } from '../usage.js';
import { demandFields } from './demand.js';
import { frameworkFields } from './frameworks.js';
import { seconds } from './json.js';
import { printViews, printWithLists } from './print.js';
import { type Visibility, visibleItems } from './visibility.js';
import { isOutOfContact } from '../agents/pings.js';

type Tasks = Pick<Framework, 'unreachableTasks'> & { readonly counters: Pick<FrameworkCounters, 'live' | 'ended'> };

/** Number of tasks by state, including terminated ones. */
function countsOf(frameworks: Iterable<Tasks>): Record<TaskState, number> {
  const states = [...ACTIVE_STATES, 'TASK_UNREACHABLE', ...TERMINAL_STATES] as const;
  const counts = Object.fromEntries(states.map((state) => [state, 0])) as Record<TaskState, number>;
  for (const { counters, unreachableTasks } of frameworks) {
    for (const state of ACTIVE_STATES) counts[state] += counters.live[state];
    for (const state of TERMINAL_STATES) counts[state] += counters.ended[state];
    counts.TASK_UNREACHABLE += unreachableTasks.size;
  }
  return counts;
}

/** Total, allocated and offered amounts by resource name, without revocable resources. */
function viewResources(state: MasterState): OverviewFields['resources'] {
  const { agents, counters, offers } = state;
  const offered = emptySums();
  for (const { resources } of offers) addSums(offered, resources, 1);
  const total = withShared(counters.total, () => totalOfAgents(agents.values())).nonRevocable;
  const allocated = withShared(counters.used, () => usedInCluster(state)).nonRevocable;
  const kinds = new Set(['cpus', 'mem', 'disk', 'gpus', ...total.keys()]);
  const amount = (amounts: ReadonlyMap<string, number>, kind: string): number => fromMilli(amounts.get(kind) ?? 0);
  return Object.fromEntries(
    [...kinds].map((kind) => [
      kind,
      { total: amount(total, kind), allocated: amount(allocated, kind), offered: amount(offered.nonRevocable, kind) },
    ]),
  );
}

/** Counts the agents by state, each agent once. An agent that has finished draining counts as `inactive`. */
function viewAgentCounts({
  agents,
  draining,
  unreachableAgents,
  recoveredAgents,
}: MasterState): OverviewFields['agents'] {
  const counts = { active: 0, inactive: 0, draining: 0 };
  for (const { id, active } of agents.values()) {
    const isDraining = draining.size > 0 && draining.get(id)?.info.state === 'DRAINING';
    counts[isDraining ? 'draining' : active ? 'active' : 'inactive']++;
  }
  return { ...counts, unreachable: unreachableAgents.size, awaited: recoveredAgents.size };
}

/**
 * Prints the response of /overview in chunks. `atMs` is the current time, `program` is the version of mete, and `more`
 * has extra fields to include. The counts of terminated tasks cover the time since the master started.
 */
export function printOverview(
  state: MasterState,
  atMs: number,
  visibility: Visibility = null,
  program: string = '',
  more: Pick<OverviewFields, 'journal'> = {},
): Generator<string> {
  const { masterInfo, startMs, cluster } = state.settings;
  const active = visibleItems(visibility, 'framework', state.frameworks.values());
  const completed = visibleItems(visibility, 'framework', state.completedFrameworks.values());
  const counts = countsOf([...active, ...completed]);
  // Prefer the cluster-wide counters of ended tasks, because they also cover frameworks that are no longer listed. ACLs
  // cannot filter these counters, so use them only if the viewer may see everything.
  if (visibility === null) for (const taskState of TERMINAL_STATES) counts[taskState] = state.counters.ended[taskState];
  const silent = [...state.agents.values()].filter(isOutOfContact).length;
  const full = [...state.agents.values()].filter(({ hasDiskPressure }) => hasDiskPressure).length;
  const head: OverviewFields = {
    now: seconds(atMs),
    ...(cluster === undefined ? {} : { cluster }),
    id: masterInfo.id,
    version: masterInfo.version ?? '',
    mete_version: program,
    hostname: masterInfo.hostname ?? '',
    port: masterInfo.port,
    pid: masterInfo.pid ?? '',
    start_time: seconds(startMs),
    elected_time: seconds(state.electedMs ?? 0),
    agents: viewAgentCounts(state),
    ...(full === 0 ? {} : { disk_pressure_agents: full }),
    ...(silent === 0 ? {} : { silent_agents: silent }),
    tasks: counts,
    resources: viewResources(state),
    offers: state.offers.size + state.optimistic.offers.size,
    ...more,
  };
  const view = (framework: Framework): FrameworkJson =>
    Object.assign(frameworkFields(framework), demandFields(state, framework), {
      tasks: countsOf([framework]),
      used_by_role: Object.fromEntries(
        [...framework.counters.usedByRole].map(([role, sum]) => [role, resourceModel(sum.total())]),
      ),
    });
  return printWithLists(() => JSON.stringify(head), {
    frameworks: printViews(active, view),
    completed_frameworks: printViews(completed, view),
  });
}
