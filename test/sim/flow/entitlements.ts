/** What quotas and weights allow a client. */
import { type Amount, sum, total } from './amount.js';
import type { Client, Ledger } from './ledger.js';
import { MEM_PER_CPU } from './play.js';

const QUOTA_RESOURCES = ['cpus', 'mem'] as const;

type Resource = (typeof QUOTA_RESOURCES)[number];

/** A reservation counts towards the quota of its role, whether it is used or not. */
function consumed({ clients, agents }: Ledger, role: string, resource: Resource): number {
  const used = clients.filter(({ member }) => member.role === role).map((client) => client.used[resource]);
  const reserved = agents.filter(({ reservedFor }) => reservedFor === role).map(({ unused }) => unused[resource]);
  return sum(used) + sum(reserved);
}

/** The unreserved amount that further tasks of the client may use under the limit of its role. */
export function belowLimit(ledger: Ledger, { member: { role } }: Client, resource: Resource = 'cpus'): number {
  const limit = ledger.play.roles[role]?.limit;
  if (limit === undefined) return Infinity;

  return limit * (resource === 'cpus' ? 1 : MEM_PER_CPU) - consumed(ledger, role, resource);
}

/** The same beside the guarantees of other roles. The guarantee of its own role goes first. */
export function besideGuarantees(ledger: Ledger, { member: { role } }: Client, resource: Resource = 'cpus'): number {
  const { roles, taskMem } = ledger.play;
  const others = Object.keys(roles).filter((name) => name !== role && roles[name].guarantee > 0);
  if (others.length === 0) return Infinity;

  const perCpu = resource === 'cpus' ? 1 : taskMem;
  const lack = (name: string) => (roles[name]?.guarantee ?? 0) * perCpu - consumed(ledger, name, resource);
  const unused = sum(ledger.agents.map((agent) => (agent.reservedFor === undefined ? agent.unused[resource] : 0)));
  return Math.max(lack(role), unused - sum(others.map((name) => Math.max(0, lack(name)))));
}

function withinQuota(ledger: Ledger, client: Client, resource: Resource): number {
  return Math.min(belowLimit(ledger, client, resource), besideGuarantees(ledger, client, resource));
}

export function cpusWithinQuota(ledger: Ledger, client: Client): number {
  return withinQuota(ledger, client, 'cpus');
}

export function isWithinQuota(ledger: Ledger, client: Client, amount: Amount): boolean {
  return QUOTA_RESOURCES.every((resource) => amount[resource] <= withinQuota(ledger, client, resource));
}

export function isBoundByQuota(ledger: Ledger, client: Client): boolean {
  return cpusWithinQuota(ledger, client) < Infinity;
}

/** The part of the cluster that the weights give a client if all `rivals` want more. They include the client. */
export function fairShare({ play }: Ledger, { member: { role } }: Client, rivals: readonly Client[]): number {
  const weightOf = (name: string) => play.roles[name]?.weight ?? 1;
  const roles = rivals.map(({ member }) => member.role);
  return weightOf(role) / sum([...new Set(roles)].map(weightOf)) / roles.filter((name) => name === role).length;
}

/** The dominant share of a client's tasks and offers. */
export function heldShare({ size }: Ledger, { used, offered }: Client): number {
  const { cpus, mem, gpus } = total([used, offered]);
  return Math.max(cpus / size.cpus, mem / size.mem, gpus / Math.max(1, size.gpus));
}
