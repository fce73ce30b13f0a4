/** `mete load`: load tests of a real master. */
import type { Command } from 'commander';
import { defined } from '../../../base/defined.js';
import { LOAD_SETTINGS, TRACE_LOAD_SETTINGS } from '../../../daemon/settings/load-settings.js';
import { untilStopped } from '../../../daemon/lifecycle.js';
import { readThreshold, THRESHOLD_HELP } from '../regression-gate.js';
import { configOf, withSettings } from '../settings-flags.js';
import { type TraceFileFlags, withTraceFiles } from '../trace-flags.js';
import { ExitCode, type CommandContext } from '../context.js';

type Flags = Readonly<Record<string, unknown>> & { readonly list?: boolean };

function masterSourceOf(flags: Flags): string {
  return flags['master'] === undefined ? 'METE_MASTER' : '--master';
}

export function addLoadCommands(program: Command, context: CommandContext, done: (code: number) => void): void {
  const load = program
    .command('load')
    .summary('load-test a master')
    .description('load-test a real master with simulated agents and frameworks');
  withSettings(load.command('run', { isDefault: true }), LOAD_SETTINGS)
    .description('load-test a real master with simulated agents and frameworks')
    .argument('[scenario]', 'scenario to run; flags override its parameters', 'steady')
    .option('--list', 'list the scenarios with their parameters, and the kinds of frameworks')
    .action(async (scenario: string, { list, ...flags }: Flags) => {
      if (list === true) {
        const { listText } = await import('./output.js');
        context.out(listText(context.terminal));
        return;
      }
      const { load: run } = await import('./load.js');
      done(await run(scenario, configOf(LOAD_SETTINGS, flags, context), context, masterSourceOf(flags)));
    });
  withSettings(load.command('max'), LOAD_SETTINGS)
    .summary('find the highest rate that holds')
    .description(
      'find the highest rate that holds with a p99 task latency under 100 ms. Short runs search for it, ' +
        'beginning at --rate. A long run confirms it; that takes a minute after the warm-up, or --duration',
    )
    .argument('[scenario]', 'scenario to run; flags override its parameters', 'steady')
    .action(async (scenario: string, flags: Flags) => {
      const { findHighestRate } = await import('./load.js');
      done(await findHighestRate(scenario, configOf(LOAD_SETTINGS, flags, context), context, masterSourceOf(flags)));
    });
  withTraceFiles(withSettings(load.command('trace'), TRACE_LOAD_SETTINGS))
    .description('submit the tasks of a trace file to a real master, in real time')
    .action(async (files: string[], given: Flags & TraceFileFlags) => {
      const { format, decimal, dates, frameworks, limit, speedUp, ...flags } = given;
      const { runTest } = await import('./load.js');
      const { traceSetup } = await import('./setup.js');
      const config = configOf(TRACE_LOAD_SETTINGS, flags, context);
      const setup = traceSetup({ files, frameworks, speedUp, ...defined({ format, decimal, dates, limit }) }, config);
      done(await runTest({ setup, objective: null, config, masterSource: masterSourceOf(flags) }, context));
    });
  load
    .command('compare')
    .description('compare results; values are also printed as ratios to the first')
    .argument('<results...>', 'files written with --json, or directories with several runs of one version')
    .option('--html <path>', 'write a report with charts to this file')
    .option('--threshold <percent>', THRESHOLD_HELP, readThreshold)
    .action(async (paths: string[], flags: { readonly html?: string; readonly threshold?: number }) => {
      const { compareLoads } = await import('./load.js');
      done(compareLoads(paths, flags, context));
    });
  // Set last, because commands inherit it. `mete load --help` then prints the help of `run`.
  load.helpOption(false);
  program.command('load-part', { hidden: true }).action(async () => {
    const { serveParent } = await import('../../../sim/load/worker-channel.js');
    const { openWorkload } = await import('./setup.js');
    const close = serveParent(async (setup) => (await openWorkload(setup)).workload);
    const stopped = untilStopped();
    process.send?.({ ready: 'part' });
    await stopped;
    close();
    // An open IPC channel would keep the process alive.
    if (process.connected) process.disconnect?.();
    done(ExitCode.OK);
  });
}
