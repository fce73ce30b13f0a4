/** A summary of a master's state by object name, in parts that can be compared between two moments. */
import type { Agent, Framework, MasterState, Task } from '../../master/core/state.js';
import type { Resources } from '../../resources/resources.js';
import { printResources } from '../scenarios/names.js';
import type { MasterNames } from './master-names.js';

/** An object always has the same parts in the same order; each part is self-describing. */
export type StateSummary = ReadonlyMap<string, readonly string[]>;

/** Resources are immutable, and few objects change between two events. */
const printed = new WeakMap<Resources, string>();

function resourcesText(resources: Resources): string {
  let text = printed.get(resources);
  if (text === undefined) printed.set(resources, (text = printResources(resources)));
  return text;
}

function agentParts(state: MasterState, agent: Agent): string[] {
  const status = agent.link === null ? 'disconnected' : agent.active ? 'active' : 'inactive';
  const { available } = state.allocator.agent(agent.id);
  const amounts = [`total ${resourcesText(agent.total)}`, `free ${resourcesText(available)}`];
  return [`${agent.info.hostname} ${status}`, ...amounts];
}

const list = (items: Iterable<string>): string => [...items].join(' ') || '-';

function frameworkParts(framework: Framework): string[] {
  const inactiveStatus = framework.recovered ? 'recovered' : 'disconnected';
  const status = framework.link === null ? inactiveStatus : framework.active ? 'active' : 'inactive';
  const { suppressedRoles: suppressed } = framework;
  return [status, `roles ${list(framework.roles)}`, `suppressed ${list(suppressed)}`];
}

export function summarizeState(state: MasterState, names: MasterNames): StateSummary {
  const summary = new Map<string, readonly string[]>();
  const taskParts = (task: Task): string[] => {
    return [task.state, `on ${names.agent(task.agentId)}`, resourcesText(task.resources)];
  };
  for (const agent of state.agents.values()) {
    summary.set(`agent ${names.agent(agent.id)}`, agentParts(state, agent));
  }
  for (const id of state.recoveredAgents.keys()) summary.set(`agent ${names.agent(id)}`, ['recovered']);
  for (const id of state.unreachableAgents.keys()) summary.set(`agent ${names.agent(id)}`, ['unreachable']);
  for (const id of state.goneAgents.keys()) summary.set(`agent ${names.agent(id)}`, ['gone']);
  for (const framework of state.frameworks.values()) {
    const name = names.framework(framework.id);
    summary.set(`framework ${name}`, frameworkParts(framework));
    for (const task of framework.tasks.values()) summary.set(`task ${name}/${task.id}`, taskParts(task));
    for (const task of framework.unreachableTasks.values()) summary.set(`task ${name}/${task.id}`, taskParts(task));
  }
  for (const offer of [...state.optimistic.offers.values(), ...state.offers]) {
    const to = `to ${names.framework(offer.frameworkId)}${offer.role === '*' ? '' : ` for ${offer.role}`}`;
    const parts = [to, `on ${names.agent(offer.agentId)}`, resourcesText(offer.resources)];
    summary.set(`offer ${names.offer(offer.id)}`, parts);
  }
  for (const [role, weight] of state.weights) summary.set(`weight of ${role}`, [String(weight)]);
  for (const [role, { guarantees, limits }] of state.quotas) {
    summary.set(`quota of ${role}`, [JSON.stringify({ guarantees, limits })]);
  }
  return summary;
}

/** `+` for new, `-` for removed and `~` for changed objects. */
export function diffSummaries(before: StateSummary, after: StateSummary): string[] {
  const lines: string[] = [];
  for (const [name, parts] of after) {
    const old = before.get(name);
    if (old === undefined) lines.push(`+ ${name}: ${parts.join(', ')}`);
    else if (old.length !== parts.length) lines.push(`~ ${name}: ${old.join(', ')} => ${parts.join(', ')}`);
    else parts.forEach((part, i) => part !== old[i] && lines.push(`~ ${name}: ${old[i]} => ${part}`));
  }
  for (const [name, parts] of before) if (!after.has(name)) lines.push(`- ${name}: ${parts.join(', ')}`);
  return lines;
}
