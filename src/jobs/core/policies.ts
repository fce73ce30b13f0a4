/** What the description of a job means, with the defaults of its fields. REQUIRES: `checkJob` has accepted it. */
import { parseDuration } from '../../base/duration.js';
import type { JobSpec } from '../../protocol/messages/job.js';

export function msOf(duration: string): number {
  return parseDuration(duration)!;
}

export function countOf({ count = 1 }: JobSpec): number {
  return count;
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
  return (spec.unreachable ?? (isService(spec) || spec.module !== undefined ? 'replace' : 'wait')) === 'wait';
}

/** Whether its instances become healthy. Those of a plain array do not, which saves a write for each. */
export function hasHealth(spec: JobSpec): boolean {
  return isService(spec) || spec.health !== undefined || (spec.ports ?? []).length > 0;
}

/** Additional instances in an update. */
export function maxSurgeOf(spec: JobSpec): number {
  return spec.update?.maxSurge ?? Math.max(1, Math.floor(countOf(spec) / 4));
}

/** An update stops no healthy instance if fewer than so many would be left. */
export function minHealthyOf(spec: JobSpec): number {
  const { maxSurge, maxUnavailable = maxSurge === 0 ? 1 : 0 } = spec.update ?? {};
  return countOf(spec) - maxUnavailable;
}

export function progressDeadlineOf({ update }: JobSpec): string {
  return update?.progressDeadline ?? '10mins';
}

export function shutdownDelayMsOf(spec: JobSpec): number {
  return msOf(spec.shutdownDelay ?? (isService(spec) && (spec.ports ?? []).length > 0 ? '3secs' : '0secs'));
}
