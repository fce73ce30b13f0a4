/**
 * The Standard Workload Format of the Parallel Workloads Archive: a line for each job, with 18 fields separated by
 * blanks; -1 means unknown, and lines that start with `;` are comments. Definition, version 2.2:
 * www.cs.huji.ac.il/labs/parallel/workload/swf.html
 */
import type { TraceContext, TraceReader } from './trace-reader.js';
import { type Column, numberIn, textIn, type TraceLine } from './trace-line.js';

export const SWF_COLUMNS: readonly Column[] = [
  ['job', 'the number of the job'],
  ['submit', 'seconds since the start of the log'],
  ['wait', 'seconds, or -1'],
  ['run_time', 'seconds, or -1'],
  ['processors', 'the number of allocated processors, or -1'],
  ['cpu_time', 'seconds for each processor, or -1'],
  ['used_memory', 'kilobytes for each processor, or -1'],
  ['requested_processors', 'a number, or -1'],
  ['requested_time', 'seconds, or -1'],
  ['requested_memory', 'kilobytes for each processor, or -1'],
  ['status', 'a number from 0 to 5, or -1'],
  ['user', 'a number, or -1'],
  ['group', 'a number, or -1'],
  ['executable', 'a number, or -1'],
  ['queue', 'a number, or -1'],
  ['partition', 'a number, or -1'],
  ['preceding_job', 'the number of a job, or -1'],
  ['think_time', 'seconds, or -1'],
];

/** A line of a job, which identifies the format under any file name. */
export const SWF_ROW = /^\s*(-?[\d.]+\s+){17}-?[\d.]+\s*$/;

const KIB_PER_MIB = 1024;

/** A job that was swapped out has a line for each run, with these codes. A line for the whole job may come first. */
const PARTIAL = new Set(['2', '3', '4']);
const CANCELLED = '5';

/** The value of a field; null if it is unknown. */
function knownIn(line: TraceLine, column: string): number | null {
  return textIn(line, column).startsWith('-') ? null : numberIn(line, column);
}

/** The role: users are below their group. */
function userOf(line: TraceLine): string | null {
  const names = (['group', 'user'] as const).flatMap((column) => {
    const number = knownIn(line, column);
    return number === null ? [] : [`${column}${number}`];
  });
  return names.length === 0 ? null : names.join('/');
}

/** The runs of a job without a line for the whole of it count as one job, with the sum of their times. */
export function swfReader(context: TraceContext): TraceReader {
  const whole = new Set<number>();
  const parts = new Map<number, { readonly first: TraceLine; runTime: number | null }>();
  return {
    get waiting() {
      return parts.size;
    },
    line(line) {
      const job = Number(textIn(line, 'job'));
      const runTime = knownIn(line, 'run_time');
      if (!PARTIAL.has(textIn(line, 'status'))) {
        whole.add(job);
        parts.delete(job);
        addJob(line, runTime, context);
      } else if (!whole.has(job)) {
        const known = parts.get(job) ?? { first: line, runTime: null };
        if (runTime !== null) known.runTime = (known.runTime ?? 0) + runTime;
        parts.set(job, known);
      }
    },
    end() {
      for (const { first, runTime } of parts.values()) addJob(first, runTime, context);
      parts.clear();
    },
  };
}

function addJob(line: TraceLine, runTime: number | null, { addTasks, skip, note, machine }: TraceContext): void {
  const status = textIn(line, 'status');
  if (knownIn(line, 'submit') === null) return skip('without a time of submission');
  if (status === CANCELLED && (runTime ?? 0) === 0) return skip('that never ran');
  const seconds = runTime ?? knownIn(line, 'requested_time');
  if (seconds === null) return skip('without a run time');
  const processors = Math.max(knownIn(line, 'processors') ?? 0, knownIn(line, 'requested_processors') ?? 0);
  if (processors === 0) return skip('without processors');
  if (runTime === null) note('jobs without a run time given their requested time');
  const memory = knownIn(line, 'requested_memory') ?? knownIn(line, 'used_memory') ?? 0;
  const common = {
    submitMs: numberIn(line, 'submit') * 1000,
    lengthMs: seconds * 1000,
    statedMs: (knownIn(line, 'requested_time') || seconds) * 1000,
    isGang: true,
    user: userOf(line),
    job: textIn(line, 'job'),
  };
  for (const { count, cpus } of partsOf(processors, Math.max(1, Math.floor(machine.cpus)))) {
    addTasks({ ...common, count, cpus, mem: (cpus * memory) / KIB_PER_MIB });
  }
}

/** Distributes processors evenly over as few tasks as fit on machines of this size. */
function partsOf(processors: number, size: number): { readonly count: number; readonly cpus: number }[] {
  const tasks = Math.ceil(processors / size);
  const cpus = Math.floor(processors / tasks);
  const larger = processors - cpus * tasks;
  const parts = [
    { count: larger, cpus: cpus + 1 },
    { count: tasks - larger, cpus },
  ];
  return parts.filter(({ count }) => count > 0);
}
