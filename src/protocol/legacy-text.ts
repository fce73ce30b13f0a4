/**
 * The only module that reads facts from sentences, names and task ids. Releases before protocol version 5, and Mesos'
 * own executors, have no fields for them. Call it where their data comes in, so that other code sees only fields.
 *
 * The patterns are the words of those programs. They do not change when a message of this version is reworded.
 *
 * Releases reject stored records with unknown fields. So a field is left out of a record while the message beside it
 * says the same to these readers: the record then has the format of the releases, and a downgrade stays possible.
 */
import { defined } from '../base/defined.js';
import { aclDenial, type ErrorFacts } from '../base/error-facts.js';
import type { JobSummary } from './job-responses.js';
import type { TaskJson } from './master-responses.js';
import {
  type CommandExit,
  type ExitJson,
  NO_EXIT,
  START_EXIT_CODES,
  type StartErrorCode,
} from './messages/command-exit.js';
import type { FrameworkInfo } from './messages/framework.js';
import type { Message } from './messages/messages.js';
import type { EndFields, TaskStatus } from './messages/task.js';
import type { JobRecord } from './job-records.js';
import type { StoredInstance, StoredJob } from './stored/jobs.js';

/** The first protocol version that has the fields. */
export const FIELDS_VERSION = 5;

/** The signals of Linux from number 1 on: the text of strsignal(3) where releases used it, and else the name. */
const SIGNALS = [
  'Hangup',
  'Interrupt',
  'Quit',
  'Illegal instruction',
  'Trace/breakpoint trap',
  'Aborted',
  'Bus error',
  'Floating point exception',
  'Killed',
  'User defined signal 1',
  'Segmentation fault',
  'User defined signal 2',
  'Broken pipe',
  'Alarm clock',
  'Terminated',
  'SIGSTKFLT',
  'SIGCHLD',
  'SIGCONT',
  'SIGSTOP',
  'SIGTSTP',
  'SIGTTIN',
  'SIGTTOU',
  'SIGURG',
  'CPU time limit exceeded',
  'File size limit exceeded',
  'SIGVTALRM',
  'SIGPROF',
  'SIGWINCH',
  'SIGIO',
  'SIGPWR',
  'SIGSYS',
];

const NOT_STARTED = /\bcannot be started: [^]*\((ENOENT|EACCES)\)/;
const EXITED = /\b(?:Command|Container) exited with status (\d+)/;
const TERMINATED = /\b(?:Command|Container) terminated with signal (?:Unknown signal (\d+)|([^,]+))/;

/** The exit in the message of a task's last status, such as `Command terminated with signal Killed`. */
export function exitIn(message: string): CommandExit {
  const startError = NOT_STARTED.exec(message)?.[1] as StartErrorCode | undefined;
  if (startError !== undefined) return { exitCode: START_EXIT_CODES[startError] };

  const exitCode = EXITED.exec(message)?.[1];
  if (exitCode !== undefined) return { exitCode: Number(exitCode) };

  const [, number, text = ''] = TERMINATED.exec(message) ?? [];
  const signal = number === undefined ? SIGNALS.findIndex((known) => text.startsWith(known)) + 1 : Number(number);
  return signal === 0 ? NO_EXIT : { signal };
}

/** Whether `read` has every field of `given`, with the same value. */
function saysTheSame<T extends object>(read: T, given: { readonly [Name in keyof T]: T[Name] | undefined }): boolean {
  return (Object.keys(given) as (keyof T)[]).every((name) => read[name] === given[name]);
}

const TAKEN_PORT = /Port (\d+) is in use by another program$/;

function endFieldsIn({ state, reason, message = '' }: TaskStatus): EndFields {
  // The message of a live task may be about the command of its health check.
  if (state !== 'TASK_FAILED' && state !== 'TASK_KILLED' && state !== 'TASK_GONE_BY_OPERATOR') return NO_EXIT;

  const port = reason === 'REASON_CONTAINER_LAUNCH_FAILED' ? TAKEN_PORT.exec(message)?.[1] : undefined;
  return port === undefined ? exitIn(message) : { takenPort: Number(port) };
}

function hasEndFields({ exitCode, signal, takenPort }: TaskStatus): boolean {
  return exitCode !== undefined || signal !== undefined || takenPort !== undefined;
}

/** A status with the fields that its message implies; the same object if it needs none. */
export function upgradeStatus(status: TaskStatus): TaskStatus {
  const fields = hasEndFields(status) ? NO_EXIT : endFieldsIn(status);
  return fields === NO_EXIT ? status : { ...status, ...fields };
}

/** A status for the checkpoint of an agent; `upgradeStatus` restores it. */
export function storableStatus(status: TaskStatus): TaskStatus {
  if (!hasEndFields(status)) return status;

  const { exitCode, signal, takenPort, ...rest } = status;
  return saysTheSame(endFieldsIn(status), { exitCode, signal, takenPort }) ? rest : status;
}

function upgradeHolder<T extends { readonly status: TaskStatus }>(holder: T): T {
  const status = upgradeStatus(holder.status);
  return status === holder.status ? holder : { ...holder, status };
}

function upgradeTask<T extends { readonly statuses?: TaskStatus[] }>(task: T): T {
  return task.statuses === undefined ? task : { ...task, statuses: task.statuses.map(upgradeStatus) };
}

/** A message of an older peer or of Mesos' executors, with the fields of its statuses. */
export function upgradeMessage<M extends Message>(given: M): M {
  const message: Message = given;
  switch (message.type) {
    case 'UPDATE':
    case 'EXECUTOR_UPDATE':
      return upgradeHolder(message) as M;
    case 'STATUS_UPDATE': {
      const update = upgradeHolder(message.update);
      return update === message.update ? given : { ...given, update };
    }
    case 'EXECUTOR_SUBSCRIBE': {
      const updates = message.unacknowledgedUpdates;
      return updates === undefined ? given : { ...given, unacknowledgedUpdates: updates.map(upgradeHolder) };
    }
    case 'REREGISTER_AGENT':
    case 'COMPLETED_TASKS':
      return message.tasks === undefined ? given : { ...given, tasks: message.tasks.map(upgradeTask) };
    default:
      return given;
  }
}

/** The exit of a task or an instance in a response of the master. Older masters send only the message. */
export function exitInResponse(json: Partial<ExitJson> & { readonly message?: string }): CommandExit {
  const { exit_code: exitCode, signal = null, message = '' } = json;
  if (exitCode === undefined) return exitIn(message);
  if (signal !== null) return { signal };
  return exitCode === null ? NO_EXIT : { exitCode };
}

type InstanceEnd = Pick<StoredInstance, 'exitCode' | 'signal' | 'failedWith'>;

const FAILED_WITH = /^it was stopped with its gang, since instance (\d+) /;

function instanceEndIn(message: string): InstanceEnd {
  // The exit in such a message is that of the check.
  const exit = message.includes('its health check failed: ') ? NO_EXIT : exitIn(message);
  const index = FAILED_WITH.exec(message)?.[1];
  return index === undefined ? exit : { ...exit, failedWith: Number(index) };
}

/** A stored instance with the fields that its message implies. */
export function upgradeInstance(stored: StoredInstance): StoredInstance {
  const { exitCode, signal, failedWith, message } = stored;
  if (message === undefined || (exitCode ?? signal ?? failedWith) !== undefined) return stored;
  return { ...stored, ...instanceEndIn(message) };
}

/** An instance for the registry; `upgradeInstance` restores it. */
export function storableInstance(stored: StoredInstance): StoredInstance {
  if ((stored.exitCode ?? stored.signal ?? stored.failedWith) === undefined) return stored;

  // The exit code 0 is never stored.
  const { exitCode = 0, signal, failedWith, ...rest } = stored;
  const read = { exitCode: 0, ...instanceEndIn(stored.message ?? '') };
  return saysTheSame(read, { exitCode, signal, failedWith }) ? rest : stored;
}

function mentionsLostNotification({ message = '' }: StoredJob): boolean {
  return message.includes('a notification was not delivered');
}

/** A stored job with the field that its message implies. */
export function upgradeJob(stored: StoredJob): StoredJob {
  return mentionsLostNotification(stored) ? { ...stored, notificationLost: true } : stored;
}

/** A job for the registry; `upgradeJob` restores it. */
export function storableJob(stored: StoredJob): StoredJob {
  if (!mentionsLostNotification(stored)) return stored;

  const { notificationLost: _notificationLost, ...rest } = stored;
  return rest;
}

/** Whether the message of a job is about one of its instances. Older masters send only the message. */
export function hasInstanceMessage({ instance_message: field, message }: JobRecord): boolean {
  return field ?? /^instance \d/.test(message);
}

/** The number at the end of the id of a job's task: the time of its launch in milliseconds, or a little more. */
export function launchMsIn(taskId: string): number {
  const number = parseInt(taskId.slice(taskId.lastIndexOf('.') + 1), 36);
  return Number.isSafeInteger(number) ? number : 0;
}

/** When the task of a job was launched, in seconds. Older masters send only its id. */
export function launchTimeOf({ launched, id }: Pick<TaskJson, 'launched' | 'id'>): number {
  return launched ?? launchMsIn(id) / 1000;
}

/** Before protocol version 5, only this name marked a framework that runs jobs. */
const FORMER_JOBS_NAME = 'mete jobs';

/** Adds `runsJobs` to a framework that an older peer has sent, or that was stored without the field. */
export function withRunsJobs<T extends Pick<FrameworkInfo, 'runsJobs'>>(framework: T, name: string): T {
  return framework.runsJobs === undefined && name === FORMER_JOBS_NAME ? { ...framework, runsJobs: true } : framework;
}

/** Omits `runsJobs` if the name implies it. Older agents reject a checkpoint with a field that they do not know. */
export function withoutImpliedRunsJobs(info: FrameworkInfo): FrameworkInfo {
  const { runsJobs, ...known } = info;
  return runsJobs === true && info.name === FORMER_JOBS_NAME ? known : info;
}

/** The name under which an outside framework is listed. Older agents and clients must not take it for that of jobs. */
export function nameOfOutsider(name: string): string {
  return name === FORMER_JOBS_NAME ? `${name} (external)` : name;
}

/** Adds `of_job` to a task in the response of an older master. */
export function withOfJob<T extends Pick<TaskJson, 'framework_name' | 'of_job'>>(task: T): T {
  return task.of_job === undefined && task.framework_name === FORMER_JOBS_NAME ? { ...task, of_job: true } : task;
}

/** The denial of an ACL that names its list, as in `ann is not authorized to use the role ads (ACL …)`. */
function denialIn(text: string): ErrorFacts {
  const acl = /\(ACLs? (\w+)(?: and \w+)?\)$/.exec(text)?.[1];
  if (acl === undefined) return {};

  const principal = /^(?:job \S+: )?(\S+) is not authorized to /.exec(text)?.[1];
  const priority = / to set the priority (\d+) \(ACL set_priorities\)$/.exec(text)?.[1];
  const { facts } = aclDenial(text, acl, principal);
  return priority === undefined ? facts : { ...facts, priority: Number(priority) };
}

/** The facts of the event ERROR of an older master. */
export function factsInError(message: string): ErrorFacts {
  if (message === 'Framework has been removed') return { kind: 'FRAMEWORK_REMOVED' };
  if (message === 'Framework failed over') return { kind: 'FRAMEWORK_FAILED_OVER' };
  if (message.startsWith('Not authorized to register framework ')) {
    return aclDenial(message, 'register_frameworks').facts;
  }
  return denialIn(message);
}

/** The facts in the body of an error response of an older master or agent. */
export function factsInResponse(body: string): ErrorFacts {
  if (body === 'No leader elected' || body === 'Master has not finished recovery') return { kind: 'NO_LEADER' };

  const certificate = /^(?:Certificate rejected|401 Unauthorized): (.+?)(?:; (.*?))?\.?$/s.exec(body);
  if (certificate !== null) {
    return { kind: 'CERTIFICATE_REJECTED', ...defined({ cause: certificate[1], hint: certificate[2] }) };
  }

  const [, field, value, cause, hint] = /^NOT_FOUND: (\w+) "([\w-]*)": ([^;]+); (.+)$/.exec(body) ?? [];
  const parts = defined({ field, value, cause, hint });
  if (/^(?:there is no job |NOT_FOUND: job .*: there is no such job; )/.test(body)) {
    return { kind: 'NO_SUCH_JOB', ...parts };
  }
  if (field !== undefined) return parts;

  const acl = /^403 Forbidden: it needs a permission of (\w+)/.exec(body)?.[1];
  if (acl !== undefined) return aclDenial(body, acl).facts;
  return body.endsWith('Jobs need an authenticated client, as frameworks do')
    ? { kind: 'PRINCIPAL_REQUIRED' }
    : denialIn(body);
}

/** Whether a master of 0.2.0 has refused a specifier in `envPatterns`. It names the field only in its text. */
export function refusesEnvPattern(reason: string): boolean {
  return /^INVALID_ARGUMENT: envPatterns\.\w+ "%\w": %\w has no meaning; /.test(reason);
}

/** Whether a master before 0.4.0 has refused the field `nice`. */
export function refusesNice(reason: string): boolean {
  return /^INVALID_ARGUMENT: nice -?\d+: unknown field/.test(reason);
}

/** Adds `shortage` to a job in the response of an older master. */
export function withShortage<T extends Pick<JobSummary, 'warning' | 'shortage'>>(job: T): T {
  if (job.shortage !== undefined) return job;

  const [, limit, room] = /(maxPerAgent allows|the whole cluster can run) (\d+)/.exec(job.warning ?? '') ?? [];
  if (room === undefined) return job;
  return {
    ...job,
    shortage: { limit: limit === 'maxPerAgent allows' ? 'max_per_agent' : 'cluster', room: Number(room) },
  };
}
