/** `mete sim … --policy plan`: how long jobs wait if their users state how long they take. */
import { PLAN_ORDERS, type PlanOrder } from '../../../allocator/scheduler/model.js';
import { printDuration } from '../../../base/duration.js';
import { invalid } from '../../../base/errors.js';
import { flagOf } from '../../../platform/settings/setting.js';
import { valueText } from '../../../charts/units.js';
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
import { isClear } from './answer.js';
import type { SimulationFlags } from './flags.js';
import { preemptionOfFlags } from './preemption-flags.js';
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

function plansAnswer(results: readonly ReturnType<typeof combined>[]): string {
  const byWait = results.toSorted((a, b) => a.meanWaitMs - b.meanWaitMs);
  const best = byWait[0]!;
  const worst = byWait.at(-1)!;
  const [mean, longest] = [best.meanWaitMs, best.longestWaitMs].map((ms) => valueText(ms, 'ms'));

  const waits = `a job waits ${mean} on average, and at most ${longest}`;
  if (best === worst) return `In the order ${best.order}, ${waits}.`;
  if (!isClear(best.meanWaitMs, worst.meanWaitMs))
    return `The order hardly changes the mean wait. With ${best.order}, ${waits}.`;

  const others = [worst.meanWaitMs, worst.longestWaitMs].map((ms) => valueText(ms, 'ms')).join(' and ');
  return `The order ${best.order} has the shortest mean wait: ${waits}. With ${worst.order}, these are ${others}.`;
}

/** Simulates the workload in each order, and prints a table. */
export function simulatePlans(workload: Workload, flags: SimulationFlags & PlanFlags, context: CommandContext): number {
  const { seed, overstate = 1, sampleSize = SAMPLE_SIZE } = flags;
  if (workload.limits !== undefined && flags.withMaster !== true) {
    throw invalid('--policy', 'plan', `it ignores the quota limits of ${workload.name}`, 'add --with-master');
  }
  checkResultFiles(flags);
  const master = flags.withMaster === true ? { engine: engineOfFlags({ ...flags }, context).factory, seed } : null;
  const orders = ordersOf(flags.order);
  const samples = samplesOf(flags);
  const whole = overstated(workload, overstate, seed);
  const parts = samples?.map((from) => sampled(whole, from, sampleSize)) ?? [whole];
  const empty = parts.findIndex((part) => part.batches()[Symbol.iterator]().next().done === true);
  if (empty >= 0) throw invalid('--samples', samples?.[empty], 'the trace has no job there', 'give smaller numbers');
  const tasks = new TaskRows(workload, flags.csv);
  const live = createSyncLiveDisplay();
  const progressOf = startRuns(orders.length * parts.length);
  const results = orders.map((order, at) => {
    return combined(
      parts.map((part, i) => {
        const onProgress = (elapsedMs: number): void => {
          live.show([
            `${progressOf(at * parts.length + i, 0)}; ${order}: ${valueText(elapsedMs, 'ms')} of virtual time`,
          ]);
        };
        const onTasks = tasks.of(samples === null ? order : `${order}/${samples[i]}`);
        return master === null
          ? simulatePlan(part, order, onProgress, onTasks)
          : simulateWithMaster(part, order, { ...master, onProgress, onTasks });
      }),
    );
  });
  live.clear();
  live.close();

  printAnswer(plansAnswer(results), context);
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
