/**
 * Notifies a framework if no registered agent could ever meet one of its requests. The demand is kept, because suitable
 * agents may join. Comparing a demand with all agents is costly, so these checks are rate-limited. Each check also
 * remembers one suitable agent; a later demand that this agent could meet needs no check.
 */
import type { DemandRequest } from '../../../allocator/model.js';
import type { UnmetRequest } from '../../../allocator/demand/stated-demand.js';
import { UNCONFINED_HINT, UNCONFINED_TEXT } from '../../../protocol/messages/confining-attribute.js';
import type { FrameworkInfo } from '../../../protocol/messages/framework.js';
import { modelKey } from '../../../resources/devices.js';
import { standardNameFor } from '../../../resources/usual-names.js';
import type { MasterEffect } from '../events.js';
import { info, toFramework } from '../send.js';
import type { Framework, MasterState } from '../state.js';
import { agentsText, amountText, bareAmountText, cutName } from '../views/why/text.js';
import { isConfined } from './confinement.js';
import { checkContentionSoon } from './contention.js';

/** The minimum time between two checks, even if they are for different frameworks. */
const INTERVAL_MS = 100;

/** The retry interval while no agent is registered, or some have yet to reregister after a failover. */
const RETRY_MS = 1000;

/** Maximum number of requests named in one event. */
const MAX_NAMED = 10;

/**
 * Schedules a check of whether any agent could meet a framework's new demand. The check is skipped if `example`, an
 * agent that suited an earlier demand, could run a task of every request.
 */
export function checkDemandSoon(state: MasterState, framework: Framework, effects: MasterEffect[]): void {
  checkContentionSoon(state, framework, effects);
  const { waiting, reported, example } = state.demandChecks;
  const roles = [...framework.demandRoles];
  const isMet = roles.every((role) => state.allocator.demand(framework.id, role).canRunOn(example));
  if (isMet) {
    waiting.delete(framework);
    reported.delete(framework);
    return;
  }
  if (waiting.size === 0) armCheck(state, INTERVAL_MS, effects);
  waiting.add(framework);
}

function armCheck({ demandChecks, nowMs }: MasterState, pauseMs: number, effects: MasterEffect[]): void {
  effects.push({ type: 'SetTimer', timer: 'demand', atMs: Math.max(nowMs, demandChecks.checkedMs + pauseMs) });
}

/**
 * Takes the next framework that is queued for a check, and notifies it of any request that no agent could ever meet.
 */
export function checkNextDemand(state: MasterState, effects: MasterEffect[]): void {
  const { demandChecks, agents, recoveredAgents, nowMs } = state;
  const { waiting } = demandChecks;
  demandChecks.checkedMs = nowMs;
  const isKnown = agents.size > 0 && recoveredAgents.size === 0;
  const [framework] = waiting;
  if (isKnown && framework !== undefined) {
    waiting.delete(framework);
    if (state.frameworks.get(framework.id) === framework) reportUnmet(state, framework, effects);
  }
  if (waiting.size > 0) armCheck(state, isKnown ? INTERVAL_MS : RETRY_MS, effects);
}

function reportUnmet(state: MasterState, framework: Framework, effects: MasterEffect[]): void {
  const requests = [...framework.demandRoles].flatMap((role) => {
    const { unmet, example } = state.allocator.demand(framework.id, role).compare();
    if (example !== null) state.demandChecks.example = example;
    return unmet.map((one) => ({
      role,
      request: one.index,
      message: unmetText(one, state, framework.info),
      ...unknownResources(one),
    }));
  });
  const text = JSON.stringify(requests.slice(0, MAX_NAMED));
  // Do not repeat the event if the same requests are unmet as last time.
  if (text === (state.demandChecks.reported.get(framework) ?? '[]')) return;
  state.demandChecks.reported.set(framework, text);
  if (requests.length === 0) return;
  const { role, message: reason } = requests[0]!;
  info(effects, 'no agent can meet a stated demand', { framework: framework.id, role, reason });
  toFramework(framework, { type: 'DEMAND_UNMET', requests: requests.slice(0, MAX_NAMED) }, effects);
}

/** Requested resources that no agent has. */
function unknownResources({ request, agents, most }: UnmetRequest): { unknownResources?: string[] } {
  const names = [...request.resources.keys()].filter((name) => (most.get(name) ?? 0) === 0);
  return agents === 0 || names.length === 0 ? {} : { unknownResources: names };
}

/** Why no agent can meet a request, as a sentence without subject: `needs 64 cpus; the largest agent has 16`. */
export function unmetText(
  { request, agents, most, room: capacity, lacksNear }: UnmetRequest,
  state: MasterState,
  framework: FrameworkInfo | null = null,
): string {
  const allAgents = state.agents.size;
  if (allAgents === 0) return 'needs an agent, and none is registered';
  if (agents === 0) return exclusionText(request, state, framework);
  const { resources, count, near } = request;
  const suitable = agents < allAgents ? 'suitable ' : '';
  if (near !== undefined && lacksNear) return `needs the attribute ${cutName(near)}, which no ${suitable}agent has`;
  for (const [name, milli] of resources) {
    const largest = most.get(name) ?? 0;
    if (largest >= milli) continue;
    const needs = `needs ${amountText(cutName(name), milli)}`;
    if (largest > 0) return `${needs}; the largest ${suitable}agent has ${bareAmountText(name, largest)}`;
    const standard = standardNameFor(name);
    return `${needs}, which no ${suitable}agent has${standard === undefined ? '' : `; did you mean ${standard}?`}`;
  }
  const placed = near === undefined ? '' : ` with the attribute ${cutName(near)}`;
  if (capacity === 0) return `needs ${needsText(request)}; no ${suitable}agent${placed} has all of it`;
  const where = near === undefined ? 'the whole cluster' : `agents with the same ${cutName(near)}`;
  return `needs ${count} tasks at the same time; ${where} can run ${capacity}`;
}

function exclusionText(request: DemandRequest, { agents }: MasterState, framework: FrameworkInfo | null): string {
  const text = `has constraints that exclude ${agentsText(agents.size, agents.size)}${modelHint(request)}`;
  const unconfined = isConfined(framework, request)
    ? [...agents.values()].filter(({ confines }) => !confines).length
    : 0;
  if (unconfined === agents.size) return `needs an agent that runs as root: ${UNCONFINED_TEXT} (${UNCONFINED_HINT})`;
  return unconfined === 0 ? text : `${text} (${UNCONFINED_TEXT})`;
}

/** A hint for errors about constraints. Users may not know that asking for a GPU model adds a constraint. */
function modelHint({ constraints, gang }: DemandRequest): string {
  if (!JSON.stringify(constraints ?? null).includes(`"${modelKey('gpus')}"`)) return '';
  return gang === true ? ' (a gang needs agents with only its GPU model)' : ' (mete agents lists their GPU models)';
}

/** The resources of one task as text: `8 cpus and 64000 MB of memory`. */
export function needsText({ resources }: DemandRequest): string {
  return [...resources].map(([name, milli]) => amountText(cutName(name), milli)).join(' and ');
}
