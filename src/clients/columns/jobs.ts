/** Jobs of the master as commands and the web UI show them: their order, their tasks, and texts. */
import { counted } from '../../base/counted.js';
import { hostPort } from '../../base/host-port.js';
import { shellQuote } from '../../base/shell-quote.js';
import { changeOf, changeText, notifyText } from '../../protocol/job-changes.js';
import type { DrainedTask, InstanceView, JobSummary, JobView, VersionView } from '../../protocol/job-responses.js';
import { formerSequence } from '../../protocol/stored/migrations/sequences.js';
import { sequenceIn } from '../../protocol/task-sequence.js';
import type { TaskJson } from '../../protocol/master-responses.js';
import type { JobSpec } from '../../protocol/messages/job.js';

export function hasEnded({ state }: JobSummary): boolean {
  return ['SUCCEEDED', 'FAILED', 'STOPPED'].includes(state);
}

/** The state for people: a service that keeps crashing must not look like one that waits. */
export function shownState({ state, failing }: JobSummary): string {
  return failing === undefined ? state : 'FAILING';
}

/** On screens only: programs that read pipes or JSON do not know DOWN. */
export function screenState(job: JobSummary): string {
  return job.down === true && job.failing === undefined ? 'DOWN' : shownState(job);
}

export function healthyText({ healthy, health_unknown: isUnknown }: InstanceView): string {
  if (isUnknown === true) return 'unknown';
  return healthy ? 'yes' : 'no';
}

/** `, 7 restarts` for a failing service. */
export function restartsText({ failing }: JobSummary): string {
  return failing === undefined ? '' : `, ${counted(failing.restarts, 'restart')}`;
}

export function endOf({ ended, changed }: JobSummary): number {
  return ended ?? changed;
}

/** Active jobs by name, then those that have ended, the latest first. */
export function inOrder(jobs: readonly JobSummary[]): JobSummary[] {
  const active = jobs.filter((job) => !hasEnded(job)).sort((a, b) => (a.name < b.name ? -1 : 1));
  return [...active, ...jobs.filter(hasEnded).sort((a, b) => endOf(b) - endOf(a))];
}

/** The task of an instance is called `NAME.INDEX`. */
export function indexOf({ name }: TaskJson): number {
  return Number(name.slice(name.lastIndexOf('.') + 1));
}

/** The name of a task's job; undefined if it is of another framework. */
export function jobNameOf({ name, of_job: isOfJob }: TaskJson): string | undefined {
  return isOfJob === true ? name.slice(0, name.lastIndexOf('.')) : undefined;
}

/** The frameworks that may have tasks of a job. */
export function frameworksOfJob({ framework_id: own, former_framework_ids: former = [] }: JobView): readonly string[] {
  return own === null ? former : [...former, own];
}

export function frameworkOfInstance(job: JobView, instance: InstanceView): string | null {
  return instance.framework_id ?? job.framework_id;
}

/** The lowest sequence number of the tasks since a job was created or changed. Earlier ones are of a former job. */
export function tasksSince(job: JobSummary, event: 'created' | 'changed' = 'created'): number {
  return job[`${event}_sequence`] ?? formerSequence(job[event] * 1000);
}

/** Of some tasks, those that a job has launched since a sequence number; each once, the oldest first. */
export function instanceTasks(job: JobSummary, tasks: readonly TaskJson[], since = tasksSince(job)): TaskJson[] {
  const own = tasks.filter((task) => task.name === `${job.name}.${indexOf(task)}` && sequenceIn(task.id) >= since);
  return [...new Map(own.map((task) => [task.id, task])).values()].sort((a, b) => sequenceIn(a.id) - sequenceIn(b.id));
}

/** Of tasks with the oldest first, the latest of each index; by index. */
export function latestTasks(tasks: readonly TaskJson[]): TaskJson[] {
  return [...new Map(tasks.map((task) => [indexOf(task), task])).values()].sort((a, b) => indexOf(a) - indexOf(b));
}

export function shellWord(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : shellQuote(word);
}

function pairsText(pairs: Readonly<Record<string, string>> = {}, between = '='): string {
  return Object.entries(pairs)
    .map(([name, value]) => `${name}${between}${value}`)
    .join(', ');
}

/** `http (8080 → 80), admin` */
function portsText({ ports = [], hostPorts = {}, containerPorts = {} }: JobSpec): string {
  const outer = new Map(Object.entries(hostPorts));
  const inner = new Map(Object.entries(containerPorts));
  return ports
    .map((name) => {
      if (inner.has(name)) return `${name} (${outer.get(name) ?? 'any'} → ${inner.get(name)})`;
      return outer.has(name) ? `${name} (${outer.get(name)})` : name;
    })
    .join(', ');
}

function healthText({ health, ports = [] }: JobSpec): string {
  if (health === undefined) return '';
  const { type, port = ports[0] ?? '', path = '/', command = '', interval } = health;
  const what = { http: `GET ${path} on port ${port}`, tcp: `connect to port ${port}`, command }[type];
  return interval === undefined ? what : `${what}, every ${interval}`;
}

/** The title for `healthy` of a version. That of a schedule counts as healthy once a run has succeeded. */
export function provenTitle({ schedule }: JobSpec): string {
  return schedule === undefined ? 'Was healthy' : 'Has succeeded';
}

/** A line for each field that a version has changed. A rollback removes the restored version from the list. */
export function changesOf({ revision, changes = [], changed_from: from }: VersionView): string[] {
  const since = from === revision - 1 ? '' : ` (since revision ${from})`;
  return changes.map((change) => changeText(change) + since);
}

/** A line for each of these fields of an applied description. `before` is null for a new job. */
export function fieldLines(before: JobSpec | null, after: JobSpec, fields: readonly string[]): string[] {
  return fields.map((name) => {
    const change = changeOf(before, after, name);
    return before === null ? `${name}: ${change.after}` : changeText(change);
  });
}

/** `node1:31000 (http)` for each port of an instance. */
export function addressesOf({ address }: InstanceView): string[] {
  if (address === undefined) return [];
  return Object.entries(address.ports).map(([name, port]) => `${hostPort(address.hostname, port)} (${name})`);
}

/** What a description says, by title; empty where it says nothing. Variables may be secret: only their names. */
export function specFacts(spec: JobSpec): (readonly [name: string, value: string])[] {
  const { command, module, args = [], schedule, timezone = 'UTC', restart = 'never', retries, files = [] } = spec;
  const words = [...(module === undefined ? [] : [module]), ...args].map(shellWord).join(' ');
  return [
    [module === undefined ? 'Command' : 'Module', command ?? (spec.script === undefined ? words : `(script) ${words}`)],
    ['Directory', spec.chdir ?? ''],
    ['Output', [spec.stdout, spec.stderr].filter((path) => path !== undefined).join(', ')],
    ['Indices', spec.indices ?? ''],
    ['Image', spec.image ?? ''],
    ['Schedule', schedule === undefined ? '' : `${schedule} (${timezone})`],
    ['After', pairsText(spec.after, ' has ')],
    ['Restart', retries === undefined ? restart : `on-failure, at most ${counted(retries, 'time')}`],
    ['Health check', healthText(spec)],
    [
      'Resources',
      Object.entries(spec.resources ?? {})
        .map(([name, amount]) => `${name}:${amount}`)
        .join('; '),
    ],
    ['Ports', portsText(spec)],
    ['Volume', spec.volume === undefined ? '' : `${spec.volume.size} at ${spec.volume.path}`],
    ['Agents', spec.everyAgent === true ? 'one instance on each' : spec.exclusive === true ? 'exclusive' : ''],
    ['Tasks', spec.tasks === undefined ? '' : `${spec.tasks.count} on any agents`],
    ['Parallelism', String(spec.parallelism ?? '')],
    ['Constraints', pairsText({ ...spec.anyOf, ...spec.constraints })],
    ['Not on', pairsText(spec.noneOf)],
    ['Variables', Object.keys({ ...spec.env, ...spec.envPatterns, ...spec.secrets }).join(', ')],
    ['Files', files.map(({ name }) => name).join(', ')],
    ['Timeout', spec.timeout ?? ''],
    ['Duration', spec.duration ?? ''],
    ['Priority', String(spec.priority ?? '')],
    ['Notify', notifyText(spec)],
    ['User', spec.user ?? ''],
  ];
}

/** What a drain does to a task; the worst first. */
export const FATES = [
  ['LOST', 'killed; only its framework, or mete retry for a job, can start it again'],
  ['RESTARTS', 'killed, and started again on another agent; one bound to this agent waits until it is back or gone'],
  ['MOVES', 'it runs until its replacement is healthy; with maxSurge 0 or a fixed port it stops first'],
] as const;

/** A line for each fate of these tasks: `MOVES (2): …`. */
export function fateCounts(tasks: readonly DrainedTask[]): string[] {
  return FATES.flatMap(([fate, meaning]) => {
    const { length } = tasks.filter((task) => task.fate === fate);
    return length === 0 ? [] : [`${fate} (${length}): ${meaning}`];
  });
}
