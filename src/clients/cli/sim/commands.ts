/**
 * `mete sim`: simulated clusters in virtual time, with a command for each kind of simulation. Without a command, the
 * kind follows from the arguments (kinds.ts).
 */
import type { Command } from 'commander';
import type { Fields } from '../../../base/fields.js';
import { ENGINE_SETTINGS } from '../../../daemon/settings/common-settings.js';
import { duration, integer } from '../../../platform/settings/value-types.js';
import { withSettings } from '../settings-flags.js';
import type { CommandContext } from '../context.js';
import type { SeedFlags } from './simulate.js';
import { addWhatIfCommand } from './what-if-command.js';
import { addWorkloadCommands } from './workload-commands.js';

const SEED = integer({ min: 0, max: 0xffffffff });
const COUNT = integer({ min: 1, max: 0xffffffff });
const TIME = duration({ min: 1 });

export function addSimulationCommands(program: Command, context: CommandContext, done: (code: number) => void): void {
  const sim = program
    .command('sim')
    .summary('simulate clusters in virtual time')
    .description(
      'simulate clusters in virtual time: random faults, scenarios, workloads, traces. Without a command, the first ' +
        'argument selects a scenario, workload or trace; without arguments, random faults are injected',
    );
  sim
    .command('any', { isDefault: true, hidden: true })
    .helpOption(false)
    .allowUnknownOption()
    .allowExcessArguments()
    .action(async (_flags: Fields, { args }: Command) => {
      if (args[0] === '--help' || args[0] === '-h') return void sim.outputHelp();
      const { kindOfSimulation } = await import('./kinds.js');
      await sim.parseAsync([kindOfSimulation(args), ...args], { from: 'user' });
    });
  withSettings(sim.command('faults'), ENGINE_SETTINGS)
    .description('inject random faults into random clusters and check invariants')
    .option('--seed <n>', 'random seed of the first run', (text) => SEED.read(text, '--seed'), 1)
    .option('--runs <n>', 'number of runs (default: 100)', (text) => COUNT.read(text, '--runs'))
    .option('--for <duration>', 'start runs until this time has passed', (text) => TIME.read(text, '--for'))
    .option('--preemption', 'the masters preempt tasks, for frameworks with priorities and gangs')
    .option('--trace', 'print every message of the first run, or of its minimized form if it violates an invariant')
    .action(async (flags: SeedFlags) => {
      const { simulateSeeds, traceSeed } = await import('./simulate.js');
      done(await (flags['trace'] === true ? traceSeed : simulateSeeds)(flags, context));
    });
  withSettings(sim.command('scenario'), ENGINE_SETTINGS)
    .description('run a scripted scenario, such as those in test/scenarios')
    .argument('<file>', 'scenario file; its output is printed')
    .option('--rewrite', 'update the recorded output in the file')
    .action(async (path: string, flags: Fields) => {
      const { simulateScript } = await import('./simulate.js');
      done(await simulateScript(path, flags, context));
    });
  addWorkloadCommands(sim, context, done);
  addWhatIfCommand(sim, context, done);
  // Set last, because commands inherit it. `mete sim mesos-mix --help` then prints the help of `workload`.
  sim.helpOption(false);
}
