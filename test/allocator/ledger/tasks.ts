/** Tasks as objects, and their columns for the batch calls. */
import type { EndedTasks, LaunchedTasks, OfferRows } from '../../../src/allocator/model.js';
import type { Resources } from '../../../src/resources/resources.js';
import { res } from '../fixtures.js';

export interface Task {
  readonly row: number;
  readonly frameworkId: string;
  readonly agentId: string;
  readonly role: string;
  readonly size: Resources;
  /** -1: none. */
  readonly port: number;
}

export function taskOn(offers: OfferRows, row: number, size: Resources, port = -1): Task {
  const { frameworkId, agentId, role } = offers.offer(row);
  return { row, frameworkId, agentId, role, size, port };
}

export function resourcesOf({ size, port }: Pick<Task, 'size' | 'port'>): Resources {
  return port < 0 ? size : size.plus(res(`ports:[${port}-${port}]`));
}

export function columnsOf(tasks: readonly Task[]): LaunchedTasks & EndedTasks {
  return {
    rows: Int32Array.from(tasks, ({ row }) => row),
    frameworkIds: tasks.map(({ frameworkId }) => frameworkId),
    agentIds: tasks.map(({ agentId }) => agentId),
    roles: tasks.map(({ role }) => role),
    resources: tasks.map(({ size }) => size),
    ports: tasks.map(({ port }) => port),
  };
}

export function rowsOf({ count }: OfferRows): number[] {
  return Array.from({ length: count }, (_, row) => row);
}
