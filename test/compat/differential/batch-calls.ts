/**
 * The batch calls that 0.5.0 lacks. A release gets the calls that they stand for, and must end in the same state. Its
 * errors name no row or task, so only their codes are compared.
 */
import type { HierarchicalAllocator } from '../../../src/allocator/hierarchical-allocator.js';
import type { EndedTasks, Filters, LaunchedTasks, OfferRows, TaskColumns } from '../../../src/allocator/model.js';
import { MeteError } from '../../../src/base/errors.js';
import type { Resources } from '../../../src/resources/resources.js';
import type { Build } from './builds.js';

function reject(code: 'NOT_HELD' | 'INVALID_ARGUMENT'): never {
  throw new MeteError(code, { field: 'tasks', value: '', reason: 'they are wrong', hint: 'give others' });
}

function withPort({ library }: Build, resources: Resources, port = -1): Resources {
  if (!Number.isSafeInteger(port) || port < -1) reject('INVALID_ARGUMENT');
  return port === -1 ? resources : resources.plus(library.Resources.of([library.ranges('ports', [[port, port]])]));
}

function resourcesOf(build: Build, { resources, ports }: TaskColumns): Resources[] {
  return Array.from(resources, (size, task) => withPort(build, size, ports?.[task]));
}

function outcomeOf(calls: () => void): string[] {
  try {
    calls();
    return [];
  } catch (error) {
    if (error instanceof MeteError) return [`is rejected: ${error.code}`];
    throw error;
  }
}

export class BatchCalls {
  constructor(
    private readonly build: Build,
    private readonly allocator: HierarchicalAllocator,
    private readonly isRelease: boolean,
  ) {}

  contains(offers: OfferRows, row: number, resources: Resources, port: number): boolean {
    if (!this.isRelease) return offers.contains(row, resources, port);
    return offers.resources(row).contains(withPort(this.build, resources, port));
  }

  answerRows(offers: OfferRows, rows: number[] | null, tasks: LaunchedTasks, filters: Filters | null): string[] {
    return outcomeOf(() => {
      if (!this.isRelease) return this.allocator.answerRows(offers, rows, tasks, filters);

      const answered = rows ?? Array.from({ length: offers.count }, (_, row) => row);
      const rests = new Map(answered.map((row) => [row, offers.offer(row)]));
      if (rests.size < answered.length) reject('INVALID_ARGUMENT');

      for (const [task, resources] of resourcesOf(this.build, tasks).entries()) {
        const rest = rests.get(tasks.rows[task]!) ?? reject('INVALID_ARGUMENT');
        if (!rest.resources.contains(resources)) reject('NOT_HELD');
        rest.resources = rest.resources.minus(resources);
      }
      this.allocator.recoverOffers([...rests.values()], filters);
    });
  }

  releaseTasks(tasks: EndedTasks): string[] {
    return outcomeOf(() => {
      if (!this.isRelease) return this.allocator.releaseTasks(tasks);

      const { frameworkIds, agentIds, roles } = tasks;
      const ended = resourcesOf(this.build, tasks).map((resources, i) => {
        return { frameworkId: frameworkIds[i]!, agentId: agentIds[i]!, role: roles[i]!, resources };
      });

      // All or none: `recoverOffers` checks the tasks in their order, and changes nothing because of the last item.
      const [outcome] = outcomeOf(() => this.allocator.recoverOffers([...ended, null as never]));
      if (outcome!.endsWith('NOT_HELD')) reject('NOT_HELD');

      for (const { frameworkId, agentId, role, resources } of ended) {
        this.allocator.recoverResources(frameworkId, agentId, role, resources);
      }
    });
  }
}
