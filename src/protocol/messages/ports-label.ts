/**
 * A task with this label starts only if no program listens on the ports of its `discovery`. Otherwise that program
 * would pass the task's health check, and get its requests.
 */
import type { TaskInfo } from './task.js';

export const PORTS_LABEL = { key: 'mete.ports', value: 'exclusive' } as const;

export function exclusivePortsOf({ labels = [], discovery }: TaskInfo): number[] {
  const isExclusive = labels.some(({ key, value }) => key === PORTS_LABEL.key && value === PORTS_LABEL.value);
  return isExclusive ? (discovery?.ports ?? []).map(({ number }) => number) : [];
}
