/** What a scheduler did with the jobs of a trace: the runs of their tasks, also as CSV. */

/** Times count from the start of the trace. */
export interface Run {
  /** The position of its job in the trace. */
  readonly job: number;
  readonly startMs: number;
  readonly endMs: number;
  readonly isPreempted: boolean;
}

/** Columns of the file `jobs.parquet` that Armada's simulator writes. Times are in seconds. */
const HEADER = 'job_set,scheduled_time,finished_time,state';

export function printRuns(runs: readonly Run[]): string {
  const lines = runs.map(({ job, startMs, endMs, isPreempted }) => {
    return [job, startMs / 1000, endMs / 1000, isPreempted ? 'PREEMPTED' : 'SUCCEEDED'].join();
  });
  return `${[HEADER, ...lines].join('\n')}\n`;
}

export function parseRuns(csv: string): Run[] {
  const [header, ...lines] = csv.trim().split(/\r?\n/);
  if (header !== HEADER) throw new Error(`runs must start with the line ${HEADER}`);
  return lines.map((line): Run => {
    const [job, start, end, state] = line.split(',');
    const [startMs = 0, endMs = 0] = [start, end].map((seconds) => Math.round(1000 * Number(seconds)));
    return { job: Number(job), startMs, endMs, isPreempted: state === 'PREEMPTED' };
  });
}
