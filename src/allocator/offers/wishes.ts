/** Estimates whether a client may want an agent's free resources. The next run makes the real decision. */
import type { Resources } from '../../resources/resources.js';
import { amountsFor } from '../../resources/task-resources.js';
import type { AgentRecord } from '../agents/agent-record.js';
import { countTasks } from '../demand/demand.js';
import type { Client, RequestRecord } from '../model.js';
import type { AllocatorState } from '../state.js';

/** What a client waits for. */
export class Wish {
  /**
   * Caches which requests fit into given free resources, since agents that are declined together often have the same.
   */
  private readonly fitting = new Map<Resources, readonly RequestRecord[]>();

  /** If `requests` is null, the client states no demand and wants any resources. */
  constructor(
    readonly client: Client,
    private readonly requests: readonly RequestRecord[] | null,
  ) {}

  isMetBy(agent: AgentRecord): boolean {
    const { available } = agent;
    const { framework, role } = this.client;
    if (framework.constraints?.isAgentExcluded(role.name, agent) === true) return false;
    if (this.requests === null) return !available.allocatableTo(role.name).isEmpty;

    let fitting = this.fitting.get(available);
    if (fitting === undefined) {
      const amounts = amountsFor(available.allocatableTo(role.name));
      fitting = this.requests.filter((request) => countTasks(request, amounts, 1) > 0);
      this.fitting.set(available, fitting);
    }
    return fitting.some((request) => request.excludes?.(agent) !== true);
  }
}

export function isUnmet({ wanted }: RequestRecord): boolean {
  return wanted > 0;
}

export function hasQueued({ scheduler }: AllocatorState, client: Client): boolean {
  for (const queue of scheduler.cache?.queuesOf.get(client.role) ?? []) {
    if (queue.client === client && queue.classes.length > 0) return true;
  }
  return false;
}

export function wishesOf(state: AllocatorState, clients: readonly Client[]): Wish[] {
  const wishes: Wish[] = [];
  for (const client of clients) {
    const requests = waitingRequests(state, client);
    if (requests?.length !== 0) wishes.push(new Wish(client, requests));
  }
  return wishes;
}

/**
 * Returns a client's unmet requests, or null if it states no demand. A job queue may have a hundred thousand requests,
 * so it gives only one for each task class.
 */
function waitingRequests({ scheduler }: AllocatorState, client: Client): RequestRecord[] | null {
  if (!scheduler.queues.byClient.has(client)) return client.demand?.filter(isUnmet) ?? null;

  const requests: RequestRecord[] = [];
  for (const queue of scheduler.cache?.queuesOf.get(client.role) ?? []) {
    if (queue.client !== client) continue;

    for (const taskClass of queue.classes) if (taskClass.hasCapacity !== false) requests.push(taskClass.sample);
  }
  return requests;
}
