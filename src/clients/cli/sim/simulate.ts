/** `mete sim faults` and `mete sim scenario`. */
import { writeFileSync } from 'node:fs';
import { counted } from '../../../base/counted.js';
import type { Fields } from '../../../base/fields.js';
import { readTextFile } from '../../../platform/settings/text-file.js';
import type { Play } from '../../../sim/faults/play.js';
import { engineOfFlags } from '../engine-flags.js';
import { createSyncLiveDisplay } from '../live-display.js';
import { type CommandContext, ExitCode } from '../context.js';
import { paragraph, printAnswer } from '../result-text.js';
import { timeLeftText } from '../time-left.js';

export type SeedFlags = Fields & { readonly seed: number; readonly runs?: number; readonly for?: number };

const DEFAULT_RUNS = 100;

async function playMakerOf(flags: SeedFlags): Promise<(seed: number) => Play> {
  if (flags['preemption'] === true) {
    return (await import('../../../sim/faults/preemption-play.js')).createPreemptionPlay;
  }
  return (await import('../../../sim/faults/play.js')).createPlay;
}

export async function simulateSeeds(flags: SeedFlags, context: CommandContext): Promise<number> {
  const { describeBreach, runSeeds } = await import('../../../sim/faults/seeds.js');
  const { factory, name } = engineOfFlags(flags, context);
  const startMs = performance.now();
  const forMs = flags.for ?? Infinity;
  const runs = flags.runs ?? (flags.for === undefined ? DEFAULT_RUNS : Infinity);
  let preempted = 0;
  let done = 0;
  const live = createSyncLiveDisplay();
  const result = runSeeds({
    playOf: await playMakerOf(flags),
    progress: (_, run) => {
      preempted += run.preempted;
      const elapsedMs = performance.now() - startMs;
      const left = timeLeftText(elapsedMs, Math.max(++done / runs, elapsedMs / forMs));
      live.show([`runs done: ${done}${runs === Infinity ? '' : ` of ${runs}`}${left}`]);
    },
    firstSeed: flags.seed,
    runs,
    engine: factory,
    goesOn: () => performance.now() - startMs < forMs,
  });
  live.clear();
  live.close();

  const seconds = ((performance.now() - startMs) / 1000).toFixed(1);
  const ends = Object.entries(result.ends).map(([state, count]) => `${count} ${state}`);
  const found = result.breach === null ? 'No invariant was violated' : 'An invariant was violated';
  printAnswer(`${found} in ${counted(result.runs, 'run')} with random faults.`, context);
  context.out(`${result.runs} runs from seed ${flags.seed} with the ${name} engine in ${seconds} s:`);
  context.out(`${result.events} events in ${(result.virtualMs / 3_600_000).toFixed(1)} hours of virtual time`);
  context.out(paragraph(`${result.tasks} tasks: ${ends.join(', ')}`, context.terminal, '  '));
  if (flags['preemption'] === true) context.out(`${preempted} tasks were preempted`);
  if (result.breach === null) {
    context.out('no invariant was violated');
    return ExitCode.OK;
  }
  context.err(describeBreach(result.breach));
  return ExitCode.FAILED;
}

export async function traceSeed(flags: SeedFlags, context: CommandContext): Promise<number> {
  const { traceRun } = await import('../../../sim/faults/seeds.js');
  const breach = traceRun(flags.seed, engineOfFlags(flags, context).factory, context.out, await playMakerOf(flags));
  if (breach === null) return ExitCode.OK;
  context.err(`seed ${flags.seed}: ${breach}`);
  return ExitCode.FAILED;
}

export async function simulateScript(path: string, flags: Fields, context: CommandContext): Promise<number> {
  const { runScript } = await import('../../../sim/scenarios/script.js');
  const script = readTextFile(path, 'script', 'give the path of a scenario, such as those in test/scenarios');
  const { text } = runScript(script, { engine: engineOfFlags(flags, context).factory });
  if (flags['rewrite'] === true) writeFileSync(path, text);
  else context.write(text);
  return /^(BREACH|[\d.]+ DEFECT|cannot) /m.test(text) ? ExitCode.FAILED : ExitCode.OK;
}
