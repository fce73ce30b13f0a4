/**
 * Tools that read a master, one kind of request after the other. Meanwhile a short task is submitted at each sample, and
 * shows how long the reads delay other work.
 */
import { MASTER_CPU_SECS } from './master-metrics.js';
import type { ReadFigures } from './read-figures.js';
import type { Setup } from './scenarios.js';
import type { Watch, WatchOptions } from './watch.js';

export interface ReadRequest {
  readonly path: string;
  /** A call of the operator API, and the format of its response. */
  readonly call?: { readonly type: string; readonly accept: string };
}

export interface ReaderOptions extends Pick<WatchOptions, 'workers' | 'isStopped'> {
  readonly setup: Setup;
  /** Reads a whole response, and resolves to its size. */
  readonly download: (request: ReadRequest) => Promise<number>;
}

const PATHS = ['/metrics/snapshot', '/overview', '/roles', '/tasks', '/slaves', '/state-summary', '/state'];

/** If the tasks of a read do not run within this time after it, their wait so far counts. */
const MAX_WAIT_MS = 10_000;

/** The requests that are sent at the same time, by name. */
function readsOf(readers: number): Map<string, readonly ReadRequest[]> {
  const reads = new Map<string, ReadRequest[]>([['none', []]]);
  for (const path of PATHS) reads.set(path, [{ path }]);
  if (readers > 1) reads.set(`${readers} × /state`, new Array<ReadRequest>(readers).fill({ path: '/state' }));

  const getState = (accept: string): ReadRequest[] => [{ path: '/api/v1', call: { type: 'GET_STATE', accept } }];
  reads.set('GET_STATE, JSON', getState('application/json'));
  reads.set('GET_STATE, protobuf', getState('application/x-protobuf'));
  return reads;
}

/** Yields the figures of each read. Throws if a request fails. */
export async function* measureReads(watch: Watch, options: ReaderOptions): AsyncGenerator<ReadFigures> {
  for (const [name, requests] of readsOf(options.setup.parameters.readers ?? 0)) {
    const longestWaitMs = watch.longest('startupLatencyMs');
    const cost = await repeatRead(watch, options, requests);

    const { submitted } = watch.last.counts;
    const endMs = watch.elapsedMs() + MAX_WAIT_MS;
    await watch.until('steady', ({ running }) => running >= submitted || watch.elapsedMs() >= endMs);
    if (options.isStopped()) return;

    await watch.sample('steady', 'unfinished');
    yield { name, ...cost, longestWaitMs: longestWaitMs() };
  }
}

/** Repeats requests for a step, and at least once. Resolves to their mean cost. */
async function repeatRead(
  watch: Watch,
  { setup, workers, download, isStopped }: ReaderOptions,
  requests: readonly ReadRequest[],
): Promise<Pick<ReadFigures, 'bytes' | 'ms' | 'cpuMs'>> {
  const cpuMs = (): number => 1000 * (watch.last.master[MASTER_CPU_SECS] ?? 0);
  const startCpuMs = cpuMs();
  const startMs = watch.elapsedMs();
  const isOver = (): boolean => watch.elapsedMs() >= startMs + setup.parameters.stepMs;

  const done = { times: 0, bytes: 0, ms: 0 };
  const read = async (): Promise<void> => {
    do {
      done.bytes = Math.max(...(await Promise.all(requests.map(download))));
      done.ms = watch.elapsedMs() - startMs;
      done.times++;
    } while (!isOver() && !isStopped());
  };

  let isReading = requests.length > 0;
  const failures: unknown[] = [];
  if (isReading)
    read().then(
      () => (isReading = false),
      (error: unknown) => failures.push(error),
    );

  await watch.until('steady', () => {
    if (failures.length > 0) throw failures[0];

    workers[0]!.submitOne();
    return !isReading && isOver();
  });

  const { times, bytes, ms } = done;
  return times === 0 ? {} : { bytes, ms: ms / times, cpuMs: (cpuMs() - startCpuMs) / times };
}
