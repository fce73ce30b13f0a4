/**
 * Invariants of a master after every event: references are consistent in both directions, and the allocator's
 * allocation on an agent equals its offers, active tasks and executors.
 */
import assert from 'node:assert/strict';
import { heldOn } from '../../src/master/core/preemption/room.js';
import type { Agent, Framework, MasterState } from '../../src/master/core/state.js';
import { hasReleasedResources } from '../../src/master/core/tasks/tasks.js';
import { type Sums, withShared } from '../../src/master/core/resource-sums.js';
import { totalOfAgents, usedOnAgent } from '../../src/master/core/usage.js';
import { TASK_STATES, type TaskState } from '../../src/protocol/messages/task.js';
import { Resources } from '../../src/resources/resources.js';

const STATES = Object.keys(TASK_STATES) as TaskState[];

/** `assert.deepEqual` for maps of primitive values. That is slow after every event, so it only reports a difference. */
function assertSameEntries<T>(actual: ReadonlyMap<string, T>, expected: ReadonlyMap<string, T>, what: string): void {
  let isSame = actual.size === expected.size;
  for (const [key, value] of actual) isSame &&= expected.get(key) === value;

  if (!isSame) assert.deepEqual(actual, expected, what);
}

export function checkInvariants(state: MasterState): void {
  const { agents: present, recoveredAgents, unreachableAgents, goneAgents, deactivatedAgents } = state;
  const ids = [present, recoveredAgents, unreachableAgents, goneAgents].flatMap((map) => [...map.keys()]);
  assert.equal(new Set(ids).size, ids.length, 'an agent is in one state');
  for (const id of state.draining.keys()) assert.ok(deactivatedAgents.has(id), `${id} drains and is deactivated`);
  for (const id of deactivatedAgents) assert.ok(ids.includes(id) && !goneAgents.has(id), `${id} is deactivated`);
  for (const id of state.unreachableInfos.keys()) assert.ok(unreachableAgents.has(id), `${id} is unreachable`);
  for (const id of state.removals.waiting.keys()) assert.ok(present.has(id) || recoveredAgents.has(id), `${id} waits`);
  for (const id of state.agentPrincipals.keys()) {
    // It is known before the registry has admitted the agent.
    assert.ok(ids.includes(id) || state.stores.size > 0, `the id ${id} belongs to a principal`);
  }
  for (const agent of state.agentsByAddress.values()) assert.equal(present.get(agent.id), agent);
  assert.equal(state.drainCandidates.size, 0, 'drains are continued at the end of the event');
  checkFlow(state);
  for (const [id, framework] of state.completedFrameworks) {
    assert.ok(!state.frameworks.has(id) && framework.unregisteredMs !== null, `${id} is completed`);
    const { tasks, unreachableTasks, operations, executors, offers, inverseOffers } = framework;
    const left = [tasks, unreachableTasks, operations, executors, offers, inverseOffers].map(({ size }) => size);
    assert.deepEqual(left, [0, 0, 0, 0, 0, 0], `${id} has nothing left`);
  }
  for (const framework of state.frameworks.values()) checkFramework(state, framework);
  for (const agent of state.agents.values()) checkAgent(state, agent);
  for (const offer of state.offers) {
    const { id } = offer;
    assert.ok(offer.framework.offers.has(offer) && offer.agent.offers.has(offer), `offer ${id} of framework and agent`);
    assert.equal(state.agents.get(offer.agentId), offer.agent);
    assert.equal(state.frameworks.get(offer.frameworkId), offer.framework);
  }
  for (const offer of state.inverseOffers.values()) {
    assert.ok(offer.framework.inverseOffers.has(offer) && offer.agent.inverseOffers.has(offer), offer.id);
  }
  for (const [id, link] of state.links) {
    const { owner } = link;
    if (owner?.type === 'framework') assert.equal(owner.framework.link, id);
    if (owner?.type === 'agent') assert.equal(owner.agent.link, id);
  }
  checkSums(state);
  const { agents, frameworks } = state.allocator.list();
  assert.deepEqual(agents.sort(), [...state.agents.keys()].sort());
  assert.deepEqual(frameworks.sort(), [...state.frameworks.keys()].sort());
}

/** The running sums equal the sums of the current items. */
function checkSums(state: MasterState): void {
  const used = Resources.of([...state.agents.values()].flatMap((agent) => usedOnAgent(agent).lots));
  checkSum(state.counters.used, used, 'what is used');
  for (const framework of [...state.frameworks.values(), ...state.completedFrameworks.values()]) checkUse(framework);
  checkSum(state.counters.total, totalOfAgents(state.agents.values()), 'what agents have');
  for (const { id, tasks, counters } of [...state.frameworks.values(), ...state.completedFrameworks.values()]) {
    const counts = new Map<TaskState, number>();
    for (const task of tasks.values()) counts.set(task.state, (counts.get(task.state) ?? 0) + 1);

    const wrong = STATES.find((name) => counters.live[name] !== (counts.get(name) ?? 0));
    if (wrong !== undefined) assert.equal(counters.live[wrong], counts.get(wrong) ?? 0, `${wrong} of ${id}`);
  }
}

function checkUse({ id, tasks, executors, counters }: Framework): void {
  const expected = new Map<string, Resources>();
  const running = [...tasks.values()].filter((task) => !hasReleasedResources(task.state));
  for (const { role, resources } of [...running, ...executors]) {
    if (!resources.isEmpty) expected.set(role, resources.plus(expected.get(role) ?? Resources.EMPTY));
  }

  assert.equal(counters.usedByRole.size, expected.size, `the roles that ${id} uses`);
  for (const [role, resources] of expected) {
    assert.ok(counters.usedByRole.get(role)?.total().equals(resources), `what ${id} uses in ${role}`);
  }
}

function checkSum(sums: Sums, all: Resources, what: string): void {
  const amounts = (revocable: boolean): Map<string, number> => {
    const kinds = new Map<string, number>();
    for (const { descriptor, amountMilli, copies } of all.lots) {
      if (descriptor.type !== 'SCALAR' || descriptor.revocable !== revocable) continue;
      kinds.set(descriptor.name, (kinds.get(descriptor.name) ?? 0) + amountMilli * (descriptor.shared ? 1 : copies));
    }
    return kinds;
  };
  const shown = (of: ReadonlyMap<string, number>) => new Map([...of].filter(([, sum]) => sum !== 0));
  const { nonRevocable, revocable } = withShared(sums, () => all);
  assertSameEntries(shown(nonRevocable), amounts(false), what);
  assertSameEntries(shown(revocable), amounts(true), `${what} and may be taken back`);
}

function checkFlow({ flow, frameworks, optimistic }: MasterState): void {
  // Each framework could use all of its offers together.
  for (const agent of new Set([...optimistic.offers.values()].map((offer) => offer.agent))) {
    for (const { framework, id } of agent.optimisticOffers) {
      assert.ok(framework.active && agent.active, `${id} is open, so its framework and agent are active`);

      let unused = agent.total.minus(usedOnAgent(agent).nonShared());
      for (const offer of [...agent.optimisticOffers, ...agent.offers]) {
        if (offer.framework !== framework || offer.isForDemand) continue;
        assert.ok(unused.contains(offer.resources), `${offer.id} overlaps a task, or an offer of its framework`);
        unused = unused.minus(offer.resources.nonShared());
      }
    }
  }

  for (const id of flow.stating) assert.ok(frameworks.get(id)?.active, `${id} may take offers, so it is active`);

  for (const { frameworkId, client, state, bucket, skipped } of flow.recipients.values()) {
    const { active, suppressedRoles, offers } = frameworks.get(frameworkId)!;
    assert.ok(active && !suppressedRoles.has(client.role.name) && client.demand === null, `${frameworkId} is paced`);
    assert.ok(state !== 'awaiting' || offers.size > 0, `${frameworkId} is awaited, so it has offers`);
    assert.ok(!Number.isNaN(bucket.tokens));
    for (const agentId of skipped)
      assert.ok(flow.rotations.has(agentId), `${agentId} is skipped, so it has a rotation`);
  }
}

function checkFramework(state: MasterState, framework: Framework): void {
  const { id, settings } = { id: framework.id, settings: state.settings };
  assert.equal(state.allocator.framework(id).active, framework.active);
  if (framework.link !== null) {
    const owner = state.links.get(framework.link)?.owner;
    assert.ok(owner?.type === 'framework' && owner.framework === framework, `${id} owns its link`);
  } else {
    assert.equal(framework.active, false, `${id} is disconnected and active`);
    assert.equal(framework.offers.size, 0, `${id} is disconnected and has offers`);
  }
  assert.ok(!state.removedFrameworkIds.has(id) && framework.unregisteredMs === null, `${id} is not removed`);
  if (framework.recovered) assert.equal(framework.link, null, `${id} has not subscribed`);
  for (const role of framework.demandRoles) assert.ok(framework.roles.has(role), `${id} states demand in ${role}`);
  for (const [operationId, operation] of framework.operations) {
    assert.ok([...operation.agent.operations.values()].includes(operation), `operation ${operationId} is on its agent`);
    assert.equal(state.agents.get(operation.agent.id), operation.agent);
  }
  for (const offer of framework.inverseOffers) assert.equal(state.inverseOffers.get(offer.id), offer);
  for (const task of framework.unreachableTasks.values()) {
    assert.ok(state.unreachableOwners.get(task.agentId)?.has(id), `task ${task.id} can be found by its agent`);
    assert.equal(task.agent, null);
  }
  for (const task of framework.tasks.values()) {
    assert.ok(task.agent?.tasks.has(task), `task ${task.id} is on its agent`);
    assert.equal(state.agents.get(task.agentId), task.agent);
    assert.ok(!framework.unreachableTasks.has(task.id), `task ${task.id} is unreachable`);
  }
  for (const offer of framework.offers) assert.equal(state.offers.get(offer.id), offer);
  for (const executor of framework.executors) {
    assert.equal(executor.agent.executors.get(id)?.get(executor.info.executorId), executor);
  }
  assert.ok(framework.completedTasks.size <= settings.maxCompletedTasksPerFramework);
  assert.ok(framework.unreachableTasks.size <= settings.maxUnreachableTasksPerFramework);
}

function checkAgent(state: MasterState, agent: Agent): void {
  const view = state.allocator.agent(agent.id);
  assert.equal(String(view.total), String(agent.total), `total of ${agent.id}`);
  assert.equal(view.active, agent.active);
  const isClosed = state.deactivatedAgents.has(agent.id) || (agent.rejectsTasks && agent.tasks.size > 0);
  assert.equal(agent.active, agent.link !== null && !isClosed, `${agent.id} is active`);
  if (agent.link === null) {
    assert.equal(agent.offers.size, 0, `${agent.id} is disconnected and offered`);
  }
  for (const operation of agent.operations.values()) {
    assert.equal(operation.framework.operations.get(operation.id), operation, `operation ${operation.id}`);
  }
  for (const offer of agent.inverseOffers) assert.equal(state.inverseOffers.get(offer.id), offer);
  const expected = new Map<string, Resources>();
  const add = (framework: { id: string }, role: string, resources: Resources): void => {
    if (resources.isEmpty) return;
    const key = `${framework.id} ${role}`;
    expected.set(key, (expected.get(key) ?? Resources.EMPTY).plus(resources));
  };
  for (const task of agent.tasks) {
    assert.equal(task.framework.tasks.get(task.id), task, `task ${task.id} is its framework's`);
    if (!hasReleasedResources(task.state)) add(task.framework, task.role, task.resources);
  }
  for (const executors of agent.executors.values()) {
    for (const { framework, role, resources } of executors.values()) add(framework, role, resources);
  }
  for (const { frameworkId: id, role, resources } of heldOn(state, agent)) add({ id }, role, resources);
  for (const offer of agent.offers) {
    assert.equal(state.offers.get(offer.id), offer);
    add(offer.framework, offer.role, offer.resources);
  }
  const held = new Map<string, string>();
  for (const { frameworkId, role, resources } of view.held) held.set(`${frameworkId} ${role}`, String(resources));
  const wanted = new Map([...expected].map(([key, resources]) => [key, String(resources)]));
  assertSameEntries(held, wanted, `allocated on ${agent.id}`);
}
