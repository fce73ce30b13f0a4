/** Rivals: the clients that wait for offers of the allocation cycle, and their claims on the plan. */
import { firstUnmet } from '../demand.js';
import type { OracleFramework } from '../framework.js';
import type { SorterNode } from '../sorter.js';
import type { OracleState } from '../state.js';
import { byName, type Waiting } from './cluster.js';

/** In a role, each lower level of priority adds so much to the share of a client. */
const RANK = 2 ** 20;

function isRival(framework: OracleFramework, role: string): boolean {
  const waits = framework.demands.get(role)?.some(({ wanted, ticket }) => wanted > 0 && ticket === undefined) ?? true;
  return waits && framework.wantsOffersIn(role);
}

/** Notes priorities and the shares of rivals. The result gives their claim before a start. */
export function claims(state: OracleState): (request: Waiting) => number {
  const { roleSorter, frameworks } = state;
  const ranks = new Map<SorterNode, number>();
  for (const [role, sorter] of state.frameworkSorters) {
    const priorityOf = (id: string): number => firstUnmet(frameworks.get(id)!.demands.get(role) ?? [])?.priority ?? 0;
    const levels = [...new Set(sorter.clients().map(priorityOf))].sort((a, b) => b - a);
    for (const id of sorter.clients()) ranks.set(sorter.leaf(id), RANK * levels.indexOf(priorityOf(id)));
  }
  /** The client, its role and those above it, as they are now. */
  const pathOf = ({ id }: OracleFramework, role: string): { node: SorterNode; share: number; weight: number }[] => {
    const sorter = state.frameworkSorter(role);
    const leaf = sorter.leaf(id);
    const roles = roleSorter
      .leaf(role)
      .upwards.slice(0, -1)
      .map((node) => {
        return { node, share: roleSorter.shareOf(node), weight: roleSorter.weightOf(node) };
      });
    return [{ node: leaf, share: sorter.shareOf(leaf) + ranks.get(leaf)!, weight: 1 }, ...roles];
  };
  const rivals = [...frameworks.values()].flatMap((framework) => {
    return [...framework.roles].filter((role) => isRival(framework, role)).flatMap((role) => pathOf(framework, role));
  });
  return ({ framework, role }) => {
    let claim = 0;
    for (const own of pathOf(framework, role)) {
      for (const sibling of byName(own.node.parent!.children)) {
        const rival = rivals.find(({ node }) => node === sibling && node !== own.node);
        if (rival !== undefined) claim += Math.max(0, own.share - rival.share) * rival.weight;
      }
    }
    return claim;
  };
}
