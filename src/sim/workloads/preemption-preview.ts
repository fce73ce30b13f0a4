/** What preemption needs in the simulation of a running cluster: the labels and running times of its tasks. */
import type { Label } from '../../protocol/messages/common.js';
import type { FrameworkInfo } from '../../protocol/messages/framework.js';
import type { MessageOf } from '../../protocol/messages/messages.js';
import { PREEMPTION_LABELS } from '../../protocol/messages/preemption-labels.js';
import type { TaskMessage } from '../../protocol/messages/task.js';
import type { ClusterSnapshot, SimulatedCluster } from './cluster-snapshot.js';
import type { Simulation } from './simulation.js';

type Origins = SimulatedCluster['origins'];

export interface Preempted {
  readonly afterMs: number;
  readonly framework: string;
  /** Its id in the cluster, or its name if it was launched in the simulation. */
  readonly task: string;
  readonly message: string;
}

function frameworkIn({ state }: ClusterSnapshot, id: string): FrameworkInfo | undefined {
  return state.getFrameworks.frameworks?.find(({ frameworkInfo }) => frameworkInfo.id === id)?.frameworkInfo;
}

/**
 * A master without preemption sets no priority, so tasks have the first one that their framework states. The master's
 * jobs always label a priority other than 0.
 */
function labelsOf({ frameworkId, labels = [] }: TaskMessage, snapshot: ClusterSnapshot): Label[] {
  const isOfJob = frameworkIn(snapshot, frameworkId)?.runsJobs === true;
  const priority = isOfJob ? 0 : (snapshot.demand?.get(frameworkId)?.[0]?.priority ?? 0);
  return [{ key: PREEMPTION_LABELS.priority, value: String(priority) }, ...labels];
}

/** The registration with labels and statuses, in the time of a simulation that starts at `startMs`. */
export function withPast(
  message: MessageOf<'REREGISTER_AGENT'>,
  snapshot: ClusterSnapshot,
  origins: Origins,
  startMs: number,
): MessageOf<'REREGISTER_AGENT'> {
  const shiftSeconds = (startMs - snapshot.atMs) / 1000;
  const tasks = (message.tasks ?? []).map((task): TaskMessage => {
    const origin = origins.get(task.taskId);
    // It stands for an executor.
    if (origin === undefined) return { ...task, labels: [{ key: PREEMPTION_LABELS.preemptible, value: 'false' }] };
    const statuses = (origin.statuses ?? []).map(({ timestamp = snapshot.atMs / 1000, ...status }) => {
      return { ...status, taskId: task.taskId, timestamp: timestamp + shiftSeconds };
    });
    return { ...task, labels: labelsOf(origin, snapshot), statuses };
  });
  return { ...message, tasks };
}

/** The task of a status, if this is its end by preemption. */
export function preemptedBy(
  { update: { frameworkId, status } }: MessageOf<'STATUS_UPDATE'>,
  { master, world }: Simulation,
  snapshot: ClusterSnapshot,
  origins: Origins,
): Preempted[] {
  const task = master.state.frameworks.get(frameworkId)?.tasks.get(status.taskId);
  const message = task?.kill?.preemption;
  if (task === undefined || message === undefined || status.state !== 'TASK_KILLED') return [];
  const afterMs = world.nowMs - world.startMs;
  // The simulated master takes the framework of jobs for an outsider, and lists it under another name.
  const { name } = frameworkIn(snapshot, frameworkId) ?? task.framework.info;
  return [{ afterMs, framework: name, task: origins.get(task.id)?.taskId ?? task.name, message }];
}
