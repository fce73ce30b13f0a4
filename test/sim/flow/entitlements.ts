/** What quotas and weights allow a client. */
import { sum, total } from './amount.js';
import type { Client, Ledger } from './ledger.js';

/** A reservation counts towards the quota of its role, whether it is used or not. */
function consumedCpus({ clients, agents }: Ledger, role: string): number {
  const used = clients.filter(({ member }) => member.role === role).map((client) => client.used.cpus);
  const reserved = agents.filter(({ reservedFor }) => reservedFor === role).map(({ unused }) => unused.cpus);
  return sum(used) + sum(reserved);
}

/** The unreserved cpus that further tasks of the client may use under the limit of its role. */
export function cpusBelowLimit(ledger: Ledger, { member: { role } }: Client): number {
  const limit = ledger.play.roles[role]?.limit;
  return limit === undefined ? Infinity : limit - consumedCpus(ledger, role);
}

/** The same beside the guarantees of other roles. The guarantee of its own role goes first. */
export function cpusBesideGuarantees(ledger: Ledger, { member: { role } }: Client): number {
  const { roles } = ledger.play;
  const others = Object.keys(roles).filter((name) => name !== role && roles[name].guarantee > 0);
  if (others.length === 0) return Infinity;

  const lack = (name: string) => (roles[name]?.guarantee ?? 0) - consumedCpus(ledger, name);
  const unused = sum(ledger.agents.map((agent) => (agent.reservedFor === undefined ? agent.unused.cpus : 0)));
  return Math.max(lack(role), unused - sum(others.map((name) => Math.max(0, lack(name)))));
}

export function cpusWithinQuota(ledger: Ledger, client: Client): number {
  return Math.min(cpusBelowLimit(ledger, client), cpusBesideGuarantees(ledger, client));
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
