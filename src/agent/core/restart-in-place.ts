/**
 * Restarts the crashed instance of a service if its end is still held back after its backoff (held-ends.ts). The task
 * keeps its id and its resources, and gets a new run of its executor, with a new sandbox. So a stop or an update from
 * the meantime ends it like any other task. A TASK_STAGING tells the job how the former run has ended.
 */
import { defined } from '../../base/defined.js';
import { exitOf } from '../../protocol/messages/command-exit.js';
import { type RestartCounts, withRestartCounts } from '../../protocol/messages/restart-label.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import { checkpointTask, moveStream } from './checkpoint.js';
import type { Effects } from './events.js';
import { mayRestart, reportInstead } from './held-ends.js';
import { launchRun } from './launch.js';
import { removeExecutor } from './removal.js';
import { addExecutorDeadline, log } from './send.js';
import type { AgentState, Executor } from './state.js';
import { findStream } from './status-updates.js';
import { enqueue } from './task-records.js';
import { releaseEnd } from './task-status.js';

/** Clients find the sandboxes of former runs by their statuses. These suffice for the ten sandboxes that are kept. */
const KEPT_STATUSES = 30;

/** Call it when an executor has exited. Only then are the ports and the devices of its task free. */
export function awaitRestart(state: AgentState, executor: Executor, effects: Effects): void {
  for (const { crash } of executor.launched.values()) {
    if (typeof crash === 'object') addExecutorDeadline(state, executor, 'RESTART', crash.restartMs, effects);
  }
}

/** The backoff of an executor's task has passed. */
export function restartInPlace(state: AgentState, former: Executor, effects: Effects): void {
  const [crashed] = former.launched.values();
  if (typeof crashed?.crash !== 'object') return;
  if (!mayRestart(state, crashed)) return void releaseEnd(state, crashed, effects);

  const { update, counts } = crashed.crash;
  const { message, reason } = update.status;
  const fields = { taskId: crashed.id, restarts: counts.restarts, message, formerSandbox: former.directory };
  log(effects, 'warn', 'restarting a service without a master', fields);

  former.restartedTask = crashed;
  removeExecutor(state, former, effects);
  former.launched.clear();

  const info = withCounts(crashed.info, counts);
  const executor = launchRun(state, former, [info], effects);
  const task = enqueue(executor, info, crashed.launchedMs);
  task.isSeenRunning = true;
  task.forwarded = crashed.forwarded;
  task.statuses.push(...crashed.statuses.slice(-KEPT_STATUSES));
  if (state.devices.all.length > 0) state.devices.waiting.add(executor);

  checkpointTask(task, effects);
  // An acknowledgement would have released the end, so the stream exists.
  moveStream(findStream(state.streams, former.framework.id, task.id)!, task, effects);

  const end = { ...exitOf(update.status), ...defined({ message, reason }) };
  reportInstead(state, task, update, { ...end, state: task.state, labels: withRestartCounts([], counts) }, effects);
}

/** The task of the next run. A value that the user has given to METE_RESTARTS stays. */
function withCounts(info: TaskInfo, counts: RestartCounts): TaskInfo {
  const variables = (info.command?.environment?.variables ?? []).map((variable) => {
    const isCount = variable.name === 'METE_RESTARTS' && variable.value === String(counts.restarts - 1);
    return isCount ? { ...variable, value: String(counts.restarts) } : variable;
  });
  const labels = withRestartCounts(info.labels ?? [], counts);
  return { ...info, labels, command: { ...info.command, environment: { variables } } };
}
