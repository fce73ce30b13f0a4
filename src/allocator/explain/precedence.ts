/**
 * Finds the clients that are offered free resources before a given client: those with a higher priority in the same
 * role, then those with a smaller share, including past use. Random sorters and H-DRF give no result: the former have
 * no fixed order, and the order of H-DRF depends on which resources are exhausted.
 */
import { compareUtf8 } from '../../base/utf8.js';
import { NodeState } from '../engine/opcodes.js';
import { compareSiblings } from '../engine/share-order.js';
import type { Client } from '../model.js';
import { sendRanks, withoutRank } from '../demand/priorities.js';
import { sendTotals } from '../program/send.js';
import { type TreeNode, VIRTUAL_LEAF } from '../roles/sorter-tree.js';
import type { AllocatorState } from '../state.js';

export interface Precedence {
  /** The role's weighted dominant share, including past use. */
  readonly share: number;
  /** Other roles with active frameworks that come first, smallest share first within each level of the role tree. */
  readonly roles: readonly { readonly role: string; readonly share: number }[];
  /** Active frameworks of the same role that come first: those with a higher priority, then with a smaller share. */
  readonly frameworks: readonly {
    readonly frameworkId: string;
    readonly share: number;
    readonly hasPriority: boolean;
  }[];
}

interface Ranked {
  readonly node: TreeNode;
  readonly share: number;
  readonly grants: number;
}

export function precedenceOf(state: AllocatorState, own: Client): Precedence {
  const { framework, role } = own;
  const { settings, program, encoding } = state;
  sendTotals(state);
  sendRanks(state);
  program.flush();
  const nodeValues = new Float64Array(2 + encoding.kinds);
  const rank = (node: TreeNode): Ranked => {
    program.engine.readNode(node.id, nodeValues);
    return { node, share: nodeValues[0]!, grants: nodeValues[1]! };
  };
  const roles: { role: string; share: number }[] = [];
  const leaf = state.roleSorter.leafOf(role.name);
  if (settings.roleSorter === 'drf' || settings.roleSorter === 'usage') {
    for (let at = leaf; at.parent !== null; at = at.parent) {
      const before = siblingsBefore(at, rank).flatMap(({ node, share }) => {
        return activeRoles(state, node).map((name) => ({ role: name, share }));
      });
      roles.unshift(...before);
    }
  }
  const ownNode = role.frameworks.leafOf(framework.id);
  const others = settings.frameworkSorter === 'drf' ? siblingsBefore(ownNode, rank) : [];
  const frameworks = others.filter(({ node }) => node.state === NodeState.ACTIVE);
  return {
    share: rank(leaf).share,
    roles,
    frameworks: frameworks.map(({ node, share }) => {
      const client = state.frameworks.get(node.name)!.clients.get(role.name)!;
      return { frameworkId: node.name, share: withoutRank(share, client), hasPriority: client.rank < own.rank };
    }),
  };
}

function siblingsBefore(node: TreeNode, rank: (node: TreeNode) => Ranked): Ranked[] {
  const siblings = node.parent!.children.map(rank).sort((a, b) => {
    return compareSiblings(a.share, a.grants, b.share, b.grants) || compareUtf8(a.node.name, b.node.name);
  });
  return siblings.slice(
    0,
    siblings.findIndex((one) => one.node === node),
  );
}

/** The roles with active frameworks at or below a node of the role sorter. */
function activeRoles(state: AllocatorState, node: TreeNode): string[] {
  if (node.children.length > 0) return node.children.flatMap((child) => activeRoles(state, child));
  const names: string[] = [];
  for (let at: TreeNode = node; at.parent !== null; at = at.parent) {
    if (at.name !== VIRTUAL_LEAF) names.unshift(at.name);
  }
  const name = names.join('/');
  return (state.roles.get(name)?.activeClients ?? 0) > 0 ? [name] : [];
}
