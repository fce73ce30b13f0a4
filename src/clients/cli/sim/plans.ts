/** `mete sim … --policy plan`: how long jobs wait if their users state how long they take. */
import { PLAN_ORDERS, type PlanOrder } from '../../../allocator/scheduler/model.js';
import { printDuration } from '../../../base/duration.js';
import { invalid } from '../../../base/errors.js';
import { flagOf } from '../../../platform/settings/setting.js';
import { valueText } from '../../../charts/units.js';
import { boundText, medianOf } from '../../../sim/report/shift.js';
import {
  combined,
  overstated,
  sampled,
  simulatePlan,
  simulateWithMaster,
} from '../../../sim/workloads/plan-simulation.js';
import type { Workload } from '../../../sim/workloads/model/workload.js';
import { type CommandContext, ExitCode } from '../context.js';
import { engineOfFlags } from '../engine-flags.js';
import { createSyncLiveDisplay } from '../live-display.js';
import { checkResultFiles, writeResult } from '../result-files.js';
import { printAnswer, resultTable } from '../result-text.js';
import { startRuns } from '../time-left.js';
import type { SimulationFlags } from './flags.js';
import { preemptionOfFlags } from './preemption-flags.js';
import {
  type BySeed,
  cannotTell,
  moreRunsAdvice,
  pairedShift,
  type SeededWorkload,
  seedsFrom,
  seedsSentence,
} from './seeds.js';
import { TaskRows } from './task-rows.js';

/** The flags that only --policy plan uses. */
export interface PlanFlags {
  readonly order?: string;
  readonly samples?: string;
  readonly sampleSize?: number;
  readonly overstate?: number;
  readonly withMaster?: boolean;
}

const SAMPLE_SIZE = 1024;
const USE_DURATIONS = 'use the policy durations, with which the master plans';

const OWN = ['order', 'samples', 'sampleSize', 'overstate', 'withMaster'] as const;

/** Flags that have no effect on a plan. */
const UNUSED = [
  'compare',
  'html',
  'quota',
  'until',
  'forecasts',
  'usageHalfLife',
  'offerFlow',
  'roleSorter',
  'frameworkSorter',
] as const;

/** Whether the flags choose a plan. Throws MeteError if they cannot be combined. */
export function isPlanned(flags: SimulationFlags & PlanFlags): boolean {
  const policies = (flags.policy ?? '').split(',').map((name) => name.trim());
  if (!policies.includes('plan')) {
    const given = OWN.find((name) => flags[name] !== undefined);
    if (given === undefined) return false;
    throw invalid(flagOf(given), flags[given], 'it has no effect without --policy plan', 'add --policy plan');
  }
  if (policies.length > 1) {
    throw invalid('--policy', flags.policy, 'plan cannot be combined with other policies', USE_DURATIONS);
  }
  const hint = `leave it out, or ${USE_DURATIONS}`;
  const reason = 'it cannot be combined with --policy plan';
  if (preemptionOfFlags(flags) !== undefined) throw invalid('--preemption', true, reason, hint);
  const unused = UNUSED.find((name) => flags[name] !== undefined);
  if (unused === undefined) return true;
  const value = flags[unused];
  // The numbers among these flags are durations.
  const shown = typeof value === 'number' ? printDuration(value) : value;
  throw invalid(flagOf(unused), shown, reason, hint);
}

function ordersOf(text: string | undefined): PlanOrder[] {
  return (text?.split(',') ?? PLAN_ORDERS).map((name) => {
    const found = PLAN_ORDERS.find((order) => order === name.trim());
    if (found !== undefined) return found;
    throw invalid('--order', name, 'unknown order', `use ${PLAN_ORDERS.join(', ')}`);
  });
}

/** The numbers of jobs before each sample; null: the whole workload is simulated. */
function samplesOf({ samples, sampleSize }: PlanFlags): number[] | null {
  if (samples === undefined) {
    if (sampleSize === undefined) return null;
    throw invalid('--sample-size', sampleSize, 'there are no samples', 'add --samples 0,5000');
  }
  return samples.split(',').map((text) => {
    if (/^\s*\d{1,9}\s*$/.test(text)) return Number(text);
    throw invalid('--samples', text, 'it is not a number of jobs', 'give the jobs before each sample, as 0,5000');
  });
}

type PlanResult = ReturnType<typeof combined>;

/** `isExact`: the seed does not matter, so one run has no noise. */
function plansAnswer(compared: readonly BySeed<PlanResult>[], isExact: boolean): string {
  const orders = compared.map((results) => {
    const waitsMs = (isExact ? [...results, ...results] : results).map(({ meanWaitMs }) => meanWaitMs);
    const meanMs = medianOf(waitsMs);
    const longest = valueText(medianOf(results.map(({ longestWaitMs }) => longestWaitMs)), 'ms');
    return { order: results[0]!.order, waitsMs, meanMs, mean: valueText(meanMs, 'ms'), longest };
  });
  orders.sort((a, b) => a.meanMs - b.meanMs);
  const best = orders[0]!;
  const others = orders.slice(1);
  const waits = `a job waits ${best.mean} on average, and at most ${best.longest}`;
  const worst = others.at(-1);
  if (worst === undefined) return `In the order ${best.order}, ${waits}.`;

  const shifts = others.map(({ waitsMs }) => pairedShift(best.waitsMs, waitsMs, 'less', others.length));
  const bounds = shifts.flatMap((shift) => (shift.kind === 'equal' ? shift.bound : []));
  if (bounds.length === shifts.length)
    return `The mean wait is equal ${boundText(Math.max(...bounds))} in each order. With ${best.order}, ${waits}.`;

  const ofWorst = `With ${worst.order}, these are ${worst.mean} and ${worst.longest}.`;
  const seeds = compared[0]!.length;
  if (shifts.at(-1)!.kind !== 'worse')
    return `${cannotTell(seeds)} the orders apart; ${moreRunsAdvice(seeds)}. With ${best.order}, ${waits}. ${ofWorst}`;

  const alike = others.filter((_, at) => shifts[at]!.kind !== 'worse').map(({ order }) => order);
  const close = alike.length === 0 ? '' : ` (${alike.join(', ')} may be as good)`;
  return `The order ${best.order}${close} has the shortest mean wait: ${waits}. ${ofWorst}`;
}

/** Simulates the workload in each order, and prints a table. */
export function simulatePlans(
  seeded: SeededWorkload,
  flags: SimulationFlags & PlanFlags,
  context: CommandContext,
): number {
  const { overstate = 1, sampleSize = SAMPLE_SIZE } = flags;
  const workload = seeded(flags.seed);
  if (workload.limits !== undefined && flags.withMaster !== true) {
    throw invalid('--policy', 'plan', `it ignores the quota limits of ${workload.name}`, 'add --with-master');
  }
  checkResultFiles(flags);
  const engine = flags.withMaster === true ? engineOfFlags({ ...flags }, context).factory : null;
  const orders = ordersOf(flags.order);
  const samples = samplesOf(flags);
  const partsOf = (seed: number): Workload[] => {
    const whole = overstated(seeded(seed), overstate, seed);
    return samples?.map((from) => sampled(whole, from, sampleSize)) ?? [whole];
  };
  const empty = partsOf(flags.seed).findIndex((part) => part.batches()[Symbol.iterator]().next().done === true);
  if (empty >= 0) throw invalid('--samples', samples?.[empty], 'the trace has no job there', 'give smaller numbers');

  // The scheduler alone draws no random numbers.
  const isExact = engine === null && overstate === 1 && seeded(flags.seed + 1) === workload;
  const seeds = seedsFrom(flags.seed, isExact || orders.length === 1 ? 1 : flags.runs);
  const tasks = new TaskRows(workload, flags.csv);
  const live = createSyncLiveDisplay();
  const progressOf = startRuns(orders.length * seeds.length * (samples?.length ?? 1));
  let started = 0;
  const simulate = (order: PlanOrder, seed: number): PlanResult =>
    combined(
      partsOf(seed).map((part, at) => {
        const index = started++;
        const onProgress = (elapsedMs: number): void => {
          live.show([`${progressOf(index, 0)}; ${order}: ${valueText(elapsedMs, 'ms')} of virtual time`]);
        };
        const onTasks =
          seed === flags.seed ? tasks.of(samples === null ? order : `${order}/${samples[at]}`) : undefined;
        return engine === null
          ? simulatePlan(part, order, onProgress, onTasks)
          : simulateWithMaster(part, order, { engine, seed, onProgress, onTasks });
      }),
    );
  const compared = orders.map((order) => seeds.map((seed) => simulate(order, seed)));
  const results = compared.map(([first]) => first!);
  live.clear();
  live.close();

  printAnswer(plansAnswer(compared, isExact) + seedsSentence(seeds), context);
  const rows = results.map(({ order, count, meanSlowdown, meanWaitMs, longestWaitMs, utilisation }) => {
    const waits = [valueText(meanWaitMs, 'ms'), valueText(longestWaitMs, 'ms')];
    return [order, String(count), meanSlowdown.toFixed(1), ...waits, `${(100 * utilisation).toFixed(1)} %`];
  });
  const head = ['order', 'jobs', 'mean slowdown', 'mean wait', 'longest wait', 'cpu utilisation'];
  context.out(`${context.terminal.isTerminal ? '' : '\n'}${resultTable(head, rows, context.terminal)}`);
  const { neverStarted } = results[0]!;
  if (neverStarted > 0) context.out(`\nJobs that need more than the cluster has, and never start: ${neverStarted}`);
  if (flags.json !== undefined)
    writeResult('--json', flags.json, [`${JSON.stringify({ results }, null, 2)}\n`], context);
  tasks.write(context);
  return ExitCode.OK;
}
