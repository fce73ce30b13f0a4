/**
 * Explains what a task is waiting for, or reports that it is running. If the task has ended and belongs to no job, this
 * also explains why its framework is waiting for offers.
 */
import { timeBetween } from '../../../../base/duration.js';
import type { ExplanationJson } from '../../../../protocol/master-responses.js';
import { isTerminal } from '../../../../protocol/messages/task.js';
import { missesPings } from '../../agents/pings.js';
import { victimText } from '../../preemption/views.js';
import type { Framework, Task } from '../../state.js';
import { seconds } from '../json.js';
import { awaitedDevices } from './demand.js';
import { explainFramework, type WhyContext } from './framework.js';
import { cutName, forTime } from './text.js';

/** When the task reached its state. */
function sinceOf({ statuses, state }: Task): number | null {
  const seen = statuses.findLast((status) => status.state === state)?.timestamp;
  return seen === undefined ? null : seen * 1000;
}

export function* explainTask(context: WhyContext, framework: Framework, task: Task): Generator<'', ExplanationJson> {
  const { state, nowMs } = context;
  const sinceMs = sinceOf(task);
  const age = forTime(sinceMs, nowMs);
  const about = {
    task: { id: task.id, framework_id: framework.id, slave_id: task.agentId, state: task.state },
    ...(sinceMs === null ? {} : { since: seconds(sinceMs) }),
  };
  const name = `Task ${cutName(task.id)}`;
  const host = cutName(task.agent?.info.hostname ?? task.agentId);
  if (isTerminal(task.state)) {
    const ago = sinceMs === null ? '' : ` ${timeBetween(sinceMs, nowMs)} ago`;
    const last = task.statuses.at(-1);
    const cause = last?.reason === 'REASON_CONTAINER_PREEMPTED' ? `: ${last.message ?? 'preempted'}` : '';
    const summary = `${name} ended with ${task.state}${ago}${cause}.`;
    // For a job's task, do not go on to explain why the framework waits. All jobs of a principal share one framework,
    // which may be waiting for a different job.
    if (framework.info.runsJobs === true) return { summary, ...about, reasons: [], agents: [] };
    const own = yield* explainFramework(context, framework, framework.roles.has(task.role) ? [task.role] : undefined);
    return { ...own, ...about, summary: `${summary} ${own.summary}` };
  }
  const notice = victimText(state, task, nowMs);
  if (notice !== null) {
    return { summary: `${name} ${notice}.`, ...about, reasons: [{ reason: 'preemption', text: notice }], agents: [] };
  }
  const [reason, text] = liveReason(task, host, age, state.unreachableAgents.get(task.agentId), nowMs);
  return { summary: `${name} ${text}.`, ...about, reasons: [{ reason, text }], agents: [] };
}

/** What a staging task waits for: first its devices, then its image and executor. */
function stagingText(task: Task): string {
  const devices = awaitedDevices(task);
  if (devices !== null) return devices;
  const { container } = task.extras;
  const image = container?.mesos?.image?.docker?.name ?? container?.docker?.image;
  return image === undefined ? 'its executor' : `its executor; its image is ${cutName(image)}`;
}

function liveReason(
  task: Task,
  host: string,
  age: string,
  unreachableMs: number | undefined,
  nowMs: number,
): [reason: string, text: string] {
  if (unreachableMs !== undefined || task.state === 'TASK_UNREACHABLE') {
    const since = forTime(unreachableMs ?? null, nowMs);
    return ['unreachable', `may be running, but its agent ${host} has been unreachable${since}`];
  }
  if (task.agent !== null && task.agent.link === null) {
    return ['disconnected', `waits for its agent ${host}, which is disconnected`];
  }
  if (task.agent !== null && missesPings(task.agent)) {
    return ['silent', `may be running, but its agent ${host} does not answer pings`];
  }
  switch (task.state) {
    case 'TASK_STAGING':
      return ['staging', `has been assigned to agent ${host}${age} and waits for ${stagingText(task)}`];
    case 'TASK_STARTING':
      return ['starting', `has been starting on agent ${host}${age}`];
    case 'TASK_KILLING':
      return ['killing', `has been terminating on agent ${host}${age}`];
    default:
      return ['running', `does not wait: it has been running on agent ${host}${age}`];
  }
}
