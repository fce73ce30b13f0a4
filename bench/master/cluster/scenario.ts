/**
 * Jobs on a cluster of processes, compared with the same code without one: word count with one thread, π with one
 * thread per CPU, and the overhead of empty tasks. Results are compared before a figure is shown.
 *
 * Each job on the cluster starts new executors, whose threads run cold code, so the single thread also has a figure for
 * its first run. `work` is the counting phase: from the first running task to the last merged result. `job` starts
 * at the first launch and includes the start of executors.
 */
import { ms, problem, us } from '../../harness/problem.js';
import type { Run } from '../../harness/run.js';
import { createWorkspace, digestOfLines } from '../../modules/wordcount/text.js';
import { countByWorker } from '../../modules/wordcount/worker.js';
import { runToEnd, startCluster } from './local.js';
import { runNoOps } from './no-ops.js';
import { countInThreads } from './threads.js';

interface Load extends Record<string, number | string> {
  readonly module: string;
  /** Copies of the novel, points of each of 20 tasks, or number of empty tasks. */
  readonly amount: number;
}

const PI_TASKS = 20;

/** Repetitions per run. */
const TIMES = 3;

function wordsInOneThread(run: Run, copies: number): void {
  const workspace = createWorkspace(copies);
  try {
    run.once('work, first time', () => countByWorker(workspace));
    for (let time = 0; time < TIMES; time++) run.once('work', () => countByWorker(workspace));
    run.report('result', digestOfLines(workspace.out));
  } finally {
    workspace.clear();
  }
}

async function piInThreads(run: Run, points: number): Promise<void> {
  const streams = Array.from({ length: PI_TASKS }, (_, i) => i);
  const { inside, ms: durationMs } = await countInThreads(streams, points);
  run.addSample('work', durationMs);
  run.addSample('job', durationMs);
  run.report('result', inside);
}

async function wordsOnCluster(run: Run, copies: number, master: string): Promise<void> {
  const workspace = createWorkspace(copies);
  try {
    for (let time = 0; time < TIMES; time++) {
      const { text, out } = workspace;
      const { stats } = await runToEnd({ module: 'wordcount', masters: [master], inputs: [text], out });
      run.addSample('work', stats.workSeconds * 1000);
      run.addSample('work, first time', stats.workSeconds * 1000);
      run.addSample('job', stats.runSeconds * 1000);
    }
    run.report('result', digestOfLines(workspace.out));
  } finally {
    workspace.clear();
  }
}

async function piOnCluster(run: Run, points: number, master: string): Promise<void> {
  const { stats, result } = await runToEnd({ module: 'pi', masters: [master], options: { tasks: PI_TASKS, points } });
  run.addSample('work', stats.workSeconds * 1000);
  run.addSample('job', stats.runSeconds * 1000);
  run.report('result', (result as { inside: number }).inside);
}

const ON_CLUSTER: Readonly<Record<string, (run: Run, amount: number, master: string) => Promise<void>>> = {
  words: wordsOnCluster,
  pi: piOnCluster,
};

export default problem<Load>({
  name: 'cluster',
  title: 'Jobs on a master, agents and executors, compared with the same code in threads',
  shape: 'Word count of a novel many times over, π in 20 tasks, and tasks that do nothing through one agent.',
  parameters: { module: 'what is run', amount: 'copies of the novel, points of a task, or tasks' },
  metrics: {
    work: ms('from the first running task to the last result'),
    'work, first time': ms('the same with cold code'),
    job: ms('from the first launch to the last result, including the start of executors'),
    'task, many at once': us('one task of many that run at once'),
    'task, not checkpointed': us('the same without checkpoints of the agent'),
    agent: us('CPU time of the agent per task'),
    'agent, not checkpointed': us('the same without checkpoints'),
    'task, one at a time': us('one task after the other, offers included'),
    'start, p50': ms('from launch to TASK_RUNNING, one at a time; resolution 1 ms'),
    'start, p99': ms('the same, 99th percentile'),
  },
  mainSteps: { work: 'the work of the job', 'task, many at once': 'one of many empty tasks' },
  scales: {
    tiny: [
      { name: 'words', size: { module: 'words', amount: 1 }, contenders: ['worker', 'cluster'] },
      { name: 'pi', size: { module: 'pi', amount: 20_000 }, contenders: ['threads', 'cluster'] },
      { name: 'no-op', size: { module: 'no-op', amount: 100 }, contenders: ['cluster'] },
    ],
    quick: [
      { name: 'words', size: { module: 'words', amount: 10 }, contenders: ['worker', 'cluster'] },
      { name: 'pi', size: { module: 'pi', amount: 20_000_000 }, contenders: ['threads', 'cluster'] },
      { name: 'no-op', size: { module: 'no-op', amount: 3000 }, contenders: ['cluster'] },
    ],
    default: [
      { name: 'words', size: { module: 'words', amount: 50 }, contenders: ['worker', 'cluster'] },
      { name: 'many-words', size: { module: 'words', amount: 500 }, contenders: ['worker', 'cluster'] },
      { name: 'pi', size: { module: 'pi', amount: 600_000_000 }, contenders: ['threads', 'cluster'] },
      { name: 'no-op', size: { module: 'no-op', amount: 50_000 }, contenders: ['cluster'] },
    ],
  },
  contenders: {
    worker: (run, { amount }) => wordsInOneThread(run, amount),
    threads: (run, { amount }) => piInThreads(run, amount),
    cluster: async (run, { module, amount }) => {
      if (module === 'no-op') return runNoOps(run, amount);
      const cluster = await startCluster();
      try {
        await ON_CLUSTER[module]!(run, amount, cluster.master);
      } finally {
        await cluster.close();
      }
    },
  },
});
