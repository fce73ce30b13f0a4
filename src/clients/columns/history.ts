/** The columns of the history, which of them `mete history` and the web UI show, and the notes below them. */
import { ownValue } from '../../base/fields.js';
import type {
  GapJson,
  HistoryTaskJson,
  HistoryUsageJson,
  PeriodJson,
  UsageJson,
  UsedJson,
} from '../../protocol/history-responses.js';
import type { SharedColumn } from './column.js';

// For the web UI, which takes only types from the protocol.
export { GROUPINGS } from '../../protocol/history-responses.js';

/** Two decimals; four for what would look like nothing, and none for thousands. */
export function decimalText(value: number): string {
  if (value === 0) return '0';
  if (value >= 1000) return value.toFixed(0).replace(/\B(?=(\d{3})+$)/g, ',');
  return value.toFixed(value < 0.1 ? 4 : 2);
}

/** `0.4s`, `42s`, `3m12s`, `2h05m`, `5d03h`. */
export function spanText(seconds: number): string {
  if (seconds < 10) return `${seconds.toFixed(1)}s`;
  const two = (whole: number, unit: string, part: number, partUnit: string): string =>
    `${Math.floor(seconds / whole)}${unit}${String(Math.floor((seconds % whole) / part)).padStart(2, '0')}${partUnit}`;
  if (seconds < 60) return `${Math.floor(seconds)}s`;
  if (seconds < 3600) return two(60, 'm', 1, 's');
  return seconds < 86_400 ? two(3600, 'h', 60, 'm') : two(86_400, 'd', 3600, 'h');
}

function decimal(title: string, value: (row: UsedJson) => number): SharedColumn<UsedJson> {
  return { title, value, rounded: (row) => decimalText(value(row)) };
}

const HOUR_TITLES: ReadonlyMap<string, string> = new Map([
  ['cpus', 'CPU-h'],
  ['mem', 'GB-h'],
  ['gpus', 'GPU-h'],
  ['disk', 'Disk-GB-h'],
]);

/**
 * Hours of cpus, memory, GPUs and whatever else has a price; then the cost. Scripts get the same columns for any rows.
 * For people, `rows` leaves out the GPUs if none was used.
 */
export function usedColumns({ prices }: PeriodJson, rows?: readonly UsedJson[]): SharedColumn<UsedJson>[] {
  const hoursOf = ({ hours }: UsedJson, kind: string): number => ownValue(hours, kind) ?? 0;
  const isShown = (kind: string): boolean =>
    rows === undefined || kind === 'cpus' || kind === 'mem' || rows.some((row) => hoursOf(row, kind) > 0);
  const kinds = [...new Set(['cpus', 'mem', 'gpus', ...Object.keys(prices ?? {})])].filter(isShown);
  const hours = kinds.map((kind) => decimal(HOUR_TITLES.get(kind) ?? `${kind}-h`, (row) => hoursOf(row, kind)));
  return prices === undefined ? hours : [...hours, decimal('Cost', ({ cost = 0 }) => cost)];
}

/** Lists of tasks have little room. */
export function mainUsedColumns(period: PeriodJson, tasks: readonly UsedJson[]): SharedColumn<UsedJson>[] {
  return usedColumns(period, tasks).filter(({ title }) => ['CPU-h', 'GPU-h', 'Cost'].includes(title));
}

/** The name of use whose tasks are only in totals, which have no agents. */
const NO_AGENT = '(no longer known)';

export const USAGE_COLUMNS = {
  role: { title: 'Role', value: ({ name }) => name },
  user: { title: 'User', value: ({ name }) => name },
  job: { title: 'Job', value: ({ name }) => name },
  framework: { title: 'Framework', value: ({ name }) => name },
  agent: { title: 'Agent', value: ({ name }) => name || NO_AGENT },
  id: { title: 'ID', value: ({ id = '' }) => id, format: 'id' },
  tasks: { title: 'Tasks', value: ({ tasks }) => tasks, format: 'count' },
  running: { title: 'Running', value: ({ running }) => running, format: 'count' },
  failed: { title: 'Failed', value: ({ failed }) => failed, format: 'count' },
} satisfies Readonly<Record<string, SharedColumn<UsageJson>>>;

/** `isForPeople`: without columns that are empty. */
export function usageColumns(usage: HistoryUsageJson, isForPeople: boolean): SharedColumn<UsageJson>[] {
  const { id, tasks, running, failed } = USAGE_COLUMNS;
  return [
    USAGE_COLUMNS[usage.by],
    ...(usage.by === 'framework' ? [id] : []),
    tasks,
    ...(isForPeople && usage.total.running === 0 ? [] : [running]),
    failed,
    ...usedColumns(usage, isForPeople ? [usage.total] : undefined),
  ];
}

/** The groups, and the sum of those beyond the limit. */
export function usageRows({ groups, others }: HistoryUsageJson): UsageJson[] {
  return others === undefined ? [...groups] : [...groups, { ...others, name: '(others)' }];
}

/** Without the domain and the default port. */
function shortAddress(address: string): string {
  return address.replace(/:5051$/, '').replace(/^([a-z][^.:]*)\.[^:]*/i, '$1');
}

const secondsOf = ({ start, end }: HistoryTaskJson, now: number): number =>
  Math.max(0, Math.round(((end ?? now) - start) * 1000) / 1000);

export type HistoryColumn =
  | 'id'
  | 'name'
  | 'job'
  | 'framework'
  | 'role'
  | 'user'
  | 'agent'
  | 'state'
  | 'started'
  | 'ended'
  | 'time'
  | 'seconds'
  | 'cpus'
  | 'mem'
  | 'gpus'
  | 'reason'
  | 'message';

/** `now` is the end of running tasks. */
export function taskColumnsAt(now: number): Readonly<Record<HistoryColumn, SharedColumn<HistoryTaskJson>>> {
  const amount =
    (kind: string) =>
    ({ resources }: HistoryTaskJson): number =>
      resources[kind] ?? 0;
  return {
    id: { title: 'ID', value: ({ id }) => id },
    name: { title: 'Name', value: ({ name, id }) => name || id, exact: ({ name }) => name },
    job: { title: 'Job', value: ({ job }) => job },
    framework: { title: 'Framework', value: ({ framework_id: id }) => id },
    role: { title: 'Role', value: ({ role }) => role },
    user: { title: 'User', value: ({ user }) => user },
    agent: { title: 'Agent', value: ({ agent }) => shortAddress(agent), exact: ({ agent }) => agent },
    state: {
      title: 'State',
      value: ({ state }) => state.slice('TASK_'.length).toLowerCase().replaceAll('_', ' '),
      exact: ({ state }) => state,
    },
    started: { title: 'Started', value: ({ start }) => start, format: 'time' },
    ended: { title: 'Ended', value: ({ end = 0 }) => end, format: 'time' },
    time: {
      title: 'Time',
      value: (task) => secondsOf(task, now),
      rounded: (task) => spanText(secondsOf(task, now)),
    },
    seconds: { title: 'Seconds', value: (task) => secondsOf(task, now) },
    cpus: { title: 'CPUs', value: amount('cpus'), format: 'cpus' },
    mem: { title: 'Memory', heading: 'MEM', value: amount('mem'), format: 'mem' },
    gpus: { title: 'GPUs', value: amount('gpus'), format: 'gpus' },
    reason: { title: 'Reason', value: ({ reason = '' }) => reason },
    message: { title: 'Message', value: ({ message = '' }) => message },
  };
}

/** The columns of `usedColumns` follow. */
export const HISTORY_LISTS = {
  script: [
    'id',
    'name',
    'job',
    'framework',
    'role',
    'user',
    'agent',
    'state',
    'reason',
    'message',
    'started',
    'ended',
    'seconds',
    'cpus',
    'mem',
    'gpus',
  ],
  terminal: ['name', 'user', 'agent', 'state', 'ended', 'time'],
  wideTerminal: ['name', 'job', 'role', 'user', 'agent', 'state', 'ended', 'time'],
  web: ['name', 'state', 'user', 'agent', 'ended', 'time'],
} as const satisfies Readonly<Record<string, readonly HistoryColumn[]>>;

/** Why a task did not simply finish; null if it did, or runs. */
export function explanationOf({ state, end, message, reason, continued }: HistoryTaskJson): string | null {
  const text = state === 'TASK_FINISHED' || end === undefined ? undefined : (message ?? reason);
  if (continued === undefined) return text ?? null;
  return `Came back after it was lost${text === undefined ? '' : `. ${text}`}`;
}

const GAP_CAUSES: Readonly<Record<GapJson['cause'], string>> = {
  other_leader: 'another master led, which did not write to this --history-dir',
  write_failed: 'the master could not write to its disk',
  unreadable: 'a file of the history is unreadable',
};

const SHOWN_GAPS = 3;

/** What a response may lack. `needsTasks`: it concerns single tasks or agents, which totals do not have. */
export function historyNotes(period: PeriodJson, needsTasks: boolean, timeText: (at: number) => string): string[] {
  const { since, begin, totals_until: totalsUntil, gaps, write_failure: failure } = period;
  const gapText = ({ from, to, cause }: GapJson): string => {
    const when = from === 0 ? `before ${timeText(to)}` : `from ${timeText(from)} to ${timeText(to)}`;
    return `tasks that ended ${when} may be missing: ${GAP_CAUSES[cause]}`;
  };
  const hasOnlyTotals = needsTasks && totalsUntil !== undefined;
  return [
    ...(since < begin - 1 ? [`the history begins at ${timeText(begin)}`] : []),
    ...(hasOnlyTotals ? [`until ${timeText(totalsUntil)} only totals are left, without tasks and agents`] : []),
    ...(gaps.length > SHOWN_GAPS ? [`the period has ${gaps.length - SHOWN_GAPS} earlier gaps`] : []),
    ...gaps.slice(-SHOWN_GAPS).map(gapText),
    ...(failure === undefined ? [] : [`the master cannot write its history: ${failure}`]),
  ];
}
