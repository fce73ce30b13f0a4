/**
 * Jobs in the registry: what is wanted, and the latest run of each instance. An instance is stored before it is
 * launched, and its end before it is acknowledged, so a new leader knows every task that may run.
 */
import type { Type } from 'typebox';
import { END_CAUSES } from '../job-records.js';
import { RUN_STATES } from '../job-responses.js';
import { resource } from '../messages/common.js';
import { jobSpec } from '../messages/job.js';
import {
  type AgentId,
  agentId,
  flag,
  type FrameworkId,
  frameworkId,
  integer,
  list,
  longList,
  map,
  number,
  object,
  oneOf,
  optional,
  since,
  taskId,
  text,
  timeMs,
} from '../schema/schema.js';
import { amendLateAgents, type DeletedJob, type LateAgents } from './late-agents.js';

const storedRun = object(
  {
    state: oneOf(RUN_STATES, 'State.'),
    scheduledMs: optional(timeMs('When it was due; absent if a user started it.', 'scheduled')),
    startedMs: optional(timeMs('When it started.', 'started')),
    endedMs: optional(timeMs('When it ended.', 'ended')),
    count: optional(integer('Number of consecutive runs that did not start; default: 1.')),
    message: optional(text('Why it failed or did not start.')),
  },
  'A run of a job with a schedule.',
);
export type StoredRun = Type.Static<typeof storedRun>;

const storedNotification = object(
  { id: text('Unique id.'), url: text('Webhook.'), body: text('JSON.') },
  'A notification that is not delivered yet.',
);
export type StoredNotification = Type.Static<typeof storedNotification>;

const address = object(
  { hostname: text('Host of the agent.'), ports: map(integer('Port.'), 'Ports by name.') },
  'Where a task listens.',
);
export type Address = Type.Static<typeof address>;

/** The `credential` of a job that was submitted with a password. */
export const BY_PASSWORD = 'password';

const input = object(
  { succeeded: flag('It has not failed.'), used: flag('The follower has started since.') },
  'The latest result of a predecessor.',
);
export type Input = Type.Static<typeof input>;
export type Inputs = Readonly<Record<string, Input>>;

const storedVolume = object(
  {
    index: integer('Index of its instance.'),
    agentId,
    resource,
    reserved: flag('Its disk was reserved for it.'),
    exists: optional(flag('Its agent has had it.')),
    seenUse: since(11, optional(text('A task that the registry has lost, whose use of it the job has accounted for.'))),
  },
  'A persistent volume.',
);
export type StoredVolume = Type.Static<typeof storedVolume>;

/** Only in entries of the registry (shared-parts.ts). */
const shared = optional(list(text('Id.'), 'Entries with further fields of `spec`.'));

const deployedBy = optional(text('Who deployed this version, if not the principal of the job; empty: nobody known.'));

const imageDigest = since(11, optional(text('What the tag `latest` stood for in the last instance that worked.')));

export const storedVersion = object(
  {
    revision: integer('Its last revision.'),
    spec: jobSpec,
    healthy: flag('It was healthy once.'),
    credential: optional(text('The `credential` of the job when it had this version.')),
    replacedMs: timeMs('When the next version took its place.', 'replaced'),
    shared,
    deployedBy,
    imageDigest,
  },
  'A former version of a job.',
);
export type StoredVersion = Type.Static<typeof storedVersion>;

const endedTask = object(
  {
    taskId,
    agentId,
    startedMs: optional(timeMs('When it began to run.', 'started')),
    endedMs: timeMs('When it ended.', 'ended'),
    hostname: optional(text('Host of its agent.')),
    cause: optional(oneOf(END_CAUSES, 'Why it ended, if not by itself.')),
    restarts: optional(integer('Number of the tasks before it.')),
    givenUp: optional(flag('Its agent was unreachable at its time limit, and may still report its end.')),
  },
  'The last task of an instance that has ended.',
);
export type EndedTask = Type.Static<typeof endedTask>;

const formerLimit = object(
  {
    untilMs: timeMs('The end of the last task that had it.', 'until'),
    limitMs: optional(integer('Absent: there was none.')),
  },
  'A time limit that was changed; they are listed from the oldest.',
);

const pinnedImage = object(
  {
    digest: text('Digest of the image.'),
    revision: integer('Revision of the job.'),
    runSequence: integer('That of the run.'),
  },
  'What the tag `latest` stood for when the first instance of a run started.',
);

export const storedJob = object(
  {
    spec: jobSpec,
    number: optional(integer('Unique; with `indices`, the first of as many numbers as it has instances.')),
    key: optional(text('A submission with this key is a repetition.')),
    principal: optional(text('The principal that submitted it.')),
    credential: optional(text('If the master accepts certificates: the id of that used, or `password`.')),
    revision: integer('Counts the changes that replace its instances.'),
    version: integer('Counts all changes.'),
    stopped: optional(flag('No instance is wanted.')),
    createdMs: timeMs('When it was submitted.', 'created'),
    changedMs: timeMs('When it was last changed.', 'changed'),
    message: optional(text('What happened to it.')),
    onTrial: optional(flag('The description has not been healthy yet, and is rolled back if it fails.')),
    dueMs: optional(timeMs('The first time of the schedule that `runs` does not account for.', 'due')),
    runs: optional(list(storedRun, 'The last runs, the latest first.')),
    isEndNotified: optional(flag('It has ended, and the notification was made.')),
    notifications: optional(list(storedNotification, 'Notifications to deliver, the oldest first.')),
    inputs: optional(map(input, 'By predecessor; none for one whose next result is awaited.')),
    held: optional(flag('It waits for its predecessors.')),
    pending: optional(jobSpec),
    wasHealthy: optional(flag('This version was healthy once.')),
    changeFailed: optional(flag('The latest change was rolled back or given up.')),
    scaled: optional(flag('Its count is that of `mete scale`.')),
    volumes: optional(list(storedVolume, 'Its volumes, also those of indices that are not wanted now.')),
    id: since(11, optional(text('Random; its tasks and volumes carry it.'))),
    generation: since(11, optional(integer('That of the last restore before its last change by a user.'))),
    createdSequence: since(11, optional(integer('Tasks of its name with a lower sequence number are of former jobs.'))),
    changedSequence: since(11, optional(integer('The sequence number of its last change.'))),
    runSequence: since(11, optional(integer('The sequence number with which its present run began.'))),
    runGeneration: since(11, optional(integer('That of the last restore before its present run.'))),
    startSequence: since(11, optional(integer('The sequence number with which it last took its `inputs`.'))),
    formerLaunch: since(11, optional(integer('It has known its tasks without a stamp up to this launch number.'))),
    rivalVolumes: since(11, optional(list(storedVolume, 'Other volumes that may have the latest data of an index.'))),
    outdatedVolumes: since(
      11,
      optional(list(text('Id.'), 'Volumes that a user has given up or not chosen, and tasks on them.')),
    ),
    notificationLost: optional(flag('`message` reports a notification that was not delivered.')),
    agentCount: optional(integer('With `tasks`: the number of agents of its last launch.')),
    unmet: optional(flag('`stopIfUnmet` has stopped it.')),
    formerLimits: optional(list(formerLimit, 'The time limits of tasks that ended before a change.')),
    inherited: optional(map(text('Principal.'), 'By task id: whose framework has a task from before a takeover.')),
    shared,
    deployedBy,
    pinnedImage: since(11, optional(pinnedImage)),
    imageDigest,
  },
  'A job.',
);
export type StoredJob = Type.Static<typeof storedJob>;

/** The latest run that has started. */
export function startedRunOf({ runs }: StoredJob): StoredRun | undefined {
  return runs?.find(({ startedMs }) => startedMs !== undefined);
}

export const INSTANCE_STATES = ['WAITING', 'LAUNCHED', 'SUCCEEDED', 'FAILED'] as const;

const launchedMs = since(11, optional(timeMs('When the task was launched.', 'launched')));

const silentTask = object(
  {
    taskId,
    agentId,
    revision: integer('Revision of the job that it runs.'),
    address,
    checked: flag('It has a health check.'),
    listed: flag('It is still among the addresses of its service.'),
    launchedMs,
  },
  'A task that was healthy when its agent became unreachable.',
);
export type SilentTask = Type.Static<typeof silentTask>;

export const storedInstance = object(
  {
    index: integer('Index.'),
    state: oneOf(INSTANCE_STATES, 'LAUNCHED: its task may run; SUCCEEDED, FAILED: it does not start again.'),
    revision: optional(integer('Revision of the job that was launched.')),
    taskId: optional(taskId),
    agentId: optional(agentId),
    failures: optional(integer('Consecutive failures.')),
    retryMs: optional(timeMs('Not started again before this time.', 'retry')),
    message: optional(text('How its last task ended.')),
    retries: optional(integer('How often it has started again after a failure.')),
    address: optional(address),
    checked: optional(flag('Its task has a health check.')),
    healthy: optional(flag('Its task is among the healthy instances.')),
    stopping: optional(flag('Its task is killed, or will be.')),
    followers: optional(integer('Its task may run so many further indices; 0: it has run others before.')),
    totalFailures: optional(integer('Failures, also after longer runs; default: `failures`.')),
    ended: optional(endedTask),
    cancelled: optional(flag('A user has stopped this index.')),
    exitCode: optional(integer('Exit code of the end in `message`; SUCCEEDED implies 0.')),
    signal: optional(integer('Signal of the end in `message`.')),
    size: optional(map(number('Amount.'), 'The resources of its last task, if its agent decides them.')),
    unmet: optional(flag('`stopIfUnmet` has cancelled this index.')),
    failedWith: optional(integer('Index of the instance whose failure has stopped its gang.')),
    silent: optional(silentTask),
    launchedMs,
    generation: since(11, optional(integer('That of the last restore before its last launch.'))),
  },
  'The latest run of an instance.',
);
export type StoredInstance = Type.Static<typeof storedInstance>;

/** The framework that runs the jobs of a principal. */
export const jobFrameworks = longList(
  object({ principal: optional(text('Principal.')), frameworkId }, 'A framework.'),
  'The frameworks of jobs.',
);

export const jobNumbers = object({ last: integer('The highest one so far.') }, 'The numbers of jobs.');

export const jobLeadership = object(
  { id: text('Random id.'), lastLaunch: integer('The last sequence number that it has taken.') },
  'The time for which a leader has run the jobs of a principal.',
);

export const jobRestore = object(
  {
    atMs: timeMs('When the backup was restored.', 'at'),
    generation: since(11, optional(integer('Higher than those in the stamps of earlier tasks; default: `atMs`.'))),
    settled: optional(flag('The agents have had their time to reregister.')),
    skipped: optional(
      object(
        { first: integer('Lowest.'), last: integer('Highest.') },
        'Numbers that jobs may have got after the backup.',
      ),
    ),
  },
  'The last restore. Agents may have earlier tasks and volumes that the registry lacks.',
);
export type StoredRestore = Type.Static<typeof jobRestore>;

export const storedJobs = longList(
  object(
    {
      job: storedJob,
      instances: longList(storedInstance, 'Instances.'),
      versions: optional(list(storedVersion, 'Former versions.')),
    },
    'A job.',
  ),
  'Jobs.',
);

/** A job with the instances that have run, by index, and its former versions, by revision. */
export interface JobEntry {
  readonly job: StoredJob;
  readonly instances: Map<number, StoredInstance>;
  readonly versions: Map<number, StoredVersion>;
}

export interface JobRegistry {
  readonly jobs: Map<string, JobEntry>;
  /** By principal; '' without one. */
  readonly frameworks: Map<string, FrameworkId>;
  /** The highest number that a job has had. */
  lastNumber: number;
  /** The last sequence number that each leadership has taken. */
  readonly leaderships: Map<string, number>;
  restore?: StoredRestore;
  lateAgents?: LateAgents;
}

export type JobOperation =
  /** Adds a job or replaces its description. */
  | { readonly type: 'SET_JOB'; readonly job: StoredJob }
  | { readonly type: 'REMOVE_JOB'; readonly name: string }
  | {
      readonly type: 'SET_INSTANCES';
      readonly name: string;
      readonly instances: readonly StoredInstance[];
      /** Indices whose entries are removed. */
      readonly removed: readonly number[];
    }
  | {
      readonly type: 'SET_VERSIONS';
      readonly name: string;
      readonly added: readonly StoredVersion[];
      /** Revisions. */
      readonly removed: readonly number[];
    }
  | { readonly type: 'SET_JOB_RESTORE'; readonly restore: StoredRestore }
  | { readonly type: 'SET_UNREPORTED_AGENTS'; readonly unreported: AgentId[] }
  | { readonly type: 'ADD_DELETED_JOBS'; readonly jobs: readonly DeletedJob[] }
  /** Without `lastLaunch`, it forgets the leadership. */
  | { readonly type: 'SET_LEADERSHIP'; readonly id: string; readonly lastLaunch?: number }
  /** Raises the highest number. */
  | { readonly type: 'USE_JOB_NUMBERS'; readonly last: number }
  | { readonly type: 'SET_JOB_FRAMEWORK'; readonly principal: string; readonly frameworkId: FrameworkId };

export function noJobs(): JobRegistry {
  return { jobs: new Map(), frameworks: new Map(), lastNumber: 0, leaderships: new Map() };
}

/** Instances with neighbouring indices share an entry of the registry, which is written as a whole. */
const INSTANCES_PER_ENTRY = 64;

const JOB = 'job/';
const INSTANCES = 'instances/';
/** Each version has an entry of its own, so a change of the job does not write them again. */
const VERSIONS = 'versions/';
const LEADERSHIP = 'leadership/';
export const FRAMEWORKS = 'job-frameworks';
const NUMBERS = 'job-numbers';
const RESTORE = 'job-restore';
export const LATE_AGENTS = 'late-agents';

export function isJobKey(key: string): boolean {
  return (
    key.startsWith(JOB) ||
    key.startsWith(INSTANCES) ||
    key.startsWith(VERSIONS) ||
    key.startsWith(LEADERSHIP) ||
    key === FRAMEWORKS ||
    key === NUMBERS ||
    key === RESTORE
  );
}

function instancesKey(name: string, index: number): string {
  return `${INSTANCES}${name}/${Math.floor(index / INSTANCES_PER_ENTRY)}`;
}

/** The keys that an operation can change; `keysOf` returns the stored keys of a job. */
export function keysOfJobOperation(operation: JobOperation, keysOf: (name: string) => Iterable<string>): string[] {
  switch (operation.type) {
    case 'SET_JOB':
      return [JOB + operation.job.spec.name];
    case 'REMOVE_JOB':
      return [JOB + operation.name, ...keysOf(operation.name)];
    case 'SET_VERSIONS': {
      const { name, added, removed } = operation;
      return [...added.map(({ revision }) => revision), ...removed].map((revision) => `${VERSIONS}${name}/${revision}`);
    }
    case 'SET_INSTANCES': {
      const { name, instances, removed } = operation;
      const indices = [...instances.map(({ index }) => index), ...removed];
      const firsts = new Set(indices.map((index) => index - (index % INSTANCES_PER_ENTRY)));
      return Array.from(firsts, (index) => instancesKey(name, index));
    }
    case 'SET_JOB_FRAMEWORK':
      return [FRAMEWORKS];
    case 'USE_JOB_NUMBERS':
      return [NUMBERS];
    case 'SET_LEADERSHIP':
      return [LEADERSHIP + operation.id];
    case 'SET_JOB_RESTORE':
      return [RESTORE, LATE_AGENTS];
    case 'SET_UNREPORTED_AGENTS':
    case 'ADD_DELETED_JOBS':
      return [LATE_AGENTS];
  }
}

/** All keys with a value. */
export function allJobKeys({ jobs, frameworks, lastNumber, leaderships, restore }: JobRegistry): string[] {
  const keys = new Set<string>(frameworks.size === 0 ? [] : [FRAMEWORKS]);
  if (lastNumber > 0) keys.add(NUMBERS);
  if (restore !== undefined) keys.add(RESTORE);
  for (const id of leaderships.keys()) keys.add(LEADERSHIP + id);
  for (const [name, { instances, versions }] of jobs) {
    keys.add(JOB + name);
    for (const revision of versions.keys()) keys.add(`${VERSIONS}${name}/${revision}`);
    for (const index of instances.keys()) keys.add(instancesKey(name, index));
  }
  return [...keys];
}

type JobValue =
  | { readonly kind: 'job'; readonly value: StoredJob }
  | { readonly kind: 'instances'; readonly value: StoredInstance[] }
  | { readonly kind: 'version'; readonly value: StoredVersion }
  | { readonly kind: 'jobLeadership'; readonly value: Type.Static<typeof jobLeadership> }
  | { readonly kind: 'jobRestore'; readonly value: StoredRestore }
  | { readonly kind: 'jobNumbers'; readonly value: Type.Static<typeof jobNumbers> }
  | { readonly kind: 'jobFrameworks'; readonly value: Type.Static<typeof jobFrameworks> };

export type JobKind = JobValue['kind'];

/** The value of a key; null: there is none. */
export function jobValueAt(registry: JobRegistry, key: string): JobValue | null {
  const { jobs, frameworks, lastNumber, leaderships, restore } = registry;
  if (key.startsWith(LEADERSHIP)) {
    const id = key.slice(LEADERSHIP.length);
    const lastLaunch = leaderships.get(id);
    return lastLaunch === undefined ? null : { kind: 'jobLeadership', value: { id, lastLaunch } };
  }
  if (key === RESTORE) return restore === undefined ? null : { kind: 'jobRestore', value: restore };
  if (key === NUMBERS) return lastNumber === 0 ? null : { kind: 'jobNumbers', value: { last: lastNumber } };
  if (key === FRAMEWORKS) {
    const value = snapshotFrameworks({ frameworks });
    return value.length === 0 ? null : { kind: 'jobFrameworks', value };
  }
  if (key.startsWith(JOB)) {
    const entry = jobs.get(key.slice(JOB.length));
    return entry === undefined ? null : { kind: 'job', value: entry.job };
  }
  const name = jobNameIn(key);
  const group = key.slice(key.lastIndexOf('/') + 1);
  if (key.startsWith(VERSIONS)) {
    const version = jobs.get(name)?.versions.get(Number(group));
    return version === undefined ? null : { kind: 'version', value: version };
  }
  const first = Number(group) * INSTANCES_PER_ENTRY;
  const value: StoredInstance[] = [];
  const instances = jobs.get(name)?.instances;
  for (let index = first; index < first + INSTANCES_PER_ENTRY && value.length < (instances?.size ?? 0); index++) {
    const instance = instances?.get(index);
    if (instance !== undefined) value.push(instance);
  }
  return value.length === 0 ? null : { kind: 'instances', value };
}

/** The kind of the value of a key. */
export function jobKindOf(key: string): JobKind {
  if (key === FRAMEWORKS) return 'jobFrameworks';
  if (key === NUMBERS) return 'jobNumbers';
  if (key === RESTORE) return 'jobRestore';
  if (key.startsWith(LEADERSHIP)) return 'jobLeadership';
  if (key.startsWith(VERSIONS)) return 'version';
  return key.startsWith(JOB) ? 'job' : 'instances';
}

/** The name of the job in a key of its entries. */
export function jobNameIn(key: string): string {
  const begin = key.indexOf('/') + 1;
  if (begin === 0 || key.startsWith(LEADERSHIP)) return '';

  const end = key.indexOf('/', begin);
  return end < 0 ? key.slice(begin) : key.slice(begin, end);
}

/** Applies an operation; returns whether it changed anything. */
export function applyJobOperation(registry: JobRegistry, operation: JobOperation): boolean {
  const { jobs, frameworks } = registry;
  switch (operation.type) {
    case 'USE_JOB_NUMBERS':
      registry.lastNumber = Math.max(registry.lastNumber, operation.last);
      return true;
    case 'SET_LEADERSHIP':
      if (operation.lastLaunch === undefined) return registry.leaderships.delete(operation.id);
      registry.leaderships.set(operation.id, operation.lastLaunch);
      return true;
    case 'SET_JOB_RESTORE':
      registry.restore = operation.restore;
      if (operation.restore.settled !== true) amendLateAgents(registry, { unreported: [] });
      return true;
    case 'SET_UNREPORTED_AGENTS':
      amendLateAgents(registry, { unreported: operation.unreported });
      return true;
    case 'ADD_DELETED_JOBS':
      amendLateAgents(registry, { deleted: [...(registry.lateAgents?.deleted ?? []), ...operation.jobs] });
      return true;
    case 'SET_JOB': {
      const { job } = operation;
      const { instances = new Map(), versions = new Map() }: Partial<JobEntry> = jobs.get(job.spec.name) ?? {};
      jobs.set(job.spec.name, { job, instances, versions });
      return true;
    }
    case 'REMOVE_JOB':
      return jobs.delete(operation.name);
    case 'SET_INSTANCES': {
      const entry = jobs.get(operation.name);
      if (entry === undefined) return false;
      for (const instance of operation.instances) entry.instances.set(instance.index, instance);
      for (const index of operation.removed) entry.instances.delete(index);
      return true;
    }
    case 'SET_VERSIONS': {
      const entry = jobs.get(operation.name);
      if (entry === undefined) return false;
      for (const revision of operation.removed) entry.versions.delete(revision);
      for (const version of operation.added) entry.versions.set(version.revision, version);
      return true;
    }
    case 'SET_JOB_FRAMEWORK':
      frameworks.set(operation.principal, operation.frameworkId);
      return true;
  }
}

/** The frameworks as a plain value. */
export function snapshotFrameworks({ frameworks }: Pick<JobRegistry, 'frameworks'>): Type.Static<typeof jobFrameworks> {
  return [...frameworks].map(([principal, id]) => ({ ...(principal === '' ? {} : { principal }), frameworkId: id }));
}

/** The jobs as a plain value. */
export function snapshotJobs({ jobs }: JobRegistry): Type.Static<typeof storedJobs> {
  return [...jobs.values()].map(({ job, instances, versions }) => ({
    job,
    instances: [...instances.values()],
    ...(versions.size === 0 ? {} : { versions: [...versions.values()] }),
  }));
}

export function addStoredJob({ jobs }: JobRegistry, stored: Type.Static<typeof storedJobs>[number]): void {
  const { job, instances, versions = [] } = stored;
  jobs.set(job.spec.name, {
    job,
    instances: new Map(instances.map((instance) => [instance.index, instance])),
    versions: new Map(versions.map((version) => [version.revision, version])),
  });
}
