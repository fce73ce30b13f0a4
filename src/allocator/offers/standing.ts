/** Whether shares and quotas give a held offer to a client that waits, after the transfers that are chosen so far. */
import { addQuantities, NO_QUANTITIES, type Quantities, subtractQuantities } from '../../resources/quantities.js';
import { topLevelRole } from '../../resources/role-name.js';
import type { Client, ReturnedOffer } from '../model.js';
import { consumedByRoles, governed } from '../preemption/loads.js';
import type { TreeNode } from '../roles/sorter-tree.js';
import { pathOf } from '../scheduler/pass/open-offers.js';
import { dominantShare, shareOfNode } from '../scheduler/pass/shares.js';
import type { AllocatorState } from '../state.js';
import { weightOnPath } from './fair-shares.js';

/** Shares are sums of quotients, so equal ones may differ by this much. */
const ROUNDING = 1e-9;

export interface Waiter {
  readonly client: Client;
  /** Whether the size of its tasks is known. If not, any part of an offer may do. */
  readonly isStated: boolean;
  /** Whether fewer than all of its tasks are of no use. */
  readonly isGang: boolean;
  /** It holds offers itself. */
  readonly isHolder: boolean;
}

export class Standing {
  private shares = new Map<TreeNode, number>();
  /** By top-level role. Null until it is needed, since counting visits all agents. */
  private consumed: Map<string, Quantities> | null = null;
  /** A gang is one start, so its share grows only when it is complete. */
  private gang: { readonly client: Client; readonly share: number } | null = null;

  constructor(private readonly state: AllocatorState) {}

  copy(): Standing {
    const copy = new Standing(this.state);
    copy.shares = new Map(this.shares);
    copy.consumed = new Map(this.consumption());
    return copy;
  }

  /** Whether the waiter gets a task of this size out of the offer. */
  yields(offer: ReturnedOffer, waiter: Waiter, size: Quantities): boolean {
    const holder = this.holderOf(offer);
    if (holder.framework === waiter.client.framework) return false;

    return this.byQuota(offer, waiter, size) ?? this.byShare(holder, waiter, size);
  }

  /** Whether a task of this size would not take what is kept for guarantees, if these offers were rescinded. */
  leavesHeadroom(offers: readonly ReturnedOffer[], { client, isStated }: Waiter, size: Quantities): boolean {
    const { roleTree, totals } = this.state;
    const own = topLevelRole(client.role.name);
    const roles = [...roleTree.roles()].filter(({ parent }) => parent === null);

    return [...size].every(([name, amount]) => {
      let free = totals.amounts().get(name) ?? 0;
      let kept = 0;
      for (const role of roles) {
        const consumed = this.consumedBy(role.name).get(name) ?? 0;
        const unmet = Math.max(0, (role.quota.guarantees.get(name) ?? 0) - consumed);
        if (role.name === own && unmet > 0) return true;

        free -= consumed;
        kept += unmet;
      }

      for (const { resources } of offers) free += resources.scalarQuantities().get(name) ?? 0;
      return kept === 0 || free - kept >= (isStated ? amount : 1);
    });
  }

  /** These offers are rescinded, and the waiter gets so many tasks. */
  move(offers: readonly ReturnedOffer[], { client, isGang }: Waiter, size: Quantities, tasks: number): void {
    for (const offer of offers) {
      const role = topLevelRole(offer.role);
      this.consumption().set(role, subtractQuantities(this.consumedBy(role), governed(offer.resources)));
      this.addShare(this.holderOf(offer), -dominantShare(this.state, offer.resources.scalarQuantities()));
    }

    const own = topLevelRole(client.role.name);
    const amounts = new Map([...size].map(([name, amount]) => [name, tasks * amount]));
    this.consumption().set(own, addQuantities(this.consumedBy(own), amounts));

    const share = dominantShare(this.state, amounts);
    if (isGang) this.gang = { client, share: share + (this.gang?.share ?? 0) };
    else this.addShare(client, share);
  }

  endGang(): void {
    if (this.gang !== null) this.addShare(this.gang.client, this.gang.share);
    this.gang = null;
  }

  /** Null if quotas do not decide. */
  private byQuota(offer: ReturnedOffer, { client, isStated }: Waiter, size: Quantities): boolean | null {
    const { roleTree } = this.state;
    const own = topLevelRole(client.role.name);
    const other = topLevelRole(offer.role);
    if (own === other) return null;

    const least = (name: string): number => (isStated ? size.get(name)! : 1);
    const spare = (role: string, name: string, quota: number): number => quota - (this.consumedBy(role).get(name) ?? 0);
    const needed = (quota: Quantities): [string, number][] => [...quota].filter(([name]) => size.has(name));

    const { limits, guarantees } = roleTree.quota(own);
    const ofHolder = roleTree.quota(other).guarantees;
    if (needed(limits).some(([name, limit]) => spare(own, name, limit) < least(name))) return false;
    if (needed(ofHolder).some(([name, amount]) => spare(other, name, amount) + least(name) > 0)) return false;

    return needed(guarantees).some(([name, amount]) => spare(own, name, amount) > 0) ? true : null;
  }

  /**
   * DRF would give the task to the waiter if the holder, without it, had no smaller share. Two holders would then swap
   * an agent for ever, so a waiter that holds offers must not get ahead by it.
   */
  private byShare(holder: Client, { client, isHolder }: Waiter, size: Quantities): boolean {
    const { state } = this;
    const share = dominantShare(state, size);
    const path = pathOf(state, holder);

    return pathOf(state, client).some((node) => {
      const sibling = path.find((other) => other !== node && other.parent === node.parent);
      if (sibling === undefined) return false;

      const own = this.shareOf(client, node) + (isHolder ? share / weightOnPath(state, client, node) : 0);
      const left = this.shareOf(holder, sibling) - share / weightOnPath(state, holder, sibling);
      return own <= Math.max(0, left) + ROUNDING;
    });
  }

  private holderOf({ frameworkId, role }: ReturnedOffer): Client {
    return this.state.frameworks.get(frameworkId)!.clients.get(role)!;
  }

  private shareOf(client: Client, node: TreeNode): number {
    const { shares, state } = this;
    if (!shares.has(node)) shares.set(node, shareOfNode(state, node, weightOnPath(state, client, node)));
    return shares.get(node)!;
  }

  private addShare(client: Client, share: number): void {
    for (const node of pathOf(this.state, client)) {
      this.shares.set(node, this.shareOf(client, node) + share / weightOnPath(this.state, client, node));
    }
  }

  private consumption(): Map<string, Quantities> {
    return (this.consumed ??= consumedByRoles(this.state));
  }

  private consumedBy(role: string): Quantities {
    return this.consumption().get(role) ?? NO_QUANTITIES;
  }
}
