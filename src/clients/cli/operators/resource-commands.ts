/** `mete reserve` and `mete volume`. */
import type { Command } from 'commander';
import { megabytes } from '../../../platform/settings/value-types.js';
import { type ChangeFlags, JSON_CHANGES } from '../changes.js';
import { type ShowFlags, withClientFlags } from '../client-flags.js';
import type { CommandContext } from '../context.js';
import { withOutput } from '../output-format.js';
import { flagReader } from '../settings-flags.js';
import type { VolumeFlags } from './volumes.js';

const AGENT = 'its id, also without the prefix of the master (S12), or its hostname';

function addVerb(group: Command, name: string, description: string): Command {
  return withClientFlags(group.command(name).description(description))
    .argument('<agent>', AGENT)
    .option('--dry-run', 'print what would be done')
    .option(...JSON_CHANGES);
}

export function addReserveCommands(program: Command, context: CommandContext): void {
  const group = program.command('reserve').description('reserve resources of agents for a role, or list reservations');
  withOutput(withClientFlags(group.command('show', { isDefault: true })), context)
    .description('show the reservations on all agents, or on one')
    .argument('[agent]', AGENT)
    .action(async (agent: string | undefined, flags: ShowFlags) => {
      await (await import('./reservations.js')).showReservations(agent, flags, context);
    });
  addVerb(group, 'add', 'reserve free resources of an agent for a role')
    .argument('<role>')
    .argument('<resources>', "as 'cpus:2;mem:1024' or 'mem:1G'; mem and disk in MB")
    .action(async (agent: string, role: string, resources: string, flags: ChangeFlags) => {
      await (await import('./reservations.js')).addReservation([agent, role, resources], flags, context);
    });
  addVerb(group, 'remove', 'end reservations of a role on an agent')
    .argument('<role>')
    .argument('[resources]', 'resources to unreserve (default: all except volumes)')
    .action(async (agent: string, role: string, resources: string | undefined, flags: ChangeFlags) => {
      await (await import('./reservations.js')).removeReservation([agent, role, resources], flags, context);
    });
}

export function addVolumeCommands(program: Command, context: CommandContext): void {
  const group = program.command('volume').description('create, choose, destroy or list persistent volumes on agents');
  withOutput(withClientFlags(group.command('show', { isDefault: true })), context)
    .description('show the volumes on all agents, or on one')
    .argument('[agent]', AGENT)
    .action(async (agent: string | undefined, flags: ShowFlags) => {
      await (await import('./volumes.js')).showVolumes(agent, flags, context);
    });
  addVerb(group, 'create', 'create a volume on disk that is reserved for a role')
    .argument('<role>')
    .argument('<volume>', 'its id')
    .argument('<size>', 'its size in MB, or with a unit as 10G', flagReader(megabytes({ min: 0.001 }), 'size'))
    .option('--path <path>', 'path in the sandboxes of tasks (default: the id)')
    .action(async (agent: string, role: string, volume: string, sizeMb: number, flags: VolumeFlags) => {
      await (await import('./volumes.js')).createVolume([agent, role, volume, sizeMb], flags, context);
    });
  withClientFlags(group.command('use').description('choose between the volumes of an index of a job; destroys nothing'))
    .argument('<volume...>', 'its id, as mete job lists it; one for each index')
    .option(...JSON_CHANGES)
    .action(async (ids: string[], flags: ChangeFlags) => {
      await (await import('./volumes.js')).useVolumes(ids, flags, context);
    });
  addVerb(group, 'destroy', 'destroy a volume and its data; its disk stays reserved')
    .argument('<volume>', 'its id')
    .option('--role <role>', 'role of the volume, if several roles have a volume with this id')
    .action(async (agent: string, volume: string, flags: VolumeFlags) => {
      await (await import('./volumes.js')).destroyVolume([agent, volume], flags, context);
    });
}
