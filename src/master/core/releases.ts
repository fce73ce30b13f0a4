/**
 * Resources of ended tasks on their way to the allocator. Agents report the ends of many equal tasks in a row. These
 * are counted, and released together before the allocator is used for anything else.
 */
import type { HierarchicalAllocator } from '../../allocator/hierarchical-allocator.js';
import type { AgentId, FrameworkId } from '../../protocol/schema/schema.js';
import type { Resources } from '../../resources/resources.js';
import { multiplied } from './resource-sums.js';

interface Release {
  readonly frameworkId: FrameworkId;
  readonly agentId: AgentId;
  readonly role: string;
  readonly resources: Resources;
  /** Number of tasks with these resources. */
  count: number;
}

export class Releases {
  private waiting: Release[] = [];

  constructor(private readonly allocator: HierarchicalAllocator) {}

  add(frameworkId: FrameworkId, agentId: AgentId, role: string, resources: Resources, count: number): void {
    const last = this.waiting.at(-1);
    const isSame =
      last?.resources === resources &&
      last.agentId === agentId &&
      last.frameworkId === frameworkId &&
      last.role === role;
    if (isSame) last.count += count;
    else this.waiting.push({ frameworkId, agentId, role, resources, count });
  }

  /** The allocator, which knows all releases. */
  released(): HierarchicalAllocator {
    if (this.waiting.length > 0) this.release();
    return this.allocator;
  }

  /** The next time at which the allocator has work; releases do not change it. */
  nextDeadlineMs(): number {
    return this.allocator.nextDeadlineMs();
  }

  private release(): void {
    const { waiting, allocator } = this;
    this.waiting = [];
    for (const { frameworkId, agentId, role, resources, count } of waiting) {
      const all = count === 1 ? resources : multiplied(resources, count);
      if (all !== null) allocator.recoverResources(frameworkId, agentId, role, all);
      else for (let i = 0; i < count; i++) allocator.recoverResources(frameworkId, agentId, role, resources);
    }
  }
}
