/**
 * The trial of a preemption: an allocation cycle on a fork in which the victims have ended. Freed resources are held
 * for the preemptor, so the fork needs only this client and the agents concerned.
 */
import type { Quantities } from '../../resources/quantities.js';
import type { Resources } from '../../resources/resources.js';
import { topLevelRole } from '../../resources/role-name.js';
import { amountsFor } from '../../resources/task-resources.js';
import type { AgentRecord } from '../agents/agent-record.js';
import { countTasks, requestAt } from '../demand/demand.js';
import { sharedSize } from '../demand/shared-sizes.js';
import { GRANT_STRIDE, GrantField } from '../engine/engine.js';
import { addGoverned, forkFor, type QuotaLoad, quotaLoadOf, requestEncoder } from '../explain/framework-fork.js';
import { attributeValue } from '../filters/exclusion-masks.js';
import type { Client, Offer, RequestRecord } from '../model.js';
import { OfferedValues } from '../offers/offered-values.js';
import { isOfferable } from '../program/send.js';
import type { AllocatorState } from '../state.js';

export interface OfRole {
  readonly role: string;
  readonly resources: Resources;
}

export interface Trial {
  /** The position of the request in the client's demand; in a queue its serial number. */
  readonly request: number;
  readonly tasks: number;
  /** By agent: the resources that the client may get. They are free or among those released. */
  readonly usable: ReadonlyMap<string, Resources>;
  /** By agent: how many of the tasks are meant for it. */
  readonly placed: ReadonlyMap<string, number>;
  /** What would be released, on any agent. */
  readonly released: readonly OfRole[];
  /** The part of the released resources that other preemptions would take. */
  readonly taken?: readonly OfRole[];
}

export interface TrialResult {
  /** The number of tasks that are offered. */
  readonly tasks: number;
  readonly offers: readonly (Offer & { readonly tasks: number })[];
}

/** Runs a trial. `needOn` returns what tasks with a layout take on an agent, and is null for other tasks. */
export function runTrial(
  state: AllocatorState,
  client: Client,
  trial: Trial,
  needOn: ((agentId: string, tasks: number) => Quantities) | null,
): TrialResult {
  const request = requestAt(state, client, trial.request);
  const agents = agentsOf(state, request, trial);
  const load = loadAfter(state, trial);

  // The engine knows only equal tasks. So the tasks with a layout on one agent are tried as one.
  const tryAsOne = (agent: AgentRecord): TrialResult['offers'] => {
    const tasks = trial.placed.get(agent.id)!;
    const one = { ...request, gang: false, ...sharedSize(needOn!(agent.id, tasks)) };
    const offered = offersOnFork(state, client, one, { ...trial, tasks: 1 }, [agent], load);
    for (const { resources } of offered) consume(load, client.role.name, resources, 1);
    return offered.map((offer) => ({ ...offer, tasks }));
  };
  const found = needOn === null ? offersOnFork(state, client, request, trial, agents, load) : agents.flatMap(tryAsOne);

  const offers = request.gang === true ? found.map((offer) => ({ ...offer, gang: 1 })) : found;
  const tasks = offers.reduce((sum, offer) => sum + offer.tasks, 0);
  return request.gang === true && tasks < trial.tasks ? { tasks: 0, offers: [] } : { tasks, offers };
}

function offersOnFork(
  state: AllocatorState,
  client: Client,
  request: RequestRecord,
  trial: Trial,
  agents: readonly AgentRecord[],
  load: QuotaLoad | null,
): TrialResult['offers'] {
  const waiting = { clients: [client], agents, atMs: state.clockMs, load };
  const freeOf = ({ id }: AgentRecord): Resources => trial.usable.get(id)!;
  // The order of the agents depends on the trial alone, so that the same trial has the same result later.
  const fork = forkFor(state, waiting, { engine: state.settings.engine, freeOf, ordinalOf: (_, at) => at + 1 });
  const { program, ledger } = fork;
  const granted = new Map<AgentRecord, Resources>();
  try {
    program.setDemand(0, [requestEncoder(fork, waiting)(request, trial.tasks)], fork.encoding);
    const count = program.cycle(1, true);
    const { grants } = program.engine;
    const values = OfferedValues.ofCycle(ledger, 1, count);
    for (let at = 0; at < count * GRANT_STRIDE; at += GRANT_STRIDE) {
      const agent = agents[grants[at + GrantField.AGENT]!]!;
      const part = values.resources(grants[at + GrantField.VALUE]!);
      granted.set(agent, granted.get(agent)?.plus(part) ?? part);
    }
  } finally {
    program.engine.close();
  }
  return [...granted].map(([{ id, maintenance }, resources]) => ({
    frameworkId: client.framework.id,
    role: client.role.name,
    agentId: id,
    resources,
    unavailability: maintenance?.unavailability ?? null,
    tasks: countTasks(request, amountsFor(resources), trial.tasks),
  }));
}

/** Returns the trial's agents that may be offered. With `near`, only those with the first agent's value remain. */
function agentsOf(state: AllocatorState, { near }: RequestRecord, { usable }: Trial): AgentRecord[] {
  const known = [...usable.keys()].flatMap((id) => state.agents.get(id) ?? []);
  const agents = known.filter((agent) => isOfferable(state, agent));
  if (near === undefined) return agents;
  const values = agents.map((agent) => attributeValue(agent, near));
  return agents.filter((_, at) => values[at] !== null && values[at] === values[0]);
}

/** Consumption and headroom once the resources are released. */
function loadAfter(state: AllocatorState, { released, taken = [] }: Trial): QuotaLoad | null {
  const load = quotaLoadOf(state);
  if (load === null) return null;

  for (const { role, resources } of taken) consume(load, role, resources, 1);
  for (const { role, resources } of released) consume(load, role, resources, -1);
  for (const own of load.consumed.values()) own.set(own.map((amount) => Math.max(0, amount)));
  return load;
}

/** Updates consumption and headroom for resources that a role gets (`sign` 1) or releases (`sign` -1). */
function consume(load: QuotaLoad | null, role: string, resources: Resources, sign: 1 | -1): void {
  if (load === null) return;

  const own = load.consumed.get(topLevelRole(role));
  if (own !== undefined) addGoverned(load.encoding, resources, sign, own);
  addGoverned(load.encoding, resources, sign === 1 ? -1 : 1, load.headroom);
}
