/**
 * The trial of a preemption: an allocation run on a fork in which the victims have ended. Freed resources are held for
 * the claimant, so the fork needs only this client and the agents concerned. The other agents take part as sums, in
 * quota and headroom.
 */
import { subtractFromLimits } from '../../resources/limits.js';
import { addQuantities, NO_QUANTITIES, quantitiesToRecord, subtractQuantities } from '../../resources/quantities.js';
import { Resources } from '../../resources/resources.js';
import { topLevelRole } from '../../resources/role-name.js';
import { amountsFor } from '../../resources/task-resources.js';
import { addAgent } from '../agents/agents.js';
import { countTasks, stateOf } from '../demand/demand.js';
import { addFramework } from '../roles/frameworks.js';
import type { Client, Offer } from '../model.js';
import { updateQuota } from '../roles/quota.js';
import { ensureKindsOf } from '../program/rebuild.js';
import { isDefaultQuota } from '../roles/role-tree.js';
import { allocate } from '../run.js';
import { isOfferable } from '../program/send.js';
import { type AllocatorState, createState } from '../state.js';
import { governed, quotaAmountsOf } from './loads.js';

export interface Trial {
  /** The position of the request in the client's demand. */
  readonly request: number;
  readonly tasks: number;
  /** By agent: the resources that the client may get. They are free or among those released. */
  readonly usable: ReadonlyMap<string, Resources>;
  /** What would be released, on any agent. */
  readonly released: readonly { readonly role: string; readonly resources: Resources }[];
}

export interface TrialResult {
  /** The number of tasks that are offered. */
  readonly tasks: number;
  readonly offers: readonly (Offer & { readonly tasks: number })[];
}

/** Ids of the master's agents and frameworks have no slashes. */
const OTHERS = 'all/others';

export function runTrial(state: AllocatorState, client: Client, trial: Trial): TrialResult {
  const { stopwatch: _, ...settings } = state.settings;
  const fork = createState({ ...settings, offersPerRun: Infinity });
  try {
    const copy = copyClient(fork, client, trial);
    copyAgents(state, fork, client, trial);
    copyFilters(state, fork, client, copy);
    copyQuotas(state, fork, trial);
    const offers = allocate(fork, state.clockMs).offers.map((offer) => ({
      ...offer,
      unavailability: state.agents.get(offer.agentId)!.maintenance?.unavailability ?? null,
      tasks: countTasks(copy.demand![0]!, amountsFor(offer.resources), trial.tasks),
    }));
    return { tasks: offers.length === 0 ? 0 : trial.tasks - copy.demand![0]!.wanted, offers };
  } finally {
    fork.program.engine.close();
  }
}

function copyClient(fork: AllocatorState, { framework, role, demand }: Client, trial: Trial): Client {
  // The tasks start at once, so they need no plan.
  const { wanted: _, durationMs: _duration, id: _id, ...request } = stateOf(demand![trial.request]!);
  const minAllocatable = framework.minimums.get(role.name);
  const roles = [...framework.roles];
  addFramework(fork, {
    id: framework.id,
    roles,
    suppressedRoles: roles.filter((name) => name !== role.name),
    capabilities: [...framework.capabilities],
    offerFilters: minAllocatable === undefined ? {} : { [role.name]: { minAllocatable } },
    offerConstraints: framework.constraintsSource,
    demand: { [role.name]: [{ ...request, count: trial.tasks }] },
  });
  return fork.frameworks.get(framework.id)!.clients.get(role.name)!;
}

/** What the client may not use is held by an unknown framework, so it counts towards no quota. */
function copyAgents(state: AllocatorState, fork: AllocatorState, { role }: Client, { usable }: Trial): void {
  for (const [id, free] of usable) {
    const agent = state.agents.get(id);
    if (agent === undefined || !isOfferable(state, agent)) continue;
    const { hostname, attributes, domain, total, capabilities } = agent;
    addAgent(fork, {
      id,
      hostname,
      attributes,
      domain,
      total,
      ...(capabilities === 'all' ? {} : { capabilities: [...capabilities] }),
      used: [{ frameworkId: OTHERS, role: role.name, resources: total.minus(free).nonShared() }],
    });
  }
}

function copyFilters(state: AllocatorState, fork: AllocatorState, client: Client, copy: Client): void {
  for (const { agent, resources, deadlineMs } of state.filters.ofClient(client)) {
    const copied = fork.agents.get(agent.id);
    if (copied === undefined) continue;
    ensureKindsOf(fork, 'filters', resources);
    fork.filters.add(copy, copied, resources, deadlineMs, fork.generation);
  }
}

/** Quotas shrink by what is consumed outside of the fork. An inactive agent has the headroom of the others. */
function copyQuotas(state: AllocatorState, fork: AllocatorState, { usable, released }: Trial): void {
  const amounts = quotaAmountsOf(state);
  if (amounts === null) return;
  const consumed = new Map(amounts.consumed);
  let { headroom } = amounts;
  for (const { role, resources } of released) {
    const top = topLevelRole(role);
    consumed.set(top, subtractQuantities(consumed.get(top) ?? NO_QUANTITIES, governed(resources)));
    headroom = addQuantities(headroom, governed(resources));
  }
  for (const [id, free] of usable) if (fork.agents.has(id)) headroom = subtractQuantities(headroom, governed(free));
  addAgent(fork, { id: OTHERS, total: Resources.fromScalars(quantitiesToRecord(headroom)), active: false });
  for (const { name, quota } of state.roleTree.roles()) {
    if (isDefaultQuota(quota)) continue;
    const outside = subtractQuantities(consumed.get(name) ?? NO_QUANTITIES, fork.roleTree.reservationQuantities(name));
    const guarantees = subtractQuantities(quota.guarantees, outside);
    updateQuota(fork, name, { guarantees, limits: subtractFromLimits(quota.limits, outside) });
  }
}
