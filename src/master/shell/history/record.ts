/** A record of the history, and how a task of the master becomes one. */
import { withFields } from '../../../base/with-fields.js';
import { type CommandExit, exitOf } from '../../../protocol/messages/command-exit.js';
import { workNameOf } from '../../../protocol/messages/command-framework.js';
import type { AgentInfo, FrameworkInfo } from '../../../protocol/messages/framework.js';
import { rangeTaskOf } from '../../../protocol/messages/ranges.js';
import type { TaskState } from '../../../protocol/messages/task.js';
import type { Quantities } from '../../../resources/quantities.js';
import type { Resources } from '../../../resources/resources.js';
import type { RecordedStatus, Task } from '../../core/state.js';

/** What many tasks have in common. Records share the object, so that it is stored and examined once for a block. */
export interface Owner {
  readonly frameworkId: string;
  readonly framework: string;
  readonly job: string;
  readonly role: string;
  /** '' without authentication. */
  readonly principal: string;
  /** The users of the task and of its framework, to which ACLs refer. */
  readonly user: string;
  readonly frameworkUser: string;
  /** As in FrameworkInfo. */
  readonly runsJobs?: boolean;
}

export type Place = Readonly<Pick<AgentInfo, 'id' | 'hostname' | 'port'>>;

/** The agent of totals. */
export const NOWHERE: Place = { hostname: '' };

/** A task that held resources from `startMs` to `endMs`, or the totals of several. */
export interface HistoryRecord {
  /** '' in totals. */
  readonly id: string;
  readonly name: string;
  readonly owner: Owner;
  readonly agent: Place;
  /** Scalar resources in thousandths; in totals, the average between start and end. */
  readonly amounts: Quantities;
  readonly startMs: number;
  readonly endMs: number;
  readonly state: TaskState;
  readonly reason: string;
  readonly message: string;
  readonly exit: CommandExit;
  /** Tasks that ended with it: 0 if it continues the record of a lost task. */
  readonly tasks: number;
  /** A master decided that the task had ended. Its agent may report otherwise. */
  readonly isLost: boolean;
}

/** Why the history may lack tasks that ended in a period. */
export type GapCause = 'other_leader' | 'write_failed' | 'unreadable';

export interface Gap {
  readonly fromMs: number;
  readonly toMs: number;
  readonly cause: GapCause;
}

/** Maximum lengths of stored texts. */
const NAME_LENGTH = 255;
const MESSAGE_LENGTH = 1000;

/** Maximum number of jobs whose owners are remembered for a framework. */
const MAX_JOBS = 10_000;

/** More than the records of a block. */
const MAX_MEMOIZED = 20_000;

/** Computes once for each owner or agent. Consecutive records often have the same. */
export function memoized<K extends object, V>(compute: (key: K) => V): (key: K) => V {
  // A WeakMap would cost more in garbage collections than it saves.
  const values = new Map<K, V>();
  let lastKey: K | undefined;
  let last: V | undefined;
  return (key) => {
    if (key !== lastKey) last = values.get(key);
    if (last === undefined) {
      if (values.size === MAX_MEMOIZED) values.clear();
      values.set(key, (last = compute(key)));
    }
    lastKey = key;
    return last;
  };
}

function cut(text: string, length: number): string {
  return text.length <= length ? text : `${text.slice(0, length - 1).replace(/[\ud800-\udbff]$/, '')}…`;
}

/** What the next task of a job probably has in common with the latest. */
interface Common {
  readonly owner: Owner;
  resources: Resources;
}

const commons = new WeakMap<FrameworkInfo, Map<string, Common>>();

/** A framework is one job, except that of the master's jobs, whose tasks have the names `JOB.INDEX`. */
function commonOf(task: Task): Common {
  const {
    framework: { id: frameworkId, info },
    role,
    resources,
    user = info.user,
  } = task;
  const ownJob = info.runsJobs === true ? task.name.replace(/\.\d+$/, '') : '';
  let byJob = commons.get(info);
  if (byJob === undefined || byJob.size > MAX_JOBS) commons.set(info, (byJob = new Map<string, Common>()));
  const key = ownJob === '' ? role : ownJob;
  const known = byJob.get(key);
  if (known?.owner.role === role && known.owner.user === user) return known;
  const framework = cut(info.name, NAME_LENGTH);
  const job = cut(ownJob === '' ? workNameOf(info) : ownJob, NAME_LENGTH);
  const owner = { frameworkId, framework, job, role, principal: info.principal ?? '', user, frameworkUser: info.user };
  const common = { owner: info.runsJobs === true ? withFields(owner, { runsJobs: true }) : owner, resources };
  byJob.set(key, common);
  return common;
}

/** Ports may differ. */
function haveEqualScalars({ lots: a }: Resources, { lots: b }: Resources): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) {
    if (a[i]!.amountMilli !== b[i]!.amountMilli || a[i]!.descriptor.name !== b[i]!.descriptor.name) return false;
    if (a[i]!.copies !== b[i]!.copies) return false;
  }
  return true;
}

/**
 * When a task ended. The end of a command may reach the master late, as after a restart of the agent, so the time of
 * its status counts. Other executors are programs of users, and could state any time.
 */
function endOf(task: Task, endedMs: number, last: RecordedStatus | undefined): number {
  const { startedMs, executorId, statuses, id, framework } = task;
  const isCommand = executorId === null || (framework.info.runsJobs === true && rangeTaskOf(id) !== null);
  const first = statuses[0];
  const isStated = isCommand && last?.source === 'SOURCE_EXECUTOR' && first !== last;
  if (!isStated || last.timestamp === undefined || first?.timestamp === undefined) return endedMs;
  // The clock of the agent is behind by at least this.
  const behindMs = Math.max(0, startedMs - first.timestamp * 1000);
  return Math.min(endedMs, last.timestamp * 1000 + behindMs);
}

/** A task that still holds its resources ends at `nowMs`. One that its health check has killed has failed. */
export function recordOf(task: Task, agent: Place, nowMs: number): HistoryRecord {
  const { state, resources, startedMs, endedMs } = task;
  const common = commonOf(task);
  if (resources !== common.resources && !haveEqualScalars(resources, common.resources)) common.resources = resources;
  const last = task.statuses[task.statuses.length - 1];
  // The agent may have reported the state ahead of its status.
  const status = last?.state === state ? last : undefined;
  const isSick = state === 'TASK_KILLED' && status?.healthy === false && status.source === 'SOURCE_EXECUTOR';
  return {
    id: task.id,
    name: cut(task.name, NAME_LENGTH),
    owner: common.owner,
    agent,
    amounts: common.resources.scalarQuantities(),
    startMs: startedMs,
    endMs: Math.max(startedMs, endedMs === null ? nowMs : endOf(task, endedMs, status)),
    state: isSick ? 'TASK_FAILED' : state,
    reason: isSick ? 'REASON_TASK_HEALTH_CHECK_STATUS_UPDATED' : (status?.reason ?? ''),
    message: cut(status?.message ?? '', MESSAGE_LENGTH),
    exit: exitOf(status ?? { state }),
    tasks: 1,
    isLost: last?.source === 'SOURCE_MASTER',
  };
}

/** Identifies a task, unless its framework reuses the id on the agent. Ids contain no control characters. */
export function keyOf({ id, owner, agent }: HistoryRecord): string {
  return `${id}\n${owner.frameworkId}\n${agent.id ?? ''}`;
}

/** A text of its own: a slice would keep all texts of its block in memory. */
export function detached(text: string): string {
  return Buffer.from(text).toString();
}

/** A record that stays valid after its block has been read. */
export function copyOf(record: HistoryRecord): HistoryRecord {
  const { owner, agent, amounts, startMs, endMs, state, reason, message, exit, tasks, isLost } = record;
  const id = detached(record.id);
  const name = detached(record.name);
  return { id, name, owner, agent, amounts, startMs, endMs, state, reason, message, exit, tasks, isLost };
}
