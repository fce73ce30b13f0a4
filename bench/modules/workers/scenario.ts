/** π and word count on one agent. An executor has one Piscina worker for each cpu, so the agent's size sets their number. */
import { once } from 'node:events';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { packageFolder } from '../../../src/base/package-folder.js';
import { addWords, type WordPart } from '../../../src/modules/word-part.js';
import { WordTable } from '../../../src/modules/word-table.js';
import { ms, problem } from '../../harness/problem.js';
import type { Run } from '../../harness/run.js';
import { runToEnd, startCluster } from '../../master/cluster/local.js';
import { createWorkspace, digestOfLines } from '../wordcount/text.js';
import { writeCounts } from '../wordcount/worker.js';
import type { ThreadData, ThreadWork } from './thread.js';

const THREAD = 'dist/bench/modules/workers/thread.js';
const PI_TASKS = 20;

interface Work extends Record<string, number> {
  readonly points: number;
  readonly copies: number;
}

async function runModules(run: Run, { points, copies }: Work, workers: number): Promise<void> {
  const cluster = await startCluster(1, workers);
  const workspace = createWorkspace(copies);
  const masters = [cluster.master];

  try {
    const pi = await runToEnd({ module: 'pi', masters, options: { tasks: PI_TASKS, points: points / PI_TASKS } });
    run.addSample('π', pi.stats.runSeconds * 1000);
    run.report('inside', (pi.result as { inside: number }).inside);

    const words = await runToEnd({ module: 'wordcount', masters, inputs: [workspace.text], out: workspace.out });
    run.addSample('word count', words.stats.runSeconds * 1000);
    run.report('counts', digestOfLines(workspace.out));
  } finally {
    workspace.clear();
    await cluster.close();
  }
}

/** Splits work evenly among new threads, and records the time until the last result. */
async function timeThreads<Part>(run: Run, metric: string, work: ThreadWork, parts: number): Promise<Part[]> {
  const startMs = performance.now();
  const threads = Array.from({ length: parts }, (_, part) => {
    const workerData: ThreadData = { work, part, parts };
    return new Worker(join(packageFolder(), THREAD), { workerData, execArgv: [] });
  });

  const messages = await Promise.all(threads.map((thread) => once(thread, 'message')));
  run.addSample(metric, performance.now() - startMs);
  return messages.flat() as Part[];
}

/** The limit of the machine: the same code without master, agent and Piscina. */
async function runThreads(run: Run, { points, copies }: Work, threads: number): Promise<void> {
  const workspace = createWorkspace(copies);

  try {
    const counts = await timeThreads<number>(run, 'π', { points }, threads);
    const inside = counts.reduce((sum, count) => sum + count);
    run.report('inside', inside);

    const parts = await timeThreads<WordPart>(run, 'word count', { text: workspace.text }, threads);
    const table = new WordTable();
    for (const part of parts) addWords(table, part);
    writeCounts(table, workspace.out);
    run.report('counts', digestOfLines(workspace.out));
  } finally {
    workspace.clear();
  }
}

export default problem<Work>({
  name: 'workers',
  title: 'π and word count in Piscina workers and in plain threads',
  shape: 'A master and one agent run the modules pi and wordcount. The start of the executor is included.',
  parameters: { points: 'points of π, in 20 tasks', copies: 'copies of a novel of 2 MB' },
  metrics: {
    π: ms('from the first launch to the last result'),
    'word count': ms('the same'),
  },
  mainSteps: { π: 'computing π', 'word count': 'counting the words' },
  compared: ['two-workers', 'one-worker'],
  scales: {
    tiny: [{ name: 'large', size: { points: 400_000, copies: 1 } }],
    quick: [{ name: 'large', size: { points: 5_000_000, copies: 2 } }],
    default: [{ name: 'large', size: { points: 1_000_000_000, copies: 200 }, processes: 3 }],
  },
  contenders: {
    'one-worker': (run, work) => runModules(run, work, 1),
    'two-workers': (run, work) => runModules(run, work, 2),
    'one-thread': (run, work) => runThreads(run, work, 1),
    'two-threads': (run, work) => runThreads(run, work, 2),
  },
});
