/** `mete sim what-if`: simulates changes of a running cluster. */
import { type Command, Option } from 'commander';
import { ENGINE_SETTINGS } from '../../../daemon/settings/common-settings.js';
import { duration, integer } from '../../../platform/settings/value-types.js';
import { withAccessFlags } from '../client-flags.js';
import { collect, flagReader, withSettings } from '../settings-flags.js';
import type { CommandContext } from '../context.js';
import { withPreemptionFlags } from './preemption-flags.js';
import type { WhatIfFlags } from './what-if.js';

const SEED = integer({ min: 0, max: 0xffffffff });
const TIME = duration({ min: 1 });
const TEN_MINUTES = 600_000;

export function addWhatIfCommand(sim: Command, context: CommandContext, done: (code: number) => void): void {
  const after = new Option('--after <duration>', 'virtual time to simulate').default(TEN_MINUTES, '10mins');
  after.argParser(flagReader(TIME, '--after'));
  const whatIfCommand = withSettings(sim.command('what-if'), ENGINE_SETTINGS)
    .description('simulate changes of a running cluster and show their effect on allocations and offers; read-only')
    .option(
      '--from <host:port|zk://…|etcd://…>',
      'address of the master to read (default: $METE_MASTER, the context, or 127.0.0.1:5050)',
    )
    .option('--add-agents <groups>', "add agents, as '2*cpus:8;mem:16384'; repeatable", collect)
    .option(
      '--add-framework <role=tasks>',
      "add a framework with tasks, as 'ads=9*cpus:2;mem:1024'; repeatable",
      collect,
    )
    .option('--weight <role=n>', 'change the weight of a role; repeatable', collect)
    .option('--quota <role=resources>', "change the quota guarantee of a role, as 'ads=cpus:100'; repeatable", collect)
    .option(
      '--role-sorter <sorter>',
      'change the sorter for roles; if the master has a module, give a copy first: COPY[,OTHER]',
    )
    .option('--framework-sorter <sorter>', 'the same for frameworks')
    .option('--policy <name>', 'change the allocation policy (default: that of the master)')
    .addOption(after)
    .option('--seed <n>', 'random seed', (text) => SEED.read(text, '--seed'), 1)
    .option('--json [file]', 'print the result as JSON, or write it to this file');
  withPreemptionFlags(whatIfCommand, 'show which tasks preemption would kill for the stated demand');
  withAccessFlags(whatIfCommand).action(async (flags: WhatIfFlags) => {
    const { whatIf } = await import('./what-if.js');
    done(await whatIf(flags, context));
  });
}
