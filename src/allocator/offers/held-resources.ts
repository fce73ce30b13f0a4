/**
 * Resources that frameworks already hold when they, or their agents, are added.
 *
 * Agents may report resources of frameworks that are not yet known; frameworks may report the same resources again, and
 * more. All entries of one framework, role and agent are one holding and one grant.
 */
import { invalid } from '../../base/errors.js';
import { scalarLot } from '../../resources/lot.js';
import { Resources } from '../../resources/resources.js';
import type { AgentRecord } from '../agents/agent-record.js';
import { checkResources, checkRoles } from '../checks/checks.js';
import type { Used, UsedOnAgent } from '../model.js';
import type { AllocatorState } from '../state.js';

/** What a framework holds on an agent in a role. */
export interface PriorHolding {
  readonly agent: AgentRecord;
  readonly role: string;
  readonly resources: Resources;
}

/** Throws MeteError (LIMIT_EXCEEDED) if the sum of the resources overflows. */
export function checkSum(used: readonly { readonly resources: Resources }[]): void {
  used.reduce((sum, { resources }) => sum.plus(resources), Resources.EMPTY);
}

/** Merges the used resources of a framework in a role. */
export function mergeUsed(used: readonly Used[]): readonly Used[] {
  if (used.length < 2) return used;
  const sums = new Map<string, Used>();
  for (const entry of used) {
    const key = JSON.stringify([entry.frameworkId, entry.role]);
    const sum = sums.get(key);
    sums.set(key, sum === undefined ? entry : { ...entry, resources: sum.resources.plus(entry.resources) });
  }
  return [...sums.values()];
}

/**
 * Returns all resources that a new framework holds: those that agents have reported, plus any more that the framework
 * reports on known agents. Throws MeteError (INVALID_ARGUMENT) if these additional resources are not free.
 */
export function priorHoldingsOf(
  state: AllocatorState,
  frameworkId: string,
  used: readonly UsedOnAgent[],
): PriorHolding[] {
  const byAgent = new Map<AgentRecord, Map<string, Resources>>();
  for (const agent of state.unclaimed.get(frameworkId) ?? []) byAgent.set(agent, reportedByAgent(agent, frameworkId));
  for (const [agent, own] of reportedByFramework(state, used)) {
    const reported = byAgent.get(agent) ?? new Map<string, Resources>();
    const extras = [...own].map(([role, all]) => [role, all.minus(reported.get(role) ?? Resources.EMPTY)] as const);
    checkFree(
      agent,
      extras.reduce((sum, [, extra]) => sum.plus(extra), Resources.EMPTY),
    );
    for (const [role, extra] of extras) reported.set(role, (reported.get(role) ?? Resources.EMPTY).plus(extra));
    byAgent.set(agent, reported);
  }
  return [...byAgent].flatMap(([agent, roles]) => [...roles].map(([role, resources]) => ({ agent, role, resources })));
}

/** The resources that an agent reported for a framework, by role. */
function reportedByAgent(agent: AgentRecord, frameworkId: string): Map<string, Resources> {
  const reported = new Map<string, Resources>();
  for (const used of agent.unclaimed) {
    if (used.frameworkId !== frameworkId) continue;
    reported.set(used.role, (reported.get(used.role) ?? Resources.EMPTY).plus(used.resources));
  }
  return reported;
}

/** The resources that a framework reports, by agent and role; unknown agents will report them themselves. */
function reportedByFramework(
  state: AllocatorState,
  used: readonly UsedOnAgent[],
): Map<AgentRecord, Map<string, Resources>> {
  const byAgent = new Map<AgentRecord, Map<string, Resources>>();
  for (const { agentId, role, resources } of used) {
    checkRoles('used.role', [role]);
    checkResources('used.resources', resources);
    const agent = state.agents.get(agentId);
    if (agent === undefined) continue;
    const roles = byAgent.get(agent) ?? new Map<string, Resources>();
    roles.set(role, (roles.get(role) ?? Resources.EMPTY).plus(resources));
    byAgent.set(agent, roles);
  }
  return byAgent;
}

/** Checks that resources are free on an agent. One free copy of a shared volume is enough for any number of uses. */
function checkFree(agent: AgentRecord, wanted: Resources): void {
  const volumes = wanted.sharedOnly().lots.map(({ descriptor, amountMilli }) => scalarLot(descriptor, amountMilli));
  if (agent.available.contains(wanted.nonShared().plus(Resources.of(volumes)))) return;
  throw invalid(
    'used',
    wanted.toString(),
    `they are neither free on agent ${agent.id} nor in use there by the framework`,
    'pass the resources that were reported with the agent',
  );
}
