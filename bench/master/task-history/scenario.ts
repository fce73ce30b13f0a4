/** CPU time of the history for a task, beside that of the master: recording, writing, queries, and totals. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createEngineFactory } from '../../../src/allocator/native/create-engine.js';
import { TaskHistory } from '../../../src/master/shell/history/history.js';
import { UsageReader } from '../../../src/master/shell/history/usage.js';
import { cpuMs, cpuTickMs, workMs } from '../../harness/cpu-clock.js';
import { BenchMaster } from '../failover/master.js';
import { type Benchmark, problem, us } from '../../harness/problem.js';
import { SimulatedPeers } from '../task-life/simulated-peers.js';

interface HistorySize extends Record<string, number> {
  readonly agents: number;
  readonly frameworks: number;
  readonly slots: number;
  readonly tasks: number;
}

const SAMPLES = 5;
const DAY_MS = 86_400_000;

/** Of all threads, so writes count. */
async function cpuMsOf(work: () => Promise<unknown>): Promise<number> {
  const before = cpuMs();
  await work();
  return cpuMs() - before;
}

class RecordingMaster extends BenchMaster {
  history: TaskHistory | null = null;
  recordMs = 0;

  override endTurn(): void {
    super.endTurn();
    if (this.state.endedTasks?.length === 0) return;
    const before = workMs();
    this.history?.take();
    this.recordMs += workMs() - before;
  }
}

function sumByJob(history: TaskHistory): Promise<readonly [UsageReader, unknown]> {
  const all = { sinceMs: 0, untilMs: Infinity, isVisible: () => true, prices: undefined };
  const query = { ...all, by: 'job', limit: 1, slots: 0 } as const;
  return history.read(
    (now, begin) => new UsageReader(query, now, begin),
    () => true,
  );
}

function runWith(engine: 'native' | 'typescript'): Benchmark<HistorySize> {
  return async (run, size) => {
    const directory = mkdtempSync(join(tmpdir(), 'mete-bench-history-'));
    const master = new RecordingMaster(createEngineFactory(engine), 'master', { reofferIntervalMs: 5 });
    const bounds = { directory, maxBytes: 2 ** 30, taskAgeMs: DAY_MS, maxAgeMs: 9 * DAY_MS };
    const own = { nowMs: () => master.nowMs, mayAct: () => true, log: () => undefined };
    const history = (master.history = new TaskHistory(master.state, { ...bounds, ...own }));
    try {
      history.start(null);
      master.recover({ agents: [] });
      const peers = new SimulatedPeers(master, size);
      peers.subscribe();
      const spentMs = (): number => Object.values(master.spentMs).reduce((sum, ms) => sum + ms, 0);
      // The first round warms up.
      for (let sample = -1; sample < SAMPLES; sample++) {
        const [masterMs, recordMs, finished] = [spentMs(), master.recordMs, peers.finished];
        peers.exchange(size.tasks);
        const tasks = peers.finished - finished;
        const writeMs = await cpuMsOf(() => history.maintain());
        const queryMs = await cpuMsOf(() => sumByJob(history));
        if (sample < 0) continue;
        run.addSample('master', (spentMs() - masterMs) / tasks);
        run.addSample('record', (master.recordMs - recordMs) / tasks);
        run.addCpuSample('write', writeMs, cpuTickMs(), tasks);
        run.addCpuSample('query', queryMs, cpuTickMs(), peers.finished);
      }
      run.report('bytes of a task', Math.round(history.metrics()['history/bytes']! / peers.finished));
      master.nowMs += 2 * DAY_MS;
      run.addCpuSample('totals', await cpuMsOf(() => history.maintain()), cpuTickMs(), peers.finished);
      const { total } = await (await sumByJob(history))[0].result();
      run.report('tasks in the totals', total.tasks >= peers.finished ? 'all' : 'not all');
    } finally {
      await history.close();
      master.state.allocator.close();
      rmSync(directory, { recursive: true, force: true });
    }
  };
}

export default problem<HistorySize>({
  name: 'task-history',
  title: 'The history of tasks: recording, writing, queries, totals',
  shape:
    'The tasks of task-life, with a history in a temporary directory. After each sample the history is flushed and ' +
    'summed up by job; at the end all tasks become totals. CPU time of all threads counts.',
  parameters: {
    agents: 'agents of the cluster',
    frameworks: 'frameworks',
    slots: 'task slots of an agent',
    tasks: 'tasks in one sample',
  },
  metrics: {
    master: us('the master without its history, per task'),
    record: us('taking and encoding records, per task'),
    write: us('writing and flushing them, per task'),
    query: us('a sum by job, per task in the history'),
    totals: us('replacing records by totals, per task'),
  },
  mainSteps: { record: 'recording a task' },
  scales: {
    tiny: [{ name: 'by sixteen', size: { agents: 5, frameworks: 2, slots: 16, tasks: 100 } }],
    quick: [{ name: 'by sixteen', size: { agents: 1000, frameworks: 20, slots: 16, tasks: 8000 } }],
    default: [{ name: 'by sixteen', size: { agents: 5000, frameworks: 100, slots: 16, tasks: 160_000 } }],
  },
  contenders: { native: runWith('native'), typescript: runWith('typescript') },
});
