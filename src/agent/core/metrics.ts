/** The metrics of an agent under Mesos' names, for `/metrics/snapshot`. Gauges are computed on request. */
import { fromMilli } from '../../resources/amount.js';
import type { Resources } from '../../resources/resources.js';
import type { AgentState } from './state.js';
import { usedResources } from './views.js';

const KINDS = ['cpus', 'gpus', 'mem', 'disk'] as const;

/** All `slave/…` metrics. */
export function viewMetrics(state: AgentState, atMs: number): Record<string, number> {
  const { counters, tasksEnded } = state;
  const allTasks = [...state.frameworks.values()].flatMap((framework) => [...framework.tasks.values()]);
  const tasks = Map.groupBy(
    allTasks.filter(({ stage }) => stage !== 'TERMINATED'),
    (task) => task.state,
  );
  const executors = Map.groupBy(state.containers.values(), (executor) => executor.state);
  const figures: Record<string, number> = {
    uptime_secs: (atMs - state.config.startMs) / 1000,
    registered: state.phase === 'RUNNING' ? 1 : 0,
    recovery_errors: state.recoveryErrors,
    frameworks_active: state.frameworks.size,
    tasks_staging: tasks.get('TASK_STAGING')?.length ?? 0,
    tasks_starting: tasks.get('TASK_STARTING')?.length ?? 0,
    tasks_running: tasks.get('TASK_RUNNING')?.length ?? 0,
    tasks_killing: tasks.get('TASK_KILLING')?.length ?? 0,
    tasks_finished: tasksEnded.get('TASK_FINISHED') ?? 0,
    tasks_failed: tasksEnded.get('TASK_FAILED') ?? 0,
    tasks_killed: tasksEnded.get('TASK_KILLED') ?? 0,
    tasks_lost: tasksEnded.get('TASK_LOST') ?? 0,
    tasks_gone: tasksEnded.get('TASK_GONE') ?? 0,
    executors_registering: executors.get('REGISTERING')?.length ?? 0,
    executors_running: executors.get('RUNNING')?.length ?? 0,
    executors_terminating: executors.get('TERMINATING')?.length ?? 0,
    executors_terminated: counters.executorsTerminated,
    executors_preempted: 0,
    valid_status_updates: counters.validStatusUpdates,
    invalid_status_updates: counters.invalidStatusUpdates,
    valid_framework_messages: counters.validFrameworkMessages,
    invalid_framework_messages: counters.invalidFrameworkMessages,
    container_launch_errors: counters.containerLaunchErrors,
    dropped_messages: counters.droppedMessages,
    ...resourceFigures(state),
  };
  return Object.fromEntries(Object.entries(figures).map(([name, value]) => [`slave/${name}`, value]));
}

function resourceFigures(state: AgentState): Record<string, number> {
  const used = usedResources(state);
  return {
    ...kindFigures(state.totalResources.nonRevocable(), used.nonRevocable(), ''),
    ...kindFigures(state.totalResources.revocable(), used.revocable(), '_revocable'),
  };
}

function kindFigures(total: Resources, used: Resources, suffix: string): Record<string, number> {
  const figures: Record<string, number> = {};
  for (const kind of KINDS) {
    const totalMilli = total.get(kind);
    const usedMilli = used.get(kind);
    figures[`${kind}${suffix}_total`] = fromMilli(totalMilli);
    figures[`${kind}${suffix}_used`] = fromMilli(usedMilli);
    figures[`${kind}${suffix}_percent`] = totalMilli === 0 ? 0 : usedMilli / totalMilli;
  }
  return figures;
}
