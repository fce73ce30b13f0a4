/** The executors of a role. Each holds memory, so an idle one is shut down. Its successor gets another id. */
import { executorOf } from '../../../framework/task/core/task-info.js';
import type { ExecutorInfo } from '../../../protocol/messages/task.js';
import type { AgentId } from '../../../protocol/schema/schema.js';
import { parseResources } from '../../../resources/parse-text.js';
import type { CallQueue } from '../call-queues.js';

const EXECUTOR_MEM_MB = 32;
export const EXECUTOR_NEEDS = parseResources(`mem:${EXECUTOR_MEM_MB}`);

export interface Executor {
  readonly key: string;
  readonly agentId: AgentId;
  readonly info: ExecutorInfo;
  leases: number;
  idleSinceMs: number;
}

/** A process has one user, one environment and one working directory. */
function keyOf({ key, template: { user, env, secrets, uris }, isIsolated }: CallQueue, agentId: AgentId): string {
  return JSON.stringify([agentId, user, env, secrets, uris, isIsolated && key]);
}

export class RoleExecutors {
  private readonly all = new Map<string, Executor>();
  private count = 0;

  constructor(private readonly shutDown: (executor: Executor) => void) {}

  get size(): number {
    return this.all.size;
  }

  find(queue: CallQueue, agentId: AgentId): Executor | undefined {
    return this.all.get(keyOf(queue, agentId));
  }

  /** The executor for a new lease. */
  acquire(queue: CallQueue, agentId: AgentId): Executor {
    const key = keyOf(queue, agentId);
    const executor = this.all.get(key) ?? {
      key,
      agentId,
      info: executorOf(queue.template, `functions-${++this.count}`, EXECUTOR_MEM_MB),
      leases: 0,
      idleSinceMs: 0,
    };
    executor.leases++;
    this.all.set(key, executor);
    return executor;
  }

  /** A lease has ended. `isReusable` false: the executor has ended, or should get no further lease. */
  release(executor: Executor, isReusable: boolean, nowMs: number): void {
    executor.leases--;
    executor.idleSinceMs = nowMs;
    if (!isReusable && this.all.get(executor.key) === executor) this.all.delete(executor.key);
    if (executor.leases === 0 && this.all.get(executor.key) !== executor) this.shutDown(executor);
  }

  /** Shuts down those that have been idle for this time. Returns when the next one will have been. */
  retire(idleMs: number, nowMs: number): number {
    let nextMs = Infinity;
    for (const executor of this.all.values()) {
      if (executor.leases > 0) continue;
      if (executor.idleSinceMs + idleMs > nowMs) nextMs = Math.min(nextMs, executor.idleSinceMs + idleMs);
      else {
        this.all.delete(executor.key);
        this.shutDown(executor);
      }
    }
    return nextMs;
  }
}
