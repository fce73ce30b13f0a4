/** The columns of frameworks, and which of them `mete frameworks` and the web UI show. */
import { counted } from '../../base/counted.js';
import type { DemandJson, FrameworkJson } from '../../protocol/master-responses.js';
import type { TaskState } from '../../protocol/messages/task.js';
import { amountOf, resourceText, type SharedColumn } from './column.js';
import { LIVE_STATES } from './tasks.js';

/** Apache Mesos lists the tasks that have not ended, instead of their number by state. */
export type FrameworkRow = Omit<FrameworkJson, 'tasks'> & {
  readonly tasks: Readonly<Partial<Record<TaskState, number>>> | readonly unknown[];
};

const COLUMNS = {
  id: { title: 'ID', value: ({ id }) => id, format: 'id' },
  name: { title: 'Framework', heading: 'NAME', value: ({ name }) => name },
  user: { title: 'User', value: ({ user }) => user },
  principal: { title: 'Principal', value: ({ principal = '' }) => principal },
  roles: { title: 'Roles', value: rolesOf },
  host: { title: 'Host', value: ({ hostname }) => hostname },
  state: { title: 'State', value: frameworkState },
  tasks: { title: 'Tasks', value: liveTasks, format: 'count' },
  cpus: { title: 'CPUs', value: ({ used_resources: used }) => amountOf(used, 'cpus'), format: 'cpus' },
  mem: { title: 'Memory', value: ({ used_resources: used }) => amountOf(used, 'mem'), format: 'mem' },
  used: { title: 'Used', value: ({ used_resources: used }) => resourceText(used) },
  offered: { title: 'Offered', value: ({ offered_resources: offered }) => resourceText(offered) },
  demand: { title: 'Waits for', value: ({ demand = [] }) => demandText(demand) },
  registered: { title: 'Registered', value: ({ registered_time: at }) => at, format: 'time' },
  ended: { title: 'Ended', value: ({ unregistered_time: at }) => at, format: 'time' },
} satisfies Readonly<Record<string, SharedColumn<FrameworkRow>>>;

export type FrameworkColumn = keyof typeof COLUMNS;

export const FRAMEWORK_COLUMNS: Readonly<Record<FrameworkColumn, SharedColumn<FrameworkRow>>> = COLUMNS;

/** Scripts rely on the order: new columns come last. */
export const FRAMEWORK_LISTS = {
  script: ['id', 'name', 'roles', 'state', 'tasks', 'used', 'offered', 'demand'],
  /** Before the share of the cluster, which only the web UI shows. */
  web: ['name', 'id', 'user', 'principal', 'roles', 'host', 'tasks', 'cpus', 'mem'],
  webCompleted: ['name', 'id', 'user', 'principal', 'roles', 'host'],
} as const satisfies Readonly<Record<string, readonly FrameworkColumn[]>>;

export function rolesOf({ role, roles }: Pick<FrameworkJson, 'role' | 'roles'>): string {
  return roles?.join(', ') ?? role ?? '';
}

type Condition = Pick<FrameworkJson, 'recovered' | 'connected' | 'active' | 'unregistered_time'>;

export function frameworkState({ recovered, connected, active, unregistered_time: endedAt }: Condition): string {
  if (endedAt > 0) return 'completed';
  if (recovered) return 'recovered';
  if (!connected) return 'disconnected';
  return active ? 'active' : 'inactive';
}

/** Number of tasks that have not ended and whose agent is reachable. */
export function liveTasks({ tasks }: Pick<FrameworkRow, 'tasks'>): number {
  if (isList(tasks)) return tasks.length;
  return [...LIVE_STATES].reduce((sum, state) => sum + (tasks[state] ?? 0), 0);
}

function isList(tasks: FrameworkRow['tasks']): tasks is readonly unknown[] {
  return Array.isArray(tasks);
}

/** `5 tasks of cpus:1; mem:64`, for the tasks that wait, if their number is known; the number of further requests follows. */
export function demandText(demand: readonly DemandJson[]): string {
  const [first, ...others] = demand.filter(({ waiting }) => waiting > 0);
  if (first === undefined) return '';
  const tasks = `${first.at_most === true ? 'tasks' : counted(first.waiting, 'task')} of ${resourceText(first.resources)}`;
  return others.length === 0 ? tasks : `${tasks}, and ${counted(others.length, 'other request')}`;
}
