/** The compared pools, each with as many workers as there are processors. None is asked to batch its calls. */
import { availableParallelism } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { Piscina } from 'piscina';
import { startService } from '../../agent/agent-restart/processes.js';
import { installPython, pythonIn } from '../../agent/command-tasks/peers/packages.js';
import { PythonCluster } from '../../agent/command-tasks/peers/programs.js';
import { keepRayLocal, ray } from '../../agent/command-tasks/peers/ray.js';
import { workMs } from '../../harness/cpu-clock.js';
import { summarize } from '../../harness/statistics.js';
import work from './work.js';

/** All results are milliseconds. */
export interface Pool {
  /** The median of calls that follow one another, with an argument of so many bytes. */
  inTurn(calls: number, bytes: number): Promise<number>;
  /** The time for calls that are made at once, and compute for `busyMs` each. */
  atOnce(calls: number, busyMs: number): Promise<number>;
  /** The first call of another role during a flood. */
  otherRole?(): Promise<number>;
}

export interface Sample {
  readonly callMs: number;
  readonly perSecond: number;
  readonly largeMs: number;
  readonly efficientMs: number;
  readonly otherMs: number | null;
}

interface Peer {
  readonly title: string;
  readonly install?: (directory: string) => string;
  start(directory: string, workDirectory: string): Promise<Pool>;
}

export const CPUS = availableParallelism();
const DASK = '2027.1.0';
const CALIBRATION = 200_000_000;

async function timeOf(act: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await act();
  return performance.now() - startMs;
}

function poolOf(run: (given: number | Uint8Array) => Promise<unknown>): Pool {
  const beforeMs = workMs();
  work(CALIBRATION);
  const stepsPerMs = CALIBRATION / (workMs() - beforeMs);
  return {
    async inTurn(calls, bytes) {
      const [given, times] = [bytes === 0 ? 0 : Buffer.alloc(bytes, 1), [] as number[]];
      while (times.length < calls) times.push(await timeOf(() => run(given)));
      return summarize(times).median;
    },
    atOnce: (calls, busyMs) =>
      timeOf(() => Promise.all(Array.from({ length: calls }, () => run(Math.round(busyMs * stepsPerMs))))),
  };
}

/** The same in Python. `setup` defines `submit` and `gather`. */
const programOf = (setup: string): string => `
import statistics, sys, time
def work(given):
    if isinstance(given, bytes):
        return len(given)
    for _ in range(given):
        pass
def time_of(calls, given):
    start = time.perf_counter()
    gather([submit(given) for _ in range(calls)])
    return (time.perf_counter() - start) * 1000
start = time.process_time()
work(10_000_000)
steps_per_ms = 10_000 / (time.process_time() - start)
${setup}
print('=', flush=True)
for line in sys.stdin:
    kind, calls, size = line.split()
    if kind == 'inTurn':
        given = b'1' * int(size) or 0
        print('=' + str(statistics.median(time_of(1, given) for _ in range(int(calls)))), flush=True)
    else:
        print('=' + str(time_of(int(calls), round(float(size) * steps_per_ms))), flush=True)
`;

const RAY_SETUP = `import ray
ray.init(address='local', num_cpus=${CPUS}, num_gpus=0, object_store_memory=500_000_000, include_dashboard=False,
         log_to_driver=False, _node_ip_address='127.0.0.1', _temp_dir=sys.argv[1])
submit, gather = ray.remote(work).remote, ray.get`;

const DASK_SETUP = `from distributed import Client
client = Client(n_workers=${CPUS}, threads_per_worker=1, host='127.0.0.1', dashboard_address=None)
submit, gather = lambda given: client.submit(work, given, pure=False), client.gather`;

async function startPython(setup: string, directory: string, workDirectory: string): Promise<Pool> {
  const python = await PythonCluster.start(pythonIn(directory), ['-c', programOf(setup), workDirectory]);
  return {
    inTurn: (calls, bytes) => python.run(`inTurn ${calls} ${bytes}`),
    atOnce: (calls, busyMs) => python.run(`atOnce ${calls} ${busyMs}`),
  };
}

async function startMete(_directory: string, workDirectory: string): Promise<Pool> {
  const quiet = ['--ip', '127.0.0.1', '--port', '0', '--log-level', 'error'];
  const { address } = await startService('master', ...quiet, '--registry', 'memory');
  const resources = ['--resources', `cpus:${CPUS};mem:${1024 * CPUS}`, '--registration-backoff-factor', '20ms'];
  await startService('agent', ...quiet, '--master', address, '--work-dir', workDirectory, ...resources);
  const { connect } = await import('../../../src/library/calls/connect.js');
  const [cluster, other] = [await connect(address), await connect(address)];
  const pool = poolOf((given) => cluster.run(work, given));
  // Bundles the function; each role below still needs a framework and an executor.
  await other.run(work, 0);
  const otherRole = async (): Promise<number> => {
    const times: number[] = [];
    const flood = async (): Promise<void> => {
      while (times.length < 5) await pool.atOnce(1000, 0.05);
    };
    const floods = [flood(), flood()];
    while (times.length < 5) {
      await sleep(330);
      times.push(await timeOf(() => other.run(work, 0, { role: `other-${times.length}` })));
    }
    await Promise.all(floods);
    return summarize(times).median;
  };
  return { ...pool, otherRole };
}

export const PEERS: Readonly<Record<string, Peer>> = {
  mete: { title: 'mete', start: startMete },
  piscina: {
    title: 'Piscina (threads of one process)',
    start() {
      const filename = import.meta.url.replace(/pools(\.[jt]s)$/, 'work$1');
      const threads = new Piscina({ filename, minThreads: CPUS, maxThreads: CPUS });
      return Promise.resolve(poolOf((given) => threads.run(given)));
    },
  },
  ray: {
    title: 'Ray',
    install: ray.install!,
    start(directory, workDirectory) {
      keepRayLocal();
      return startPython(RAY_SETUP, directory, workDirectory);
    },
  },
  dask: {
    title: 'Dask',
    install(directory) {
      installPython(directory, `dask[distributed]==${DASK}`);
      return DASK;
    },
    start: (directory, workDirectory) => startPython(DASK_SETUP, directory, workDirectory),
  },
};
