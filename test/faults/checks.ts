/**
 * Checks after each fault: the task statuses of the framework, the state of masters, agents and registry, and the logs
 * of the masters.
 */
import assert from 'node:assert/strict';
import type { AgentView } from '../e2e/cluster.js';
import { waitFor } from '../e2e/ground.js';
import { isTerminal, type TaskState } from '../../src/protocol/messages/task.js';
import type { FaultCluster } from './cluster.js';
import type { Witness, Witnessed } from './framework.js';

const textOf = (tasks: readonly Witnessed[]): string =>
  tasks.map(({ taskId, statuses }) => `${taskId}: ${statuses.map(({ state }) => state).join(' ')}`).join('\n');

/** The terminal statuses of these tasks with reason and message. */
export function endsOf(witness: Witness, taskIds: Iterable<string>): string {
  const ends = [...taskIds].flatMap((taskId) => {
    const last = witness.tasks.get(taskId)?.statuses.at(-1);
    if (last === undefined || !isTerminal(last.state)) return [];
    return [`${taskId}: ${last.state} ${last.reason ?? ''} on ${last.agentId}: ${last.message ?? ''}`];
  });
  return ends.join('\n');
}

/** Running long tasks, with their agents. */
export function runningLong(witness: Witness): Map<string, string> {
  const running = witness.open().filter(({ isLong, statuses }) => isLong && statuses.at(-1)?.state === 'TASK_RUNNING');
  return new Map(running.map(({ taskId, statuses }) => [taskId, statuses.at(-1)!.agentId!]));
}

/** Waits until so many long tasks run. */
export async function longTasksRun(witness: Witness, count: number): Promise<void> {
  await waitFor(
    'the long tasks to run',
    () => runningLong(witness).size === count,
    () => textOf(witness.open()),
  );
}

/** Each task has at most one terminal status, and none after it. */
export function checkStatuses(witness: Witness): void {
  for (const task of witness.tasks.values()) {
    const ends = task.statuses.findIndex(({ state }) => isTerminal(state));
    if (ends >= 0) assert.equal(ends, task.statuses.length - 1, `statuses after the terminal one: ${textOf([task])}`);
  }
}

/**
 * How long the framework may have a wrong state of a task: every minute its driver reconciles tasks without a status
 * for a minute. So it detects a launch that was lost with its agent even after a failover of the master.
 */
const AGREEMENT_MS = 150_000;

/** Framework and master have the same running tasks on the same agents. */
export async function checkAgreement(cluster: FaultCluster, witness: Witness): Promise<void> {
  const held = async (): Promise<readonly string[]> => {
    const { frameworks } = await cluster.state();
    const known = frameworks.find(({ id }) => id === witness.driver.frameworkId)?.tasks ?? [];
    const live = known.filter(({ state }) => !isTerminal(state as TaskState));
    return live.map(({ id, slave_id: agentId, state }) => `${id} ${state} on ${agentId}`).sort();
  };
  const mine = (): string[] => [...runningLong(witness)].map(([id, agent]) => `${id} TASK_RUNNING on ${agent}`).sort();
  const agrees = async (): Promise<boolean> =>
    mine().join() === (await held()).join() && witness.open().length === mine().length;
  const seen = async (): Promise<unknown> => [await held(), textOf(witness.open())];
  await waitFor('framework and master to agree', agrees, seen, AGREEMENT_MS);
}

function isNothing(resources: Readonly<Record<string, unknown>>): boolean {
  return Object.values(resources).every((amount) => amount === 0 || amount === '');
}

/** Without frameworks no resources are allocated or offered, and no executor runs. */
export async function checkNothingHeld(cluster: FaultCluster): Promise<void> {
  const isFree = async (): Promise<boolean> => {
    const views = await cluster.agentViews();
    const { frameworks } = await cluster.state();
    const isFreeAgent = (view: AgentView): boolean =>
      isNothing(view.used_resources) && isNothing(view.offered_resources);
    return frameworks.length === 0 && views.every(isFreeAgent) && cluster.executors().length === 0;
  };
  const seen = async (): Promise<unknown> => [
    await cluster.agentViews(),
    (await cluster.state()).frameworks,
    cluster.executors().map(({ pid, agent }) => `${pid} of ${agent.name}`),
  ];
  await waitFor('nothing to be held', isFree, seen);
}

/** The registry has every agent once, with its original id. */
export async function checkRegistry(cluster: FaultCluster, idsAtFirst: readonly string[]): Promise<void> {
  const registry = await cluster.registry();
  const now = (await cluster.agentViews()).map(({ id }) => id).sort();
  assert.deepEqual(now, idsAtFirst, 'agents have other ids than at first');
  assert.deepEqual(registry, { admitted: idsAtFirst, unreachable: [], gone: [] });
}

/** Log messages that only a leader writes. */
const ACTS = /^(agent (registered|re-registered|marked unreachable)|framework (subscribed|removed))/;
const ELECTED = /^elected/;

/** After the election of a master no earlier leader has acted as one. */
export function checkLeaders(cluster: FaultCluster): number {
  const lines = cluster.masters.flatMap((master) => master.log().map((line) => ({ ...line, master: master.name })));
  lines.sort((a, b) => (a.time < b.time ? -1 : a.time > b.time ? 1 : 0));
  let leader: string | null = null;
  let elections = 0;
  for (const { text, master, pid, time } of lines) {
    const who = `${master} ${pid}`;
    if (ELECTED.test(text)) {
      leader = who;
      elections++;
    } else if (ACTS.test(text)) {
      assert.equal(who, leader, `${time}: ${who} did "${text}" while ${leader} led`);
    }
  }
  return elections;
}
