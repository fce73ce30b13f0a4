/** What the description of a job means, with the defaults of its fields. REQUIRES: `checkJob` has accepted it. */
import { cached } from '../../base/cached.js';
import { parseIndices } from '../../base/index-set.js';
import { parseIsoTime } from '../../base/iso-time.js';
import { MIB, parseSize } from '../../base/size.js';
import { msOf } from '../../framework/task/core/template.js';
import { MAX_GANG_COUNT } from '../../protocol/job-limits.js';
import type { JobSpec } from '../../protocol/messages/job.js';

/** A clock that goes back by more than this was wrong, so schedules count the times that it has passed again. */
export const CORRECTION_MS = 3 * 3_600_000;

/** The position of each of `indices` in their ascending order. */
const positionsOf = cached(
  ({ indices = '' }: JobSpec): ReadonlyMap<number, number> =>
    new Map((parseIndices(indices) ?? []).map((index, position) => [index, position])),
);

/** How many agents the tasks of a job may use. */
export function agentRangeOf({ minAgents = 1, maxAgents }: NonNullable<JobSpec['tasks']>): [min: number, max: number] {
  return [minAgents, maxAgents ?? MAX_GANG_COUNT];
}

/** With `tasks`: the least number. */
export function countOf(spec: JobSpec): number {
  return spec.indices === undefined ? (spec.count ?? spec.tasks?.minAgents ?? 1) : positionsOf(spec).size;
}

/** In ascending order. */
export function indicesOf(spec: JobSpec): Iterable<number> {
  return spec.indices === undefined ? Array(countOf(spec)).keys() : positionsOf(spec).keys();
}

export function hasIndex(spec: JobSpec, index: number): boolean {
  return spec.indices === undefined ? index < countOf(spec) : positionsOf(spec).has(index);
}

/** How many numbers a job has. */
export function numbersOf(spec: JobSpec): number {
  return spec.indices === undefined ? 1 : countOf(spec);
}

/** The number of an instance minus that of its job. */
export function numberOffsetOf(spec: JobSpec, index: number): number {
  return spec.indices === undefined ? 0 : (positionsOf(spec).get(index) ?? 0);
}

/** -Infinity without `notBefore`. */
export function beginMsOf({ notBefore = '' }: JobSpec): number {
  return parseIsoTime(notBefore) ?? -Infinity;
}

/** A job that runs to its end, and not by a schedule. */
export function isBatch(spec: JobSpec): boolean {
  return !isService(spec) && spec.schedule === undefined;
}

/** Only a restore holds a service: a later version has used its volumes (volumes/later-versions.ts). */
export function isOutdated(spec: JobSpec): boolean {
  return spec.hold === true && isService(spec);
}

/** A description without a program stands for one that a restore has lost (restore/lost-jobs.ts). */
export function isLost({ command, args, image, script, module }: JobSpec): boolean {
  return (command ?? args ?? image ?? script ?? module) === undefined;
}

/** As in Slurm, lists show the priority lowered by `nice`. Against other users only `priority` counts. */
export function shownPriorityOf({ priority = 0, nice = 0 }: JobSpec): number {
  return priority - nice;
}

export function restartOf({ restart, retries }: JobSpec): NonNullable<JobSpec['restart']> {
  return restart ?? (retries === undefined ? 'never' : 'on-failure');
}

/** A job whose instances always run. */
export function isService({ restart }: JobSpec): boolean {
  return restart === 'always';
}

/** Whether instances of unreachable agents wait for them. Otherwise, their index may run twice. */
export function waitsForAgents(spec: JobSpec): boolean {
  const { volume, module, gang = false } = spec;
  const mayMove = volume === undefined && spec.requeue !== false;
  const isReplaced = mayMove && (isService(spec) || module !== undefined || gang);
  return (spec.unreachable ?? (isReplaced ? 'replace' : 'wait')) === 'wait';
}

/** The port at which the other instances of a gang reach one. */
const GANG_PORT = 'gang';

/** The names of the ports of an instance. With `tasks`, the command starts the processes, which choose their ports. */
export function portsOf({ ports = [], gang = false, tasks }: JobSpec): string[] {
  return gang && tasks === undefined ? [...ports, GANG_PORT] : ports;
}

/** Ranks with a fixed port need an agent each. The master, which chooses their agents, only counts ports. */
export function maxPerAgentOf({ gang, tasks, hostPorts = {}, maxPerAgent }: JobSpec): number | undefined {
  return gang === true && tasks === undefined && Object.keys(hostPorts).length > 0 ? 1 : maxPerAgent;
}

/** Whether each index belongs to an agent, so that no other instance can stand in for it. */
export function isBound({ everyAgent, volume }: JobSpec): boolean {
  return everyAgent === true || volume !== undefined;
}

/** Whether its instances become healthy. Those of a plain array do not, which saves a write for each. */
export function hasHealth(spec: JobSpec): boolean {
  return isService(spec) || spec.health !== undefined || (spec.ports ?? []).length > 0;
}

/** Additional instances in an update. With a fixed port they would need further agents. */
export function maxSurgeOf(spec: JobSpec): number {
  const isInPlace = isBound(spec) || spec.hostPorts !== undefined || spec.gang === true;
  return spec.update?.maxSurge ?? (isInPlace ? 0 : Math.max(1, Math.floor(countOf(spec) / 4)));
}

/** An update stops no healthy instance if more than so many would be missing. */
export function maxUnavailableOf(spec: JobSpec): number {
  return spec.update?.maxUnavailable ?? (maxSurgeOf(spec) === 0 ? 1 : 0);
}

export function progressDeadlineOf({ update }: JobSpec): string {
  return update?.progressDeadline ?? '10mins';
}

export function shutdownDelayMsOf(spec: JobSpec): number {
  return msOf(spec.shutdownDelay ?? (isService(spec) && (spec.ports ?? []).length > 0 ? '3secs' : '0secs'));
}

/** NaN if the text is not a size. As for `disk`, a plain number is in MB. */
export function volumeMbOf(size: string): number {
  return Math.ceil(parseSize(size, MIB) / MIB);
}

/** The name of a volume in the sandbox. A container mounts it from there at an absolute path. */
export function volumeNameOf(path: string): string {
  return path.startsWith('/') ? 'volume' : path;
}

/** Whether `sbatch` or another command of Slurm has submitted a job. */
export function isOfSlurm({ labels }: JobSpec): boolean {
  return labels?.['slurm.partition'] !== undefined;
}
