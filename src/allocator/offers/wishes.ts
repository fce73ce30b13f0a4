/** Whether a client may want what is free on an agent. It is an estimate: the run that follows decides. */
import type { Resources } from '../../resources/resources.js';
import { amountsFor } from '../../resources/task-resources.js';
import type { AgentRecord } from '../agents/agent-record.js';
import { countTasks } from '../demand/demand.js';
import type { Client, RequestRecord } from '../model.js';
import type { AllocatorState } from '../state.js';

/** What a client waits for. */
export class Wish {
  /** The requests that fit into free resources. Many agents of one decline have the same. */
  private readonly fitting = new Map<Resources, readonly RequestRecord[]>();

  /** `requests` null: any resources. */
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

/** Null if the client states no demand. A queue may have a hundred thousand requests, so equal ones count once. */
function waitingRequests({ scheduler }: AllocatorState, client: Client): RequestRecord[] | null {
  if (!scheduler.queues.byClient.has(client)) return client.demand?.filter(isUnmet) ?? null;

  const requests: RequestRecord[] = [];
  for (const queue of scheduler.cache?.queuesOf.get(client.role) ?? []) {
    if (queue.client !== client) continue;

    for (const taskClass of queue.classes) if (taskClass.hasCapacity !== false) requests.push(taskClass.sample);
  }
  return requests;
}
