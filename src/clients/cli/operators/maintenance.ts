/**
 * `mete maintenance`: windows in which machines are maintained. Frameworks see them in offers, and should move their
 * tasks. `start` shuts down the agents of a machine, `stop` admits them again.
 */
import { counted } from '../../../base/counted.js';
import { printDuration } from '../../../base/duration.js';
import { MeteError } from '../../../base/errors.js';
import type {
  AgentJson,
  AgentListJson,
  MachineJson,
  MaintenanceStatusJson,
  MaintenanceWindowJson,
} from '../../../protocol/master-responses.js';
import { type Change, type ChangeFlags, reportChanges } from '../changes.js';
import { clientOf, type ShowFlags } from '../client-flags.js';
import type { CommandContext } from '../context.js';
import { findTargets } from '../lookup/find-object.js';
import type { MasterClient } from '../master-client.js';
import { readMoment } from '../moment.js';
import { clockText } from '../object-text.js';
import { operatorCall } from '../operator-call.js';
import { printableCell, printTable } from '../table.js';
import { searchTasks } from '../../common/task-lists.js';

export interface ScheduleFlags extends ChangeFlags {
  /** A time, or a duration from now. */
  readonly start?: string;
  /** In milliseconds. */
  readonly duration?: number;
}

const NANOS_PER_MS = 1e6;

/** Equal for the same machine. */
function keyOf({ hostname, ip }: MachineJson): string {
  return `${hostname?.toLowerCase() ?? ''} ${ip ?? ''}`;
}

function nameOf({ hostname, ip }: MachineJson): string {
  return printableCell(hostname === undefined || ip === undefined ? (hostname ?? ip ?? '') : `${hostname} (${ip})`);
}

function changeOf(action: string, machines: readonly MachineJson[]): Change {
  return { action, kind: 'maintenance', machines };
}

function machineOf({ hostname, pid }: AgentJson): MachineJson {
  // The address of an agent that is not registered is unknown.
  if (pid === '') return { hostname };

  return {
    hostname,
    ip: pid
      .replace(/^.*@/, '')
      .replace(/:\d+$/, '')
      .replace(/^\[(.*)\]$/, '$1'),
  };
}

async function readWindows(request: MasterClient): Promise<readonly MaintenanceWindowJson[]> {
  const response = await operatorCall(request, 'GET_MAINTENANCE_SCHEDULE');
  return (response as { schedule?: { windows?: MaintenanceWindowJson[] } }).schedule?.windows ?? [];
}

async function readStatus(request: MasterClient): Promise<MaintenanceStatusJson> {
  return ((await operatorCall(request, 'GET_MAINTENANCE_STATUS')) as { status?: MaintenanceStatusJson }).status ?? {};
}

/** The windows without some machines. */
function without(windows: readonly MaintenanceWindowJson[], machines: readonly MachineJson[]): MaintenanceWindowJson[] {
  const removed = new Set(machines.map(keyOf));
  return windows.flatMap((window) => {
    const left = window.machine_ids.filter((id) => !removed.has(keyOf(id)));
    return left.length === 0 ? [] : [{ ...window, machine_ids: left }];
  });
}

/**
 * Machines in the schedule, by hostname, address or agent. The agents of a machine that is down are not registered, so
 * the schedule is searched first.
 */
async function findScheduled(
  request: MasterClient,
  windows: readonly MaintenanceWindowJson[],
  texts: readonly string[],
): Promise<MachineJson[]> {
  const all = windows.flatMap(({ machine_ids: ids }) => ids);
  const named = new Map<string | undefined, MachineJson>();
  for (const machine of all) {
    for (const name of [machine.hostname?.toLowerCase(), machine.ip]) if (!named.has(name)) named.set(name, machine);
  }
  const others = texts.filter((text) => !named.has(text.toLowerCase()));
  const agents = await findTargets(request, ['agent'], others);
  const machines = new Map(agents.map(({ record }, i) => [others[i]!, machineOf(record)]));
  return texts.map((text) => {
    const agent = machines.get(text);
    const machine =
      named.get(text.toLowerCase()) ??
      all.find(({ hostname, ip }) => {
        if (agent?.ip === undefined) return hostname === agent?.hostname;
        return (hostname ?? agent.hostname) === agent.hostname && (ip ?? agent.ip) === agent.ip;
      });
    if (machine !== undefined) return machine;
    const hint = 'mete maintenance show lists the schedule';
    throw new MeteError('NOT_FOUND', { field: 'machine', value: text, reason: 'no maintenance is scheduled', hint });
  });
}

export async function showMaintenance(flags: ShowFlags, context: CommandContext): Promise<void> {
  const request = clientOf(flags, context);
  const windows = await readWindows(request);
  const status = await readStatus(request);
  if (flags.json === true) return context.out(JSON.stringify({ windows, status }, null, 2));
  const down = new Set(status.down_machines?.map(keyOf));
  const draining = new Map(status.draining_machines?.map(({ id, statuses = [] }) => [keyOf(id), statuses]));
  const rows = windows.flatMap(({ machine_ids: ids, unavailability: { start, duration } }) =>
    ids.map((id) => {
      const answers = (draining.get(keyOf(id)) ?? []).map((answer) => answer.status);
      return [
        nameOf(id),
        down.has(keyOf(id)) ? 'down' : 'scheduled',
        clockText(start.nanoseconds / 1e9),
        duration === undefined ? 'unlimited' : printDuration(Math.round(duration.nanoseconds / NANOS_PER_MS)),
        `${answers.filter((answer) => answer === 'ACCEPT').length} of ${answers.length}`,
      ];
    }),
  );
  context.out(printTable(['MACHINE', 'STATE', 'START', 'DURATION', 'ACCEPTED BY'], rows, context.terminal));
}

async function updateSchedule(request: MasterClient, windows: readonly MaintenanceWindowJson[]): Promise<void> {
  await operatorCall(request, 'UPDATE_MAINTENANCE_SCHEDULE', { schedule: { windows } });
}

/** `m1 (10.0.0.1) from 2026-03-01 22:00:00Z for 2hrs` */
function windowText({ machine_ids: machines, unavailability: { start, duration } }: MaintenanceWindowJson): string {
  const length = duration === undefined ? '' : ` for ${printDuration(Math.round(duration.nanoseconds / NANOS_PER_MS))}`;
  return `${machines.map(nameOf).join(', ')} from ${clockText(start.nanoseconds / 1e9)}${length}`;
}

/** The new window of each machine; without a flag, start and duration of an earlier one stay. */
function windowsOf(
  machines: readonly MachineJson[],
  before: readonly MaintenanceWindowJson[],
  startMs: number | undefined,
  duration: number | undefined,
): MaintenanceWindowJson[] {
  const nowMs = Date.now();
  const earlier = new Map(
    before.flatMap(({ machine_ids: ids, unavailability }) => ids.map((id) => [keyOf(id), unavailability] as const)),
  );
  const found = new Map<string, MaintenanceWindowJson>();
  for (const machine of machines) {
    const known = earlier.get(keyOf(machine));
    const given = startMs === undefined ? known?.start : { nanoseconds: startMs * NANOS_PER_MS };
    const length = duration === undefined ? known?.duration : { nanoseconds: duration * NANOS_PER_MS };
    const unavailability = {
      start: given ?? { nanoseconds: nowMs * NANOS_PER_MS },
      ...(length === undefined ? {} : { duration: length }),
    };
    const key = JSON.stringify(unavailability);
    found.set(key, { machine_ids: [...(found.get(key)?.machine_ids ?? []), machine], unavailability });
  }
  return [...found.values()];
}

/** Schedules windows for the machines of agents, or changes them. */
export async function scheduleMaintenance(
  texts: readonly string[],
  flags: ScheduleFlags,
  context: CommandContext,
): Promise<void> {
  const request = clientOf(flags, context);
  const startMs = flags.start === undefined ? undefined : readMoment(flags.start, '--start', 1);
  // Several agents may run on a machine.
  const found = new Map<string, MachineJson>();
  for (const { record } of await findTargets(request, ['agent'], texts)) {
    const machine = machineOf(record);
    found.set(keyOf(machine), machine);
  }
  const machines = [...found.values()];
  const before = await readWindows(request);
  const windows = windowsOf(machines, before, startMs, flags.duration);
  await reportChanges(flags, context, async (report) => {
    if (flags.dryRun !== true) await updateSchedule(request, [...without(before, machines), ...windows]);
    for (const window of windows) {
      const { start, duration } = window.unavailability;
      report(`${flags.dryRun === true ? 'would schedule' : 'scheduled'} maintenance of ${windowText(window)}`, {
        ...changeOf('schedule', window.machine_ids),
        start: new Date(start.nanoseconds / NANOS_PER_MS).toISOString(),
        duration_ms: duration === undefined ? undefined : Math.round(duration.nanoseconds / NANOS_PER_MS),
      });
    }
  });
}

/** Removes machines from the schedule. */
export async function cancelMaintenance(
  texts: readonly string[],
  flags: ChangeFlags,
  context: CommandContext,
): Promise<void> {
  const request = clientOf(flags, context);
  const windows = await readWindows(request);
  const machines = await findScheduled(request, windows, texts);
  const what = `maintenance of ${machines.map(nameOf).join(', ')}`;
  await reportChanges(flags, context, async (report) => {
    if (flags.dryRun === true) return report(`would cancel ${what}`, changeOf('cancel', machines));
    await updateSchedule(request, without(windows, machines));
    report(`cancelled ${what}`, changeOf('cancel', machines));
  });
}

/** `2 agents with 5 tasks` */
async function agentsOn(request: MasterClient, slaves: readonly AgentJson[], machine: MachineJson): Promise<string> {
  const agents = slaves.filter((agent) => {
    const own = machineOf(agent);
    return keyOf({ ...own, ...machine }) === keyOf(own);
  });
  let tasks = 0;
  for (const { id } of agents) tasks += (await searchTasks(request, 'active', { slave_id: id }, 0)).total;
  return `${counted(agents.length, 'agent')} with ${counted(tasks, 'task')}`;
}

/** Takes machines down: their agents are shut down, and their tasks killed. */
export async function startMaintenance(
  texts: readonly string[],
  flags: ChangeFlags,
  context: CommandContext,
): Promise<void> {
  const request = clientOf(flags, context);
  const machines = await findScheduled(request, await readWindows(request), texts);
  const { slaves } = (await request('/slaves')) as AgentListJson;
  await reportChanges(flags, context, async (report) => {
    for (const machine of machines) {
      const what = `${nameOf(machine)}: ${await agentsOn(request, slaves, machine)}`;
      if (flags.dryRun !== true) await operatorCall(request, 'START_MAINTENANCE', { machines: [machine] });
      report(`${flags.dryRun === true ? 'would shut down' : 'shut down'} ${what}`, changeOf('start', [machine]));
    }
  });
}

/** Ends the maintenance of machines: their agents may register again. */
export async function stopMaintenance(
  texts: readonly string[],
  flags: ChangeFlags,
  context: CommandContext,
): Promise<void> {
  const request = clientOf(flags, context);
  const machines = await findScheduled(request, await readWindows(request), texts);
  const what = machines.map(nameOf).join(', ');
  await reportChanges(flags, context, async (report) => {
    if (flags.dryRun === true) return report(`would end the maintenance of ${what}`, changeOf('stop', machines));
    await operatorCall(request, 'STOP_MAINTENANCE', { machines });
    report(`ended the maintenance of ${what}; agents may register again`, changeOf('stop', machines));
  });
}
