/**
 * Terminates victims: sends their notices, kills them, marks their final status as preempted, and counts the lost work.
 */
import { warningIn } from '../../../protocol/messages/task-signals.js';
import { isTerminal, type TaskStatus, withoutEndFields } from '../../../protocol/messages/task.js';
import { fromMilli } from '../../../resources/amount.js';
import type { MasterEffect } from '../events.js';
import { newInverseOfferId, removeInverseOffer } from '../offers/inverse-offers.js';
import { info, toFramework } from '../send.js';
import type { Agent, Framework, InverseOffer, MasterState, Task } from '../state.js';
import { sendKill } from '../tasks/kill.js';
import { describeInverseOffer } from '../views/describe.js';
import { bequeath } from './labels.js';
import { type Cause, countersOf, type Ending, type Preemption, type PreemptionState } from './model.js';
import { isLive, lostMs, noteProgress, sumOf } from './task-facts.js';
import { preemptedText } from './text.js';

/**
 * Announces the kills to the victims' frameworks, with one inverse offer per framework and agent. A victim that already
 * has a notice from an earlier preemption gets no new one, and keeps the deadline of the old one.
 */
export function giveNotice(
  state: MasterState,
  own: PreemptionState,
  { cause, victims }: Preemption,
  effects: MasterEffect[],
): void {
  const deadlineMs = state.nowMs + own.settings.noticeMs;
  const fresh: Task[] = [];
  for (const task of victims.flatMap(({ tasks }) => tasks)) {
    if (own.noticed.has(task)) own.endings.get(task)!.cause = cause;
    else fresh.push(task);
    own.noticed.add(task);
  }

  for (const [framework, ofFramework] of Map.groupBy(fresh, (task) => task.framework)) {
    const made: InverseOffer[] = [];
    for (const [agent, tasks] of Map.groupBy(ofFramework, (task) => task.agent!)) {
      const isSent = framework.active && deadlineMs > state.nowMs;
      const inverseOffer = isSent ? makeInverseOffer(state, framework, agent, tasks, deadlineMs) : null;
      if (inverseOffer !== null) made.push(inverseOffer);
      const ending = { cause, deadlineMs, inverseOffer, killedMs: null, message: null };
      for (const task of tasks) own.endings.set(task, { ...ending });
    }
    if (made.length === 0) continue;
    for (const inverseOffer of made) own.inverseOffers.add(inverseOffer);
    toFramework(framework, { type: 'INVERSE_OFFERS', inverseOffers: made.map(describeInverseOffer) }, effects);
  }
}

function makeInverseOffer(
  state: MasterState,
  framework: Framework,
  agent: Agent,
  tasks: readonly Task[],
  deadlineMs: number,
): InverseOffer {
  const ids = { id: newInverseOfferId(state), frameworkId: framework.id, agentId: agent.id };
  const notice = { resources: sumOf(tasks), isAccepted: false };
  const unavailability = { startMs: deadlineMs };
  const inverseOffer = { ...ids, framework, agent, unavailability, madeMs: state.nowMs, notice };
  state.inverseOffers.set(ids.id, inverseOffer);
  framework.inverseOffers.add(inverseOffer);
  agent.inverseOffers.add(inverseOffer);
  return inverseOffer;
}

/** The tasks that have a preemption notice, but are no longer victims of any running preemption. */
export function unusedNotices({ noticed, running, endings }: PreemptionState): Task[] {
  const needed = new Set([...running].flatMap(({ victims }) => victims.flatMap(({ tasks }) => tasks)));
  return [...noticed].filter((task) => !needed.has(task) && endings.get(task)!.killedMs === null);
}

/**
 * Withdraws the preemption notices of these tasks. If a task is already being killed, its entry in `endings` is kept,
 * so that its final status can still report the preemption.
 */
export function spare({ endings, noticed }: PreemptionState, tasks: readonly Task[]): void {
  for (const task of tasks) {
    noticed.delete(task);
    if (isLive(task) && task.kill === null) endings.delete(task);
  }
}

/** Rescinds the inverse offers whose tasks have all been spared or killed. */
export function rescindNotices(state: MasterState, own: PreemptionState, effects: MasterEffect[]): void {
  const endings = [...own.noticed].map((task) => own.endings.get(task)!);
  const open = new Set(endings.filter(({ killedMs }) => killedMs === null).map(({ inverseOffer }) => inverseOffer));

  for (const inverseOffer of own.inverseOffers) {
    if (open.has(inverseOffer)) continue;

    own.inverseOffers.delete(inverseOffer);
    if (state.inverseOffers.has(inverseOffer.id)) removeInverseOffer(state, inverseOffer, true, effects);
  }
}

export function killVictim(
  state: MasterState,
  own: PreemptionState,
  task: Task,
  cause: Cause,
  effects: MasterEffect[],
): void {
  const ending = own.endings.get(task);
  if (ending === undefined || !isLive(task)) return;
  // Leave the task alone if it is already being killed for another reason. If its framework has accepted the notice,
  // though, the framework's own kill counts as part of the preemption.
  if (task.kill !== null && !isPreempted(task, ending)) return;
  ending.cause = cause;
  ending.killedMs = state.nowMs;
  const { killPolicy, labels } = task.extras;
  const wantedMs = (killPolicy?.gracePeriodMs ?? Infinity) + (warningIn(labels)?.beforeMs ?? 0);
  const gracePeriodMs = Math.min(own.settings.gracePeriodMs, wantedMs);
  const preemption = preemptedText(ending.cause, task, lostMs(own, task, state.nowMs));
  task.kill = { policy: { gracePeriodMs }, preemption };
  sendKill(task, effects);
}

function isPreempted({ kill }: Task, { killedMs, inverseOffer }: Ending): boolean {
  return killedMs !== null || (kill !== null && inverseOffer?.notice?.isAccepted === true);
}

/**
 * Records a task's start time or checkpoint time from a status update, and returns the status to forward. If the task
 * was preempted, the returned status says so in its reason and message.
 */
export function observeStatus(
  state: MasterState,
  own: PreemptionState,
  task: Task,
  status: TaskStatus,
  effects: MasterEffect[],
): TaskStatus {
  if (!isTerminal(status.state) || own.endings.has(task)) noteProgress(own, task, status, state.nowMs);
  if (status.state !== 'TASK_KILLED') return status;
  const ending = own.endings.get(task);
  if (ending === undefined || !isPreempted(task, ending)) return status;
  ending.message ??= countLoss(own, ending.cause, task, ending.killedMs ?? state.nowMs, effects);
  return { ...withoutEndFields(status), reason: 'REASON_CONTAINER_PREEMPTED', message: ending.message };
}

/** Records the work that a preempted task has lost, and returns the message for its terminal status. */
function countLoss(own: PreemptionState, cause: Cause, task: Task, atMs: number, effects: MasterEffect[]): string {
  const ms = lostMs(own, task, atMs);
  const counters = countersOf(own, task.role);
  counters.preempted++;
  for (const [name, milli] of task.resources.scalarQuantities()) {
    counters.lost.set(name, (counters.lost.get(name) ?? 0) + (fromMilli(milli) * ms) / 1000);
  }
  bequeath(own, task, cause, ms);
  const message = preemptedText(cause, task, ms);
  info(effects, 'task preempted', { framework: task.framework.id, task: task.id, role: task.role, reason: message });
  return message;
}
