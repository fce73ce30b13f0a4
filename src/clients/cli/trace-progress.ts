/** Reads trace files for a command, and shows the progress. */
import { openTrace } from '../../sim/workloads/trace-workload.js';
import { createSyncLiveDisplay } from './live-display.js';

export const openTraceWithProgress: typeof openTrace = (options) => {
  const live = createSyncLiveDisplay();
  const onProgress = (share: number, tasks: number): void => {
    live.show([`reading: ${Math.floor(share * 100)} % of the files, ${tasks} tasks`]);
  };
  return openTrace({ ...options, onProgress }).finally(() => live.close());
};
