/**
 * Checks the arguments of allocator calls without making the calls. A master stores quotas in its registry, and admits
 * agents and frameworks, before it passes them to the allocator. So it must know in advance what would be rejected.
 */
import { NO_QUANTITIES } from '../../resources/quantities.js';
import type { Resources } from '../../resources/resources.js';
import { scalarsOf } from '../agents/totals.js';
import { checkAgentOptions } from './agent-checks.js';
import { checkFramework } from '../roles/frameworks.js';
import { checkFrameworkUpdate, quotasOf } from './input-checks.js';
import type { AgentUpdate, FrameworkUpdate } from '../model.js';
import { checkQuotas } from '../roles/quota.js';
import { ensureKindsOf } from '../program/rebuild.js';
import type { Quota } from '../roles/role-tree.js';
import type { AllocatorState } from '../state.js';

export class CallChecks {
  constructor(private readonly settledState: () => AllocatorState) {}

  /**
   * Checks the arguments of `addAgent`, or of `updateAgent` for a known agent. It assumes that `others` more agents
   * with the same total are added first. Throws INVALID_ARGUMENT, LIMIT_EXCEEDED.
   */
  agent(id: string, agent: AgentUpdate & { readonly total: Resources }, others = 0): void {
    checkAgentOptions(agent);
    const state = this.settledState();
    const { agents, totals } = state;
    const before = agents.get(id)?.total.scalarQuantities() ?? NO_QUANTITIES;
    totals.check('total', before, scalarsOf([[agent.total, 1 + others]]));
    ensureKindsOf(state, 'total', agent.total);
  }

  /**
   * Checks the arguments of `addFramework` and `updateFramework`, except for the demand. Throws
   * INVALID_OFFER_CONSTRAINTS, LIMIT_EXCEEDED and others.
   */
  framework(update: FrameworkUpdate): void {
    checkFrameworkUpdate(update);
    checkFramework(this.settledState(), update);
  }

  /** Checks the arguments of `updateQuotas` as if `force` were set. Throws INVALID_QUOTA, LIMIT_EXCEEDED. */
  quotas(quotas: ReadonlyMap<string, Quota>): void {
    checkQuotas(this.settledState(), quotasOf(quotas));
  }
}
