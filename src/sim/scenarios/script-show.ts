/** The views of the `show` command: agents, offers, tasks, frameworks, registry and remaining work. */
import { sortedNaturally } from '../../base/natural-order.js';
import type { Agent, Framework } from '../../master/core/state.js';
import { hasReleasedResources } from '../../master/core/tasks/tasks.js';
import { Resources } from '../../resources/resources.js';
import { pendingWork, tasksOf } from '../faults/invariants.js';
import { printResources } from './names.js';
import type { Scenario } from './scenario.js';
import { disjointOffersOf, openOffersOf } from '../../master/core/offers/offer-table.js';

function sum(items: Iterable<{ readonly resources: Resources }>): Resources {
  let total = Resources.EMPTY;
  for (const { resources } of items) total = total.plus(resources);
  return total;
}

function showAgents(scenario: Scenario): string[] {
  const { state } = scenario.cluster.master;
  const lines = [...state.agents.values()].map((agent: Agent) => {
    const executors = [...agent.executors.values()].flatMap((of) => [...of.values()]);
    const allocated = sum([...[...agent.tasks].filter((task) => !hasReleasedResources(task.state)), ...executors]);
    const offers = disjointOffersOf(agent);
    const available = state.allocator.agent(agent.id).available.minus(sum(offers.filter((one) => one.isOptimistic)));
    const parts = [
      `total ${printResources(agent.total)}`,
      `allocated ${printResources(allocated)}`,
      `offered ${printResources(sum(offers))}`,
      `free ${printResources(available)}`,
    ];
    const status = agent.link === null ? 'disconnected' : agent.active ? 'active' : 'inactive';
    return `agent ${scenario.names.agent(agent.id)} ${status}: ${parts.join(', ')}`;
  });
  for (const id of state.recoveredAgents.keys()) lines.push(`agent ${scenario.names.agent(id)} recovered`);
  for (const id of state.goneAgents.keys()) lines.push(`agent ${scenario.names.agent(id)} gone`);
  for (const id of state.unreachableAgents.keys()) lines.push(`agent ${scenario.names.agent(id)} unreachable`);
  return lines;
}

function showFrameworks(scenario: Scenario): string[] {
  const { state } = scenario.cluster.master;
  const lines = [...state.frameworks.values()].map((framework: Framework) => {
    const inactiveStatus = framework.recovered ? 'recovered' : 'disconnected';
    const status = framework.link === null ? inactiveStatus : framework.active ? 'active' : 'inactive';
    const counts = [`${framework.tasks.size} tasks`, `${openOffersOf(framework).length} offers`];
    return `framework ${scenario.names.framework(framework.id)} ${status}: ${counts.join(', ')}`;
  });
  for (const id of state.completedFrameworks.keys()) lines.push(`framework ${scenario.names.framework(id)} completed`);
  return lines;
}

function showOffers(scenario: Scenario): string[] {
  const { names } = scenario;
  const { offers, optimistic } = scenario.cluster.master.state;
  const open = [...optimistic.offers.values(), ...offers];
  return sortedNaturally(open, ({ id }) => id).map((offer) => {
    const id = names.offer(offer.id);
    const to = names.framework(offer.frameworkId);
    return `offer ${id} to ${to}: ${names.agent(offer.agentId)} ${printResources(offer.resources)}`;
  });
}

/** One line per task: its state at the master, the agent and the framework. */
function showTasks(scenario: Scenario): string[] {
  const { cluster, names } = scenario;
  const rows = new Map<string, { master: string; agent: string; framework: string }>();
  const row = (framework: string, id: string): { master: string; agent: string; framework: string } => {
    const key = `${names.framework(framework)} ${id}`;
    const found = rows.get(key) ?? { master: '-', agent: '-', framework: '-' };
    rows.set(key, found);
    return found;
  };
  for (const { state } of cluster.frameworks.values()) {
    for (const record of state.tasks.values()) row(state.id ?? '', record.id).framework = record.state;
  }
  for (const framework of cluster.master.state.frameworks.values()) {
    for (const task of framework.tasks.values()) row(framework.id, task.id).master = task.state;
    for (const task of framework.unreachableTasks.values()) row(framework.id, task.id).master = `(${task.state})`;
  }
  for (const { name, process } of cluster.agents.values()) {
    if (!process.alive) continue;
    for (const task of tasksOf(process.state)) row(task.executor.framework.id, task.id).agent = `${name} ${task.state}`;
  }
  return [...rows].map(([key, of]) => `task ${key}: master ${of.master}, agent ${of.agent}, framework ${of.framework}`);
}

/** The content of the registry. */
function showRegistry(scenario: Scenario): string[] {
  const { agents, unreachable, gone, deactivated, weights, quotas } = scenario.cluster.masters.disk.view;
  const named = (ids: Iterable<string>): string => [...ids].map((id) => scenario.names.agent(id)).join(' ') || '-';
  const parts = [
    `agents ${named(agents.keys())}`,
    `unreachable ${named(unreachable.keys())}`,
    `gone ${named(gone.keys())}`,
    `deactivated ${named(deactivated)}`,
    `weights ${JSON.stringify([...weights])}`,
    `quotas ${[...quotas.keys()].join(' ') || '-'}`,
  ];
  return [`registry: ${parts.join(', ')}`];
}

function showLeft(scenario: Scenario): string[] {
  const left = pendingWork(scenario.cluster);
  return left.length === 0 ? ['quiet'] : left.map((text) => `left: ${text}`);
}

export const SHOWS: Readonly<Record<string, (scenario: Scenario) => string[]>> = {
  agents: showAgents,
  frameworks: showFrameworks,
  offers: showOffers,
  tasks: showTasks,
  registry: showRegistry,
  left: showLeft,
};
