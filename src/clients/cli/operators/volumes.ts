/** `mete volume`: persistent volumes on the reserved disk of agents. Their data survives the tasks that use them. */
import { invalid, MeteError } from '../../../base/errors.js';
import type { AgentJson } from '../../../protocol/master-responses.js';
import { rangeIdsOf } from '../../../protocol/messages/ranges.js';
import { fromMilli } from '../../../resources/amount.js';
import type { Lot } from '../../../resources/lot.js';
import { Resources } from '../../../resources/resources.js';
import { type ChangeFlags, reportChanges } from '../changes.js';
import { clientOf, type ShowFlags } from '../client-flags.js';
import type { CommandContext } from '../context.js';
import { changeJob } from '../jobs/managed/requests.js';
import { findRegisteredAgent } from '../lookup/find-object.js';
import { shortIdsAmong } from '../../columns/ids.js';
import { nameOfAgent } from '../object-text.js';
import { operatorCall } from '../operator-call.js';
import { printableCell, printTable } from '../table.js';
import { isVolume, resourcesOf, takeFrom } from './agent-resources.js';
import { destroyOnAgent, probeAgent, unconfirmed } from './confirmed-calls.js';
import { principalOf } from './own-principal.js';
import { agentsFor } from './reservations.js';

export interface VolumeFlags extends ChangeFlags {
  readonly role?: string;
  readonly path?: string;
}

interface ShownVolume {
  readonly agent_id: string;
  readonly hostname: string;
  readonly role: string;
  readonly id: string;
  readonly size_mb: number;
  readonly path: string;
  /** Whether a task uses it; null if its agent is not registered. */
  readonly used: boolean | null;
}

function volumesOn(agent: AgentJson): { readonly lot: Lot; readonly shown: ShownVolume }[] {
  const { reserved, used } = resourcesOf(agent);
  return reserved.filter(isVolume).lots.map((lot) => {
    const { disk, reservedRole } = lot.descriptor;
    const isUsed = used.lots.some(({ descriptor }) => descriptor.key === lot.descriptor.key);
    const shown = {
      agent_id: agent.id,
      hostname: agent.hostname,
      role: reservedRole ?? '',
      id: disk?.persistence?.id ?? '',
      size_mb: fromMilli(lot.amountMilli),
      path: disk?.volume?.container_path ?? '',
      used: isUsed,
    };
    return { lot, shown };
  });
}

/** Null if the agent does not have the volume. */
export function isVolumeInUse(agent: AgentJson, id: string): boolean | null {
  return volumesOn(agent).find(({ shown }) => shown.id === id)?.shown.used ?? null;
}

function shownVolumes(agent: AgentJson): ShownVolume[] {
  const { id, hostname, volumes } = agent;
  const recorded = volumes?.map((volume) => ({ agent_id: id, hostname, ...volume, path: '', used: null }));
  return recorded ?? volumesOn(agent).map(({ shown }) => shown);
}

export async function showVolumes(text: string | undefined, flags: ShowFlags, context: CommandContext): Promise<void> {
  const { terminal } = context;
  const volumes = (await agentsFor(clientOf(flags, context), text)).flatMap(shownVolumes);
  if (flags.json === true) return context.out(JSON.stringify(volumes, null, 2));
  const shortId = shortIdsAmong(volumes.map(({ agent_id: id }) => id));
  const rows = volumes.map(({ agent_id: id, hostname, role, id: volume, size_mb: size, path, used }) => {
    return [
      terminal.isTerminal ? shortId(id) : id,
      hostname,
      role,
      volume,
      String(size),
      path,
      used === null ? 'unknown' : used ? 'yes' : 'no',
    ];
  });
  context.out(printTable(['AGENT', 'HOST', 'ROLE', 'VOLUME', 'MB', 'PATH', 'IN USE'], rows, terminal));
}

/** Creates a volume on disk that is reserved for its role. */
export async function createVolume(
  [agentText, role, id, sizeMb]: readonly [agent: string, role: string, volume: string, sizeMb: number],
  flags: VolumeFlags,
  context: CommandContext,
): Promise<void> {
  const request = clientOf(flags, context);
  const principal = principalOf(flags, context);
  const { record: agent } = await findRegisteredAgent(request, agentText);
  const { reserved, used } = resourcesOf(agent);
  const disk = reserved
    .reserved(role)
    .filter((lot) => lot.descriptor.name === 'disk' && !isVolume(lot))
    .minus(used);
  if (disk.isEmpty) {
    const reason = `${nameOfAgent(agent)} has no unused disk that is reserved for role ${role}`;
    const hint = `mete reserve add ${agentText} ${role} disk:${sizeMb}`;
    throw new MeteError('NOT_AVAILABLE', { field: 'volume', value: id, reason, hint });
  }
  const [plain] = takeFrom(disk, Resources.fromScalars({ disk: sizeMb }), 'reserved and unused').toJSON();
  const persistence = { id, ...(principal === undefined ? {} : { principal }) };
  const volume = { container_path: flags.path ?? id, mode: 'RW' };
  const resource = { ...plain, disk: { ...plain?.disk, persistence, volume } };
  const what = `volume ${printableCell(id)} (${sizeMb} MB) for role ${printableCell(role)} on ${nameOfAgent(agent)}`;
  const change = { action: 'create', kind: 'volume', agent_id: agent.id, role, id, size_mb: sizeMb };
  await reportChanges(flags, context, async (report) => {
    if (flags.dryRun === true) return report(`would create ${what}`, change);
    await operatorCall(request, 'CREATE_VOLUMES', { agent_id: { value: agent.id }, volumes: [resource] });
    report(`created ${what}`, change);
  });
}

function findVolume(agent: AgentJson, id: string, role: string | undefined): { lot: Lot; shown: ShownVolume } {
  const named = volumesOn(agent).filter(({ shown }) => shown.id === id && (role ?? shown.role) === shown.role);
  const [found] = named;
  if (found === undefined) {
    const reason = `${nameOfAgent(agent)} has no such volume`;
    throw new MeteError('NOT_FOUND', { field: 'volume', value: id, reason, hint: 'mete volume lists volumes' });
  }
  if (named.length === 1) return found;
  const hint = `add --role ${named.map(({ shown }) => shown.role).join(' or ')}`;
  const reason = 'several roles have a volume with this id';
  throw invalid('volume', id, reason, hint);
}

/** Destroys a volume and its data. Its disk stays reserved. */
export async function destroyVolume(
  [agentText, id]: readonly [agent: string, volume: string],
  flags: VolumeFlags,
  context: CommandContext,
): Promise<void> {
  const request = clientOf(flags, context);
  const { record: agent } = await findRegisteredAgent(request, agentText);
  // The probe comes first, because the master no longer lists a volume whose destruction is unconfirmed.
  if (flags.dryRun !== true && !(await probeAgent(request, agent.id))) {
    const reason = `its agent ${agent.hostname} does not respond, so nothing was destroyed`;
    throw new MeteError('NOT_AVAILABLE', { field: 'volume', value: id, reason, hint: 'try again later' });
  }

  const { lot, shown } = findVolume(agent, id, flags.role);
  if (shown.used) {
    const hint = 'kill the task that uses it first';
    throw new MeteError('NOT_AVAILABLE', { field: 'volume', value: id, reason: 'a task uses it', hint });
  }
  const { role, size_mb: sizeMb } = shown;
  const what = `volume ${printableCell(id)} (${sizeMb} MB) of role ${printableCell(role)} on ${nameOfAgent(agent)}`;
  const change = { action: 'destroy', kind: 'volume', agent_id: agent.id, role, id, size_mb: sizeMb };
  await reportChanges(flags, context, async (report) => {
    if (flags.dryRun === true) return report(`would destroy ${what} with its data`, change);
    if (!(await destroyOnAgent(request, agent.id, Resources.of([lot])))) throw unconfirmed([id], agent.hostname);
    report(`destroyed ${what}`, change);
  });
}

/** Lets the indices of a job use these volumes. Their other volumes stay on their agents. */
export async function useVolumes(ids: readonly string[], flags: ChangeFlags, context: CommandContext): Promise<void> {
  const names = ids.map((id) => rangeIdsOf(id)?.prefix.slice(0, -1));
  const [name] = names;
  const other = names.findIndex((one) => one === undefined || one !== name);
  if (name === undefined || other >= 0) {
    const hint = 'name volumes of one job, as mete job lists them';
    throw invalid('volume', ids[other], `it is not a volume of ${name === undefined ? 'a job' : `job ${name}`}`, hint);
  }

  await reportChanges(flags, context, async (report) => {
    await changeJob(clientOf(flags, context), name, 'use-volumes', { ids });
    for (const id of ids) report(`job ${name} uses the volume ${id}`, { action: 'use', kind: 'volume', id });
  });
}
