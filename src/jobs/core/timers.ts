/** The names of the job controller's timers. */

export const TIMERS = {
  flush: 'jobs/flush',
  delayed: 'jobs/delayed',
  updates: 'jobs/updates',
  offers: 'jobs/offers',
  roles: 'jobs/roles',
  subscribe: 'jobs/subscribe',
} as const;

/** Timers of one task or job, such as `kill:TASK`. */
export type OwnTimer =
  | 'begin'
  | 'avoid'
  | 'failing'
  | 'warm'
  | 'kill'
  | 'limit'
  | 'expire'
  | 'progress'
  | 'stranded'
  | 'unplaced'
  | 'schedule'
  | 'notify';

export function timerOf(kind: OwnTimer, id: string): string {
  return `${kind}:${id}`;
}
