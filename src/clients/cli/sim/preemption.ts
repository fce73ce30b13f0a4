/** Preemption in the output of simulations. */
import { workText } from '../../../master/core/preemption/text.js';
import type { LostWork } from '../../../sim/workloads/lost-work.js';
import type { Preempted } from '../../../sim/workloads/preemption-preview.js';
import type { SimulationResult } from '../../../sim/workloads/simulate-workload.js';
import { resultTable } from '../result-text.js';
import { printableCell, type TerminalSize } from '../table.js';
import { spanText } from './metrics.js';

/** The highest ones and the lowest. */
const PRIORITIES_SHOWN = 5;
const TASKS_SHOWN = 20;

function lostText({ tasks, cpuSeconds, gpuSeconds }: LostWork): string {
  if (tasks === 0) return 'none';
  return gpuSeconds > 0 ? workText('gpu', gpuSeconds) : workText('cpu', cpuSeconds);
}

/** A run with preemption beside the same run without. */
export function comparePreemption(
  runs: readonly [on: SimulationResult, off: SimulationResult],
  terminal: TerminalSize,
): string {
  const row = (name: string, cell: (lost: LostWork, run: SimulationResult) => string): string[] => {
    return [name, ...runs.map((run) => cell(run.lostWork!, run))];
  };
  const all = runs[0].lostWork!.waitingMs.map(({ priority }) => priority);
  const shown = all.filter((_, at) => at < PRIORITIES_SHOWN - 1 || at === all.length - 1);
  const waits = shown.map((priority) => {
    return row(`wait p50, p99${all.length > 1 ? ` of priority ${priority}` : ''}`, ({ waitingMs }) => {
      const own = waitingMs.find((one) => one.priority === priority);
      return own === undefined ? '–' : `${spanText(own.p50)}, ${spanText(own.p99)}`;
    });
  });
  return resultTable(
    [runs[0].label, '--preemption', '--no-preemption'],
    [
      row('tasks preempted', ({ tasks }) => String(tasks)),
      row('work lost', lostText),
      ...waits,
      row('fairness', (_, { fairness }) => fairness?.toFixed(3) ?? '–'),
      row('makespan', (_, { makespanMs }) => spanText(makespanMs)),
    ],
    terminal,
  );
}

/** The tasks that a running cluster would lose. */
export function describePreempted(preempted: readonly Preempted[]): string {
  if (preempted.length === 0) return 'No task would be preempted.';
  const lines = preempted.slice(0, TASKS_SHOWN).flatMap(({ afterMs, framework, task, message }) => {
    const name = printableCell(`${task} of ${framework}`);
    return [`In ${spanText(afterMs)}, task ${name} would be`, `  ${printableCell(message)}`];
  });
  const more = preempted.length - TASKS_SHOWN;
  return [...lines, ...(more > 0 ? [`… and ${more} more tasks (--json prints all)`] : [])].join('\n');
}
