/**
 * A task with this label starts only if no program listens on the ports of its `discovery`. Otherwise that program
 * would pass the task's health check, and get its requests.
 */
import type { TaskInfo, TaskStatus } from './task.js';

export const PORTS_LABEL = { key: 'mete.ports', value: 'exclusive' } as const;

const TAKEN = 'is in use by another program';

export function exclusivePortsOf({ labels = [], discovery }: TaskInfo): number[] {
  const isExclusive = labels.some(({ key, value }) => key === PORTS_LABEL.key && value === PORTS_LABEL.value);
  return isExclusive ? (discovery?.ports ?? []).map(({ number }) => number) : [];
}

export function takenPortText(port: number): string {
  return `Port ${port} ${TAKEN}`;
}

/** The port because of which a task has not started, or null. */
export function takenPortOf({ reason, message = '' }: TaskStatus): number | null {
  if (reason !== 'REASON_CONTAINER_LAUNCH_FAILED') return null;
  const found = new RegExp(`Port (\\d+) ${TAKEN}$`).exec(message);
  return found === null ? null : Number(found[1]);
}
