/** `mete reserve`: resources of agents that only one role is offered. */
import { invalid, MeteError } from '../../../base/errors.js';
import { RESOURCES } from '../../../daemon/settings/cluster-types.js';
import type { AgentJson } from '../../../protocol/master-responses.js';
import type { Reservation } from '../../../resources/descriptor.js';
import { Resources } from '../../../resources/resources.js';
import { pushReservation } from '../../../resources/transform.js';
import { type ChangeFlags, reportChanges } from '../changes.js';
import { clientOf, type ShowFlags } from '../client-flags.js';
import type { CommandContext } from '../context.js';
import { findObject, findRegisteredAgent } from '../lookup/find-object.js';
import { readKnownAgents } from '../lookup/list-objects.js';
import type { MasterClient } from '../master-client.js';
import { shortIdsAmong } from '../../columns/ids.js';
import { nameOfAgent } from '../object-text.js';
import { operatorCall } from '../operator-call.js';
import { printableCell, printTable } from '../table.js';
import { amountsOf, isDynamic, isVolume, resourcesOf, takeFrom } from './agent-resources.js';
import { principalOf } from './own-principal.js';

/** All agents, or the one that a text names. */
export async function agentsFor(request: MasterClient, text: string | undefined): Promise<readonly AgentJson[]> {
  if (text !== undefined) return [(await findObject(request, ['agent'], text)).record];
  return readKnownAgents(request);
}

interface ShownReservation {
  readonly agent_id: string;
  readonly hostname: string;
  readonly role: string;
  readonly resources: string;
  /** A static one is set by `--resources` of the agent. */
  readonly type: Reservation['type'];
  readonly principal?: string;
}

/** The reservations of an agent by role, type and principal; volumes are a part of them. */
function reservationsOn(agent: AgentJson): ShownReservation[] {
  const groups = Map.groupBy(resourcesOf(agent).reserved.lots, ({ descriptor }) => {
    const { role, type, principal } = descriptor.reservations.at(-1)!;
    return JSON.stringify([role, type, principal]);
  });
  return [...groups.values()].map((lots) => {
    const { role, type, principal } = lots[0]!.descriptor.reservations.at(-1)!;
    const resources = amountsOf(Resources.of(lots));
    const shown = { agent_id: agent.id, hostname: agent.hostname, role, resources, type };
    return principal === undefined ? shown : { ...shown, principal };
  });
}

export async function showReservations(
  text: string | undefined,
  flags: ShowFlags,
  context: CommandContext,
): Promise<void> {
  const { terminal } = context;
  const reservations = (await agentsFor(clientOf(flags, context), text)).flatMap(reservationsOn);
  if (flags.json === true) return context.out(JSON.stringify(reservations, null, 2));
  const shortId = shortIdsAmong(reservations.map(({ agent_id: id }) => id));
  const rows = reservations.map(({ agent_id: id, hostname, role, resources, type, principal = '' }) => {
    return [terminal.isTerminal ? shortId(id) : id, hostname, role, resources, type.toLowerCase(), principal];
  });
  context.out(printTable(['AGENT', 'HOST', 'ROLE', 'RESOURCES', 'TYPE', 'PRINCIPAL'], rows, terminal));
}

export async function addReservation(
  [agentText, role, amounts]: readonly [agent: string, role: string, resources: string],
  flags: ChangeFlags,
  context: CommandContext,
): Promise<void> {
  const wanted = RESOURCES.read(amounts, 'resources');
  if (wanted.isEmpty || !wanted.reserved().isEmpty) {
    const reason = wanted.isEmpty ? 'there is nothing to reserve' : 'they already name a role';
    throw invalid('resources', amounts, reason, "write amounts only, as 'cpus:2;mem:1024'");
  }
  const request = clientOf(flags, context);
  const principal = principalOf(flags, context);
  const { record: agent } = await findRegisteredAgent(request, agentText);
  const taken = takeFrom(resourcesOf(agent).free, wanted, 'free');
  const reservation: Reservation = { type: 'DYNAMIC', role, ...(principal === undefined ? {} : { principal }) };
  const resources = pushReservation(taken, reservation);
  const what = `${amountsOf(resources)} on ${nameOfAgent(agent)} for role ${printableCell(role)}`;
  const change = { action: 'reserve', kind: 'reservation', agent_id: agent.id, role, resources: amountsOf(resources) };
  await reportChanges(flags, context, async (report) => {
    if (flags.dryRun === true) return report(`would reserve ${what}`, change);
    await operatorCall(request, 'RESERVE_RESOURCES', { agent_id: { value: agent.id }, resources });
    report(`reserved ${what}`, change);
  });
}

/** What to do about reservations that cannot be removed. */
function hintFor({ lots }: Resources): string {
  if (lots.length === 0) return 'mete reserve lists reservations';
  if (lots.some((lot) => isDynamic(lot))) return 'destroy its volumes first; mete volume lists them';
  return 'its reservation is set by --resources of the agent';
}

/** Without amounts, all resources that the role has reserved on the agent, except volumes. */
export async function removeReservation(
  [agentText, role, amounts]: readonly [agent: string, role: string, resources: string | undefined],
  flags: ChangeFlags,
  context: CommandContext,
): Promise<void> {
  const request = clientOf(flags, context);
  const { record: agent } = await findRegisteredAgent(request, agentText);
  const { reserved, used } = resourcesOf(agent);
  const removable = reserved.reserved(role).filter((lot) => isDynamic(lot) && !isVolume(lot));
  if (removable.isEmpty) {
    const reason = `${nameOfAgent(agent)} has no reservation for it that can be removed`;
    throw new MeteError('NOT_FOUND', { field: 'role', value: role, reason, hint: hintFor(reserved.reserved(role)) });
  }
  const wanted = amounts === undefined ? null : RESOURCES.read(amounts, 'resources');
  const resources = takeFrom(removable.minus(used), wanted ?? removable, 'reserved and unused');
  const what = `${amountsOf(resources)} of role ${printableCell(role)} on ${nameOfAgent(agent)}`;
  const about = { agent_id: agent.id, role, resources: amountsOf(resources) };
  const change = { action: 'unreserve', kind: 'reservation', ...about };
  await reportChanges(flags, context, async (report) => {
    if (flags.dryRun === true) return report(`would unreserve ${what}`, change);
    await operatorCall(request, 'UNRESERVE_RESOURCES', { agent_id: { value: agent.id }, resources });
    report(`unreserved ${what}`, change);
  });
}
