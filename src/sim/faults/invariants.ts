/**
 * Invariants that must hold after every event under any network fault, and those that must hold once the cluster is
 * quiet. Each check returns the violations; an empty list means that it passed.
 */
import { heldOn } from '../../master/core/preemption/room.js';
import type { AgentState, Task as AgentTask } from '../../agent/core/state.js';
import type { Agent, Framework, MasterState } from '../../master/core/state.js';
import { hasReleasedResources } from '../../master/core/tasks/tasks.js';
import { refusalOf } from '../../master/core/validation/refusal.js';
import { isTerminal } from '../../protocol/messages/task.js';
import { Resources } from '../../resources/resources.js';
import type { Cluster } from '../cluster/cluster.js';
import { printResources } from '../scenarios/names.js';
import { isSettled } from './task-record.js';

/** Checks the master's state against that of its allocator; O(agents × tasks and executors per agent). */
export function checkMaster(state: MasterState): string[] {
  const faults: string[] = [];
  for (const agent of state.agents.values()) faults.push(...checkAgentBooks(state, agent));
  faults.push(...checkOffers(state), ...checkTasks(state));
  const inAllocator = state.allocator.list();
  const lost = [
    ...inAllocator.agents.filter((id) => !state.agents.has(id as Agent['id'])),
    ...inAllocator.frameworks.filter((id) => !state.frameworks.has(id as Framework['id'])),
  ];
  faults.push(...lost.map((id) => `the allocator still has ${id}`));
  const broken = refusalOf(() => state.allocator.queue.checkInvariants());
  if (broken !== null) faults.push(broken);
  return faults;
}

/** Offered + allocated + free = total, in allocator and master, by framework and role. */
function checkAgentBooks(state: MasterState, agent: Agent): string[] {
  const view = state.allocator.agent(agent.id);
  const faults: string[] = [];
  const held = view.held.reduce((sum, one) => sum.plus(one.resources), Resources.EMPTY);
  const total = held.plus(view.available);
  // A new master accepts an agent as it is. Its tasks may exceed its total: one was ending while the previous master
  // offered its resources again.
  const isOverfull = agent.reregisteredMs !== null && !view.total.contains(held) && total.contains(view.total);
  if (!total.equals(view.total) && !isOverfull) {
    faults.push(`${agent.id}: held and free are ${printResources(total)} of ${printResources(view.total)}`);
  }
  if (!view.total.equals(agent.total)) faults.push(`${agent.id}: master and allocator differ in its total`);
  const books = new Map<string, Resources>();
  const book = (frameworkId: string, role: string, resources: Resources): void => {
    const key = `${frameworkId} in ${role}`;
    books.set(key, (books.get(key) ?? Resources.EMPTY).plus(resources));
  };
  for (const { frameworkId, role, resources } of heldOn(state, agent)) book(frameworkId, role, resources);
  for (const offer of agent.offers) book(offer.frameworkId, offer.role, offer.resources);
  for (const task of agent.tasks) {
    if (!hasReleasedResources(task.state)) book(task.framework.id, task.role, task.resources);
  }
  for (const executors of agent.executors.values()) {
    for (const executor of executors.values()) book(executor.framework.id, executor.role, executor.resources);
  }
  for (const { frameworkId, role, resources } of view.held) {
    const key = `${frameworkId} in ${role}`;
    const mine = books.get(key) ?? Resources.EMPTY;
    books.delete(key);
    if (!mine.equals(resources)) faults.push(`${agent.id}: ${key} ${differ(resources, mine)}`);
  }
  for (const [key, resources] of books) {
    if (!resources.isEmpty) faults.push(`${agent.id}: ${key} ${differ(Resources.EMPTY, resources)}`);
  }
  return faults;
}

function differ(held: Resources, booked: Resources): string {
  return `holds ${printResources(held)} in the allocator, but ${printResources(booked)} in the master`;
}

function checkOffers(state: MasterState): string[] {
  const faults: string[] = [];
  for (const offer of [...state.offers, ...state.optimistic.offers.values()]) {
    const { framework, agent } = offer;
    const table = offer.isOptimistic ? 'optimisticOffers' : 'offers';
    if (state.frameworks.get(framework.id) !== framework) faults.push(`${offer.id} is of a framework that is gone`);
    if (state.agents.get(agent.id) !== agent) faults.push(`${offer.id} is of an agent that is gone`);
    if (!framework[table].has(offer) || !agent[table].has(offer)) {
      faults.push(`${offer.id} is missing at its framework or agent`);
    }
    if (framework.link === null) faults.push(`${offer.id} is outstanding although its framework is disconnected`);
    if (!agent.active) faults.push(`${offer.id} is outstanding although its agent is not active`);
  }
  const counted = [...state.agents.values()].reduce((sum, agent) => sum + agent.offers.size, 0);
  if (counted !== state.offers.size) faults.push(`${state.offers.size} offers, but agents have ${counted}`);
  return faults;
}

function checkTasks(state: MasterState): string[] {
  const faults: string[] = [];
  for (const agent of state.agents.values()) {
    for (const task of agent.tasks) {
      if (task.agent !== agent) faults.push(`${task.id} refers to another agent`);
      if (state.frameworks.get(task.framework.id) !== task.framework) faults.push(`${task.id} has no framework`);
      if (task.framework.tasks.get(task.id) !== task) faults.push(`${task.id} is missing at its framework`);
    }
  }
  for (const framework of state.frameworks.values()) {
    for (const task of framework.tasks.values()) {
      if (task.agent?.tasks.has(task) !== true) faults.push(`${task.id} is missing at its agent`);
    }
  }
  return faults;
}

/** No task runs on two agents. */
export function checkAgents(cluster: Cluster): string[] {
  const places = new Map<string, string>();
  const faults: string[] = [];
  for (const { name, process } of cluster.agents.values()) {
    if (!process.alive) continue;
    for (const task of tasksOf(process.state)) {
      if (isTerminal(task.state)) continue;
      const key = `${task.executor.framework.id} ${task.id}`;
      const other = places.get(key);
      if (other !== undefined) faults.push(`task ${key} is on ${other} and on ${name}`);
      places.set(key, name);
    }
  }
  return faults;
}

export function tasksOf(state: AgentState): AgentTask[] {
  return [...state.frameworks.values()].flatMap((framework) => [...framework.tasks.values()]);
}

/** Protocol violations reported by frameworks, and failovers that frameworks were notified of but did not happen. */
export function checkFrameworks(cluster: Cluster): string[] {
  return [...cluster.frameworks].flatMap(([name, { state }]) => {
    const faults = state.complaints.map((text) => `${name}: ${text}`);
    if (state.goneBecause === 'Framework failed over') faults.push(`${name} was ended by a failover that was not made`);
    return faults;
  });
}

/**
 * Remaining work until the cluster is quiet: unfinished tasks of frameworks, unacknowledged updates, disagreement of
 * master and agents. It is a violation only if it remains. Tasks of agents that are gone for good stay unreachable.
 */
export function pendingWork(cluster: Cluster): string[] {
  const left: string[] = [];
  if (!cluster.masters.isOneLeading) left.push('no master leads');
  const master = cluster.master.state;
  for (const { cause } of master.preemption?.running ?? []) left.push(`room is held for ${cause.frameworkId}`);
  for (const id of master.recoveredAgents.keys()) left.push(`${id} has not reregistered`);
  for (const [name, { state, alive }] of cluster.frameworks) {
    if (!alive || state.gone) continue;
    if (!state.subscribed) left.push(`${name} is not subscribed`);
    for (const book of state.tasks.values()) {
      const isOver = book.state === 'TASK_UNREACHABLE' && !master.agents.has(book.agentId);
      if (isSettled(book) || isOver) continue;
      left.push(`${name} waits for the end of ${book.id} (${book.state}) on ${book.agentId}`);
    }
  }
  for (const { name, process } of cluster.agents.values()) {
    if (!process.alive) continue;
    const { id } = process.state.info;
    const agent = id === undefined ? undefined : master.agents.get(id);
    if (agent === undefined || agent.link === null) left.push(`${name} is not registered`);
    for (const task of tasksOf(process.state)) left.push(`${name} has ${task.id} (${task.stage} ${task.state})`);
    const masterTasks = [...(agent?.tasks ?? [])];
    for (const task of masterTasks) left.push(`master has ${task.id} (${task.state}) on ${name}`);
    for (const [framework, streams] of process.state.streams.byFramework) {
      for (const [taskId, stream] of streams) {
        if (stream.pending.length > 0) left.push(`${name} has undelivered updates of ${taskId} of ${framework}`);
      }
    }
  }
  return left;
}
