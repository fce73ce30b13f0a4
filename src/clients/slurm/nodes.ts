/** Agents as nodes. The attribute `partition` names the partitions of an agent; its other attributes are features. */
import { ownValue } from '../../base/fields.js';
import { naturalKey } from '../../base/natural-order.js';
import type { AgentJson, AgentListJson, AwaitedAgentJson } from '../../protocol/master-responses.js';
import type { MasterClient } from '../cli/master-client.js';

/** It has all nodes. */
export const DEFAULT_PARTITION = 'main';

export type Amounts = Readonly<Record<string, number>>;

export interface Node {
  readonly name: string;
  readonly attributes: AwaitedAgentJson['attributes'];
  readonly state: 'idle' | 'mixed' | 'allocated' | 'draining' | 'drained' | 'down' | 'unknown';
  /** Why it takes no jobs; else empty. */
  readonly reason: string;
  /** Null if the agent is not registered, and the master does not know what it had. */
  readonly total: Amounts | null;
  readonly used: Amounts;
}

function amountsOf(resources: AgentJson['resources']): Amounts {
  return Object.fromEntries(Object.entries(resources).filter(([, amount]) => typeof amount === 'number')) as Amounts;
}

function stateOf({
  connected,
  silent,
  deactivated,
  disk_pressure: hasDiskPressure,
  drain_info: drain,
  resources,
  used_resources: used,
}: AgentJson): Pick<Node, 'state' | 'reason'> {
  const cpus = Number(used['cpus'] ?? 0);
  if (!connected) return { state: 'down', reason: 'disconnected' };
  if (silent === true) return { state: 'down', reason: 'silent' };
  if (deactivated) return { state: cpus > 0 ? 'draining' : 'drained', reason: drain ? 'drained' : 'deactivated' };
  if (hasDiskPressure === true) return { state: cpus > 0 ? 'draining' : 'drained', reason: 'disk nearly full' };
  return { state: cpus === 0 ? 'idle' : cpus < Number(resources['cpus']) ? 'mixed' : 'allocated', reason: '' };
}

function addressOf({ hostname, port }: Partial<AwaitedAgentJson>): string {
  return `${hostname}:${port}`;
}

/** By name, with numbers in their natural order. */
export async function readNodes(request: MasterClient): Promise<Node[]> {
  const listed = (await request('/slaves')) as AgentListJson;
  const awaited = listed.recovered_slaves ?? [];

  // An agent that has returned with a new id is still listed as unreachable with its former one.
  const addresses = new Set([...listed.slaves, ...awaited].map(addressOf));
  const lost = (listed.unreachable_agents ?? []).filter((agent) => !addresses.has(addressOf(agent)));
  const nodes = [
    ...listed.slaves.map((agent): Node => ({
      name: agent.hostname,
      attributes: agent.attributes,
      total: amountsOf(agent.resources),
      used: amountsOf(agent.used_resources),
      ...stateOf(agent),
    })),
    ...[...awaited, ...lost].map((agent, i): Node => ({
      name: agent.hostname ?? agent.id,
      attributes: agent.attributes ?? {},
      total: agent.resources === undefined ? null : amountsOf(agent.resources),
      used: {},
      state: i < awaited.length ? 'unknown' : 'down',
      reason: 'not registered',
    })),
  ];
  const keyed = nodes.map((node) => ({ node, key: naturalKey(node.name) }));
  return keyed.sort((a, b) => (a.key < b.key ? -1 : Number(a.key > b.key))).map(({ node }) => node);
}

export function partitionsOf({ attributes: { partition = DEFAULT_PARTITION } }: Node): string[] {
  return [...new Set([DEFAULT_PARTITION, String(partition)])];
}

export function allPartitions(nodes: readonly Node[]): string[] {
  return [...new Set([DEFAULT_PARTITION, ...nodes.flatMap(partitionsOf)])];
}

/**
 * Each feature with the name of its attribute: `avx512:true` gives the feature `avx512`, and `cpu:epyc` gives `epyc`.
 */
export function featuresOf({ attributes }: Node): Map<string, string> {
  const others = Object.entries(attributes).filter(([name]) => name !== 'partition');
  return new Map(others.map(([name, value]) => [value === 'true' ? name : String(value), name]));
}

const STANDARD_RESOURCES = ['cpus', 'mem', 'disk'];

/** Generic resources, such as `gpu:4,fpga:1`; empty without any. `shown`: other numbers for them, such as use. */
export function printGres(amounts: Amounts, shown = amounts): string {
  const generic = Object.entries(amounts).filter(([name, amount]) => amount > 0 && !STANDARD_RESOURCES.includes(name));
  return generic.map(([name]) => `${name === 'gpus' ? 'gpu' : name}:${ownValue(shown, name) ?? 0}`).join(',');
}
