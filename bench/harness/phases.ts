/** The cold and the warm times of problems whose repetitions do equal work. */
import { IN_USE_METRICS } from './in-use.js';
import type { RunRecord } from './record.js';
import { samplesByProcess } from './spread.js';
import { summarize } from './statistics.js';

export type Phase = 'cold' | 'warm';

export const COLD_TITLE = 'Cold: the first time in a new process, before V8 has compiled the code';

/** A run with only the first sample of each process, or with the later half. A cluster in use is measured only warm. */
export function inPhase(run: RunRecord, phase: Phase): RunRecord {
  const measured = run.measurements.filter(({ metric }) => phase === 'warm' || !Object.hasOwn(IN_USE_METRICS, metric));
  const measurements = measured.map((one) => {
    const processes = samplesByProcess(one).map((all) =>
      phase === 'cold' ? all.slice(0, 1) : all.slice(all.length >> 1),
    );
    return { ...one, ...summarize(processes.flat()), samples: processes.flat(), processes };
  });
  return { ...run, measurements };
}
