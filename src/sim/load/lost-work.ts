/** The work that preemption has lost during a load test, from the master's metrics. */

type Metrics = Readonly<Record<string, number>>;

export interface LostWork {
  readonly tasks: number;
  readonly cpuSeconds: number;
}

const TASKS = 'master/preemption/tasks_preempted';
const CPU_SECONDS = /^master\/preemption\/roles\/.*\/resources\/cpus\/lost_secs$/;

function cpuSecondsOf(metrics: Metrics): number {
  return Object.entries(metrics).reduce((sum, [name, value]) => sum + (CPU_SECONDS.test(name) ? value : 0), 0);
}

/** The field of the result; absent if the master does not preempt. After a failover only the new leader counts. */
export function lostWorkOf(before: Metrics, after: Metrics): { readonly lostWork?: LostWork } {
  const tasks = after[TASKS];
  if (tasks === undefined) return {};
  const cpuSeconds = Math.max(0, cpuSecondsOf(after) - cpuSecondsOf(before));
  return { lostWork: { tasks: Math.max(0, tasks - (before[TASKS] ?? 0)), cpuSeconds } };
}
