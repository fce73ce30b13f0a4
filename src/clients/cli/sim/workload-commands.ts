/** `mete sim workload`, `load`, `synthetic` and `trace`: simulate workloads in virtual time. */
import type { Command } from 'commander';
import { MIN_HALF_LIFE_MS, MAX_HALF_LIFE_MS } from '../../../allocator/state.js';
import type { Fields } from '../../../base/fields.js';
import { ENGINE_SETTINGS } from '../../../daemon/settings/common-settings.js';
import { SIMULATED_LOAD_SETTINGS, TRAIT_SETTINGS } from '../../../daemon/settings/load-settings.js';
import { OFFER_FLOWS } from '../../../daemon/settings/offer-flow.js';
import { loadSorters, sorterCombinations } from '../../../daemon/settings/sorters.js';
import { duration, integer, number, oneOf, TEXT } from '../../../platform/settings/value-types.js';
import { collect, configOf, withSettings } from '../settings-flags.js';
import type { CommandContext } from '../context.js';
import { contextBeside, divertConsole } from '../result-files.js';
import { addFlag, withTraceFiles } from '../trace-flags.js';
import type { SimulationFlags, ResultFlags } from './flags.js';
import { withoutPreemptionFlags, withPreemptionFlags } from './preemption-flags.js';
import type { SyntheticFlags, TraceFlags } from './run-workload.js';

const COUNT = integer({ min: 1, max: 1e9 });
const RUNS = integer({ min: 1, max: 1000 });
const SEED = integer({ min: 0, max: 0xffffffff });
const ABOVE_ZERO = number({ min: 1e-6 });
const FACTOR = number({ min: 1, max: 1000 });
const TIME = duration({ min: 1 });
const HALF_LIFE = duration({ min: MIN_HALF_LIFE_MS, max: MAX_HALF_LIFE_MS });

/** Simulations are synchronous, so modules are imported before them. */
async function loadSorterFlags(command: Command): Promise<void> {
  divertConsole(command.opts());
  const combinations = sorterCombinations(command.opts());
  command.setOptionValue('sorters', await Promise.all(combinations.map((texts) => loadSorters(texts))));
}

/** Adds the flags for policies and results. */
function withResults(command: Command): Command {
  return withPreemptionFlags(command, 'simulate with and without preemption; frameworks state their demand')
    .option('--policy <names>', 'comma-separated allocation policies; each is simulated')
    .option(
      '--role-sorter <sorters>',
      "comma-separated sorters in place of the policy's: drf, hdrf, usage, random, or modules of your own",
    )
    .option('--framework-sorter <sorters>', 'the same for the frameworks of a role: drf, random, or modules')
    .hook('preAction', loadSorterFlags)
    .option('--compare', 'simulate all policies')
    .option('--runs <n>', 'number of seeds with which a comparison is repeated (default: 4)', (text) =>
      RUNS.read(text, '--runs'),
    )
    .option('--json <file>', 'write the results to this file, as JSON; -: standard output')
    .option('--csv <file>', 'write one row for each task, with its job, role, resources and times')
    .option('--html <file>', 'write a report with charts to this file');
}

function simulationCommand(sim: Command, name: string, about: string): Command {
  const command = withResults(withSettings(sim.command(name), ENGINE_SETTINGS))
    .description(about)
    .option('--agents <n|groups>', "number of agents, or groups as '20*cpus:16;mem:65536'; repeatable", collect)
    .option('--weight <role=n>', 'weight of a role; repeatable', collect)
    .option('--quota <role=resources>', "quota guarantee of a role, as 'ads=cpus:100;mem:4096'; repeatable", collect);
  addFlag(command, 'racks', COUNT, 'number of racks that the agents are spread over (default: 10)');
  addFlag(command, 'until', TIME, 'stop the simulation after this virtual time');
  addFlag(command, 'usage-half-life', HALF_LIFE, 'with --policy usage: half-life of past use (default: 1days)');
  addFlag(command, 'offer-flow', oneOf(OFFER_FLOWS), 'flow of offers, as in mete master (default: mete)');
  addFlag(command, 'forecasts', TIME, 'check forecasts of mete why against the simulation, one at each interval');
  addFlag(command, 'seed', SEED, 'random seed', 1);
  addFlag(command, 'order', TEXT, 'with --policy plan: fair, short-first, fifo; comma-separated (default: all)');
  addFlag(command, 'overstate', FACTOR, 'with --policy plan: users state up to n times the duration of a job');
  return command.option(
    '--with-master',
    'with --policy plan: simulate the whole master, not only the scheduler; slower',
  );
}

export function addWorkloadCommands(sim: Command, context: CommandContext, done: (code: number) => void): void {
  simulationCommand(sim, 'workload', 'simulate a built-in workload; without a name, list them')
    .argument('[name]')
    .action(async (name: string | undefined, flags: SimulationFlags) => {
      const { simulatePreset } = await import('./run-workload.js');
      done(simulatePreset(name, flags, contextBeside(flags, context)));
    });
  withResults(withSettings(sim.command('load'), SIMULATED_LOAD_SETTINGS))
    .description('run a scenario of mete load in virtual time, without failover and dropped connections')
    .argument('[scenario]', 'scenario to run; mete load --list prints them', 'steady')
    .action(async (scenario: string, given: ResultFlags & Fields) => {
      const {
        policy,
        compare,
        runs,
        json,
        csv,
        html,
        sorters,
        roleSorter: _roles,
        frameworkSorter: _frameworks,
        ...flags
      } = given;
      const { simulateLoadScenario } = await import('./run-workload.js');
      const config = configOf(SIMULATED_LOAD_SETTINGS, withoutPreemptionFlags(flags), context);
      done(
        simulateLoadScenario(
          scenario,
          config,
          { ...flags, policy, compare, runs, json, csv, html, sorters },
          contextBeside(given, context),
        ),
      );
    });
  const synthetic = simulationCommand(
    sim,
    'synthetic',
    'simulate generated jobs with the statistics of published real clusters',
  );
  addFlag(synthetic, 'tasks', COUNT, 'total number of tasks', 10_000);
  addFlag(synthetic, 'frameworks', COUNT, 'number of frameworks', 20);
  addFlag(synthetic, 'roles', COUNT, 'number of roles', 5);
  addFlag(synthetic, 'branches', COUNT, 'number of parent roles in the role hierarchy (default: no hierarchy)');
  addFlag(synthetic, 'load', ABOVE_ZERO, 'mean demand for the scarcest resource, as a fraction of the cluster', 0.8);
  addFlag(synthetic, 'task-length', TIME, 'mean duration of tasks (default: 100mins)');
  addFlag(synthetic, 'max-job-tasks', COUNT, 'maximum number of tasks in a job (default: 6000)');
  for (const [name, kind] of Object.entries(TRAIT_SETTINGS)) addFlag<unknown>(synthetic, name, kind, kind.doc);
  synthetic.action(async (flags: SyntheticFlags) => {
    const { simulateSynthetic } = await import('./run-workload.js');
    done(simulateSynthetic(flags, contextBeside(flags, context)));
  });
  const trace = simulationCommand(sim, 'trace', 'simulate the jobs of a trace file');
  addFlag(
    trace,
    'samples',
    TEXT,
    'with --policy plan: parts to simulate, by the number of jobs before them, as 0,5000',
  );
  addFlag(trace, 'sample-size', COUNT, 'number of jobs in each part (default: 1024)');
  withTraceFiles(trace).action(async (files: string[], flags: TraceFlags) => {
    const { simulateTrace } = await import('./run-workload.js');
    done(await simulateTrace(files, flags, contextBeside(flags, context)));
  });
}
