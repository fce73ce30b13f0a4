/** `mete quota`, `mete weight`, `mete maintenance`, `mete reserve`, `mete volume` and `mete permissions`. */
import type { Command } from 'commander';
import { AMOUNTS } from '../../../daemon/settings/cluster-types.js';
import { duration, number } from '../../../platform/settings/value-types.js';
import { type ChangeFlags, JSON_CHANGES } from '../changes.js';
import { type ShowFlags, withClientFlags } from '../client-flags.js';
import type { CommandContext } from '../context.js';
import { withOutput } from '../output-format.js';
import { flagReader } from '../settings-flags.js';
import { addReserveCommands, addVolumeCommands } from './resource-commands.js';
import type { ScheduleFlags } from './maintenance.js';
import type { PermissionFlags } from './permissions.js';
import type { QuotaFlags } from './roles.js';

const DRY_RUN = ['--dry-run', 'print what would be done'] as const;

function addQuotaCommands(program: Command, context: CommandContext): void {
  const quota = program.command('quota').description('show, set or remove guarantees and limits of roles');
  withOutput(withClientFlags(quota.command('show', { isDefault: true })), context)
    .description('show the quotas of all roles, or of one')
    .argument('[role]')
    .action(async (role: string | undefined, flags: ShowFlags) => {
      await (await import('./roles.js')).showQuota(role, flags, context);
    });
  withClientFlags(quota.command('set'))
    .description('set the guarantee of a role, its limit, or both; what is omitted stays unchanged')
    .argument('<role>')
    .option(`--guarantee ${AMOUNTS.form}`, "as 'cpus:4;mem:2048', or none", flagReader(AMOUNTS, '--guarantee'))
    .option(`--limit ${AMOUNTS.form}`, "as 'cpus:8;mem:4096', or none", flagReader(AMOUNTS, '--limit'))
    .option(
      '--force',
      'accept guarantees above the capacity of the cluster, limits below current consumption, and unknown resources',
    )
    .option(...DRY_RUN)
    .option(...JSON_CHANGES)
    .action(async (role: string, flags: QuotaFlags) => {
      await (await import('./roles.js')).setQuota(role, flags, context);
    });
  withClientFlags(quota.command('remove'))
    .description('remove guarantee and limit of a role')
    .argument('<role>')
    .option(...DRY_RUN)
    .option(...JSON_CHANGES)
    .action(async (role: string, flags: ChangeFlags) => {
      await (await import('./roles.js')).removeQuota(role, flags, context);
    });
}

function addWeightCommands(program: Command, context: CommandContext): void {
  const weight = program.command('weight').description('show or set the weights of roles in fair sharing');
  withOutput(withClientFlags(weight.command('show', { isDefault: true })), context)
    .description('show the weights of all roles, or of one')
    .argument('[role]')
    .action(async (role: string | undefined, flags: ShowFlags) => {
      await (await import('./roles.js')).showWeights(role, flags, context);
    });
  withClientFlags(weight.command('set'))
    .description('set the weight of a role: with 2 it gets twice the share of a role with 1')
    .argument('<role>')
    .argument('<weight>', 'a positive number', flagReader(number({ min: 1e-6 }), 'weight'))
    .option(...DRY_RUN)
    .option(...JSON_CHANGES)
    .action(async (role: string, value: number, flags: ChangeFlags) => {
      await (await import('./roles.js')).setWeight(role, value, flags, context);
    });
}

function addMaintenanceCommands(program: Command, context: CommandContext): void {
  const maintenance = program.command('maintenance').description('schedule, start or stop the maintenance of machines');
  withOutput(withClientFlags(maintenance.command('show', { isDefault: true })), context)
    .description('show the schedule, and which frameworks have accepted the inverse offers')
    .action(async (flags: ShowFlags) => {
      await (await import('./maintenance.js')).showMaintenance(flags, context);
    });
  const verb = (name: string, description: string): Command =>
    withClientFlags(maintenance.command(name).description(description))
      .argument('<agent...>', 'agents or hostnames')
      .option(...DRY_RUN)
      .option(...JSON_CHANGES);
  verb('schedule', 'announce the maintenance of machines to frameworks')
    .option(
      '--start <time|duration>',
      "start, as '2026-03-01 22:00' or 2h for two hours from now (default: that of its schedule, or now)",
    )
    .option(
      '--duration <duration>',
      'default: that of its schedule, or unlimited',
      flagReader(duration(), '--duration'),
    )
    .action(async (texts: string[], flags: ScheduleFlags) => {
      await (await import('./maintenance.js')).scheduleMaintenance(texts, flags, context);
    });
  verb('cancel', 'remove machines from the schedule').action(async (texts: string[], flags: ChangeFlags) => {
    await (await import('./maintenance.js')).cancelMaintenance(texts, flags, context);
  });
  verb('start', 'shut down the agents of scheduled machines; their tasks are killed').action(
    async (texts: string[], flags: ChangeFlags) => {
      await (await import('./maintenance.js')).startMaintenance(texts, flags, context);
    },
  );
  verb('stop', 'end the maintenance of machines: their agents can register again').action(
    async (texts: string[], flags: ChangeFlags) => {
      await (await import('./maintenance.js')).stopMaintenance(texts, flags, context);
    },
  );
}

function addPermissionsCommand(program: Command, context: CommandContext): void {
  withOutput(withClientFlags(program.command('permissions')), context)
    .description('show what a principal may do, and by which rule')
    .argument('[principal]', 'default: your own')
    .option('--acls <path>', "read this file instead of the master's ACLs")
    .action(async (name: string | undefined, flags: PermissionFlags) => {
      await (await import('./permissions.js')).showPermissions(name, flags, context);
    });
}

export function addOperatorCommands(program: Command, context: CommandContext): void {
  addQuotaCommands(program, context);
  addWeightCommands(program, context);
  addMaintenanceCommands(program, context);
  addReserveCommands(program, context);
  addVolumeCommands(program, context);
  addPermissionsCommand(program, context);
}
