/** Flags shared by all workload simulations, and how they change a workload. */
import { invalid } from '../../../base/errors.js';
import type { OfferFlow } from '../../../daemon/settings/offer-flow.js';
import type { Sorters } from '../../../daemon/settings/sorters.js';
import { validateQuota } from '../../../master/core/validation/index.js';
import { isSelfOrAncestor } from '../../../resources/role-name.js';
import { POLICIES, type PolicyName } from '../../../sim/workloads/policies.js';
import { inRacks, parseAgentGroups } from '../../../sim/workloads/model/agent-groups.js';
import { amountsOf } from '../../../sim/workloads/model/amounts.js';
import { publishedMachines } from '../../../sim/workloads/model/synthetic.js';
import type { AgentGroup, FrameworkPlan, Workload } from '../../../sim/workloads/model/workload.js';

/** Policies to simulate, and output of the results. */
export interface ResultFlags {
  readonly policy?: string | undefined;
  readonly compare?: boolean | undefined;
  readonly roleSorter?: string | undefined;
  readonly frameworkSorter?: string | undefined;
  /** Each combination of these two lists, loaded. */
  readonly sorters?: readonly Sorters[] | undefined;
  /** The number of seeds of a comparison. */
  readonly runs?: number | undefined;
  readonly json?: string | undefined;
  readonly csv?: string | undefined;
  readonly html?: string | undefined;
}

export interface SimulationFlags extends ResultFlags {
  readonly agents?: readonly string[];
  readonly racks?: number;
  readonly weight?: readonly string[];
  readonly quota?: readonly string[];
  readonly until?: number;
  /** If set, the command reports how accurate the forecasts of `mete why` are, made at this interval. */
  readonly forecasts?: number;
  readonly usageHalfLife?: number;
  readonly offerFlow?: OfferFlow;
  readonly seed: number;
  readonly engine?: string;
  readonly config?: string;
}

/** `20*cpus:16;mem:65536`, or a number of machines in the published mix. Throws MeteError. */
export function agentGroups(texts: readonly string[], field = '--agents'): AgentGroup[] {
  return parseAgentGroups(texts, field, publishedMachines);
}

const POLICY_NAMES = Object.keys(POLICIES) as PolicyName[];

/** Throws MeteError. */
export function policyNamed(name: string): PolicyName {
  const found = POLICY_NAMES.find((candidate) => candidate === name.trim());
  if (found !== undefined) return found;
  if (name.trim() === 'plan') throw invalid('--policy', name, 'only the scheduler would run', 'use durations');
  throw invalid('--policy', name, 'unknown policy', `use one of ${POLICY_NAMES.join(', ')}`);
}

/** The policies to simulate. Throws MeteError. */
export function policiesOf({ policy, compare }: ResultFlags): PolicyName[] {
  return compare === true ? POLICY_NAMES : (policy ?? 'weighted').split(',').map(policyNamed);
}

/** Sentences about flags that the other flags leave without effect. */
export function notesOnIdleFlags(flags: SimulationFlags): string[] {
  const notes: string[] = [];
  const policies = policiesOf(flags);
  if (flags.compare === true && flags.policy !== undefined) notes.push('--policy has no effect with --compare');
  if (
    flags.usageHalfLife !== undefined &&
    !policies.includes('usage') &&
    !flags.sorters?.some(({ roleSorter }) => roleSorter === 'usage')
  ) {
    notes.push('--usage-half-life has no effect without --policy usage');
  }
  if (flags.weight !== undefined && policies.every((policy) => policy === 'drf')) {
    notes.push('--weight has no effect with --policy drf');
  }
  if (flags.offerFlow !== undefined && flags.forecasts !== undefined) {
    notes.push('--offer-flow has no effect with --forecasts');
  }
  return notes;
}

function pairs(texts: readonly string[] | undefined, field: string): [role: string, value: string][] {
  return (texts ?? []).map((text) => {
    const at = text.indexOf('=');
    if (at > 0) return [text.slice(0, at), text.slice(at + 1)];
    throw invalid(field, text, 'it has no role', `write ${field} ROLE=…`);
  });
}

/** Weights by role. Throws MeteError. */
export function weightsOf(texts: readonly string[] | undefined): Record<string, number> {
  const entries = pairs(texts, '--weight').map(([role, text]) => {
    const weight = Number(text);
    if (weight > 0 && weight < Infinity) return [role, weight] as const;
    throw invalid('--weight', `${role}=${text}`, 'the weight is not a number above 0', 'write --weight ROLE=2');
  });
  return Object.fromEntries(entries);
}

/** Guarantees by role, as resources. Throws MeteError, also for quotas that a master rejects. */
export function quotasOf(texts: readonly string[] | undefined): Record<string, string> {
  const quotas = pairs(texts, '--quota');
  for (const [role, text] of quotas) {
    const refusal = validateQuota({ role, guarantees: amountsOf(text) });
    if (refusal !== null) throw invalid('--quota', `${role}=${text}`, refusal, 'write --quota ROLE=cpus:100;mem:4096');
  }
  return Object.fromEntries(quotas);
}

const ROLES_NAMED = 10;

/** Throws MeteError for the weight of a role without frameworks in it or below it, because it has no effect. */
export function checkWeights(weights: Readonly<Record<string, number>>, roles: readonly string[]): void {
  const idle = Object.keys(weights).find((role) => !roles.some((own) => isSelfOrAncestor(role, own)));
  if (idle === undefined) return;
  const named = [...new Set(roles)];
  const more = named.length > ROLES_NAMED ? ` or one of ${named.length - ROLES_NAMED} others` : '';
  const hint = named.length === 0 ? 'leave it out' : `give ${named.slice(0, ROLES_NAMED).join(', ')}${more}`;
  throw invalid('--weight', idle, 'no framework is in this role', hint);
}

/** Notes about guarantees of roles without frameworks: the resources are reserved anyway. */
export function notesOnQuotas(quotas: Iterable<string>, roles: readonly string[]): string[] {
  const idle = [...quotas].filter((role) => !roles.some((own) => isSelfOrAncestor(role, own)));
  return idle.map((role) => `No framework is in the role ${role}: the resources of its guarantee stay unused`);
}

export function rolesOf(frameworks: readonly FrameworkPlan[]): string[] {
  return frameworks.flatMap(({ role, otherRoles = [] }) => [role, ...otherRoles]);
}

/** The workload with the agents, racks, weights and quotas that the flags give. Throws MeteError. */
export function adapted(workload: Workload, flags: SimulationFlags): Workload {
  const agents = inRacks(flags.agents === undefined ? workload.agents : agentGroups(flags.agents), flags.racks);
  return withShares({ ...workload, agents }, flags);
}

/** The workload with the weights and quotas that the flags give. Throws MeteError. */
export function withShares(workload: Workload, flags: SimulationFlags): Workload {
  const weights = weightsOf(flags.weight);
  checkWeights(weights, rolesOf(workload.frameworks));
  return {
    ...workload,
    weights: { ...workload.weights, ...weights },
    quotas: { ...workload.quotas, ...quotasOf(flags.quota) },
  };
}
