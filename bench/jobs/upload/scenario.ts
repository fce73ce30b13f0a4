/** What a large upload costs a master: its memory, and the latency of a load test at the same time. */
import { execFile } from 'node:child_process';
import { randomFillSync } from 'node:crypto';
import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { orElse } from '../../../src/base/or-else.js';
import { MIB } from '../../../src/base/size.js';
import { readTree } from '../../../src/framework/task/shell/local-tree.js';
import { StoreClient, UPLOAD_TIMEOUT_MS } from '../../../src/clients/cli/jobs/files/store-client.js';
import { clientAt } from '../../../src/clients/cli/master-client.js';
import { readResult } from '../../../src/sim/load/result.js';
import { cpuMsOf, requestJson, type Service, startService, TICK_MS } from '../../agent/agent-restart/processes.js';
import { type Benchmark, mb, ms, problem } from '../../harness/problem.js';
import { compiled } from '../../master/cluster/compiled.js';

type Size = { megabytes: number; rate: number; seconds: number };

const POLL_MS = 100;

/** The highest resident memory of a process so far; 0 without /proc. */
function peakMbOf(pid: number): number {
  const status = orElse(() => readFileSync(`/proc/${pid}/status`, 'utf8'), '');
  return Number(/^VmHWM:\s*(\d+)/m.exec(status)?.[1] ?? 0) / 1024;
}

function writeRandom(path: string, megabytes: number): void {
  const piece = Buffer.allocUnsafe(MIB);
  for (let i = 0; i < megabytes; i++) appendFileSync(path, randomFillSync(piece));
}

async function upload({ address }: Service, path: string): Promise<void> {
  const request = clientAt(address, null, UPLOAD_TIMEOUT_MS);
  const store = new StoreClient({ request, upload: request, report: () => undefined });
  await store.upload([...readTree([{ field: 'file', path, base: '.' }])]);
}

/** Runs a load test, and `meanwhile` from its first task on. Returns the p99 of its task latency. */
async function loadTest(master: Service, size: Size, file: string, meanwhile?: () => Promise<void>): Promise<number> {
  const work = ['--agents', '100', '--rate', `${size.rate}`, '--duration', `${size.seconds}secs`, '--warm-up', '0secs'];
  const args = [compiled('bin/mete.js'), 'load', '--master', master.address, ...work, '--json', file];
  let isOver = false;
  // A master that falls behind fails the test, which still has its result.
  const test = promisify(execFile)(process.execPath, args)
    .catch(() => undefined)
    .finally(() => (isOver = true));

  const hasTasks = async (): Promise<boolean> =>
    (await requestJson<Record<string, number>>(master.address, 'metrics/snapshot'))['master/tasks_running'] !== 0;
  while (!isOver && !(await hasTasks())) await sleep(POLL_MS);

  await meanwhile?.();
  await test;

  const p99Ms = readResult(file).steady['taskLatencyMs.p99'] ?? null;
  if (p99Ms === null) throw new Error('no task of the load test has ended');
  return p99Ms;
}

async function withMaster<T>(workDir: string, work: (master: Service) => Promise<T>): Promise<T> {
  const flags = ['--ip', '127.0.0.1', '--port', '0', '--work-dir', workDir, '--log-level', 'error'];
  const master = await startService('master', ...flags);
  try {
    return await work(master);
  } finally {
    await master.end('SIGTERM');
    rmSync(workDir, { recursive: true, force: true });
  }
}

const benchmark: Benchmark<Size> = async (run, size) => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-bench-upload-'));
  const data = join(directory, 'data');
  const result = join(directory, 'load.json');
  const workDir = join(directory, 'master');

  try {
    writeRandom(data, size.megabytes);

    await withMaster(workDir, async (master) => {
      const before = { mb: peakMbOf(master.pid), cpuMs: cpuMsOf(master.pid), atMs: performance.now() };
      await upload(master, data);
      run.addSample('upload', performance.now() - before.atMs);
      run.addCpuSample('cpu', cpuMsOf(master.pid) - before.cpuMs, TICK_MS);
      run.addSample('memory', peakMbOf(master.pid) - before.mb);
    });

    run.addSample('p99 alone', await withMaster(workDir, (master) => loadTest(master, size, result)));
    const busy = (master: Service): Promise<number> => loadTest(master, size, result, () => upload(master, data));
    run.addSample('p99 with upload', await withMaster(workDir, busy));
    run.report('megabytes', size.megabytes);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
};

export default problem<Size>({
  name: 'upload',
  title: 'A large upload to the file store',
  shape:
    'A master process with a folder as its store gets one file of random bytes. Two more masters run a load test with ' +
    '100 agents, the second one during the same upload.',
  parameters: { megabytes: 'MB in the file', rate: 'tasks per second', seconds: 'seconds of each load test' },
  metrics: {
    upload: ms('until the file is durable'),
    cpu: ms('CPU time of the master for it'),
    memory: mb('growth of the peak memory of the master'),
    'p99 alone': ms('p99 of the task latency without an upload'),
    'p99 with upload': ms('p99 of the task latency during the upload'),
  },
  mainSteps: { upload: 'the upload' },
  scales: {
    tiny: [{ name: 'upload', size: { megabytes: 3, rate: 20, seconds: 1 } }],
    quick: [{ name: 'upload', size: { megabytes: 8, rate: 200, seconds: 1 } }],
    default: [{ name: 'upload', size: { megabytes: 2048, rate: 1000, seconds: 20 } }],
  },
  contenders: { cluster: benchmark },
});
