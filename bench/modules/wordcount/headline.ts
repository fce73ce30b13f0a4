/** `mete run wordcount` on a cluster, for `--against`. It needs only the program of a checkout. */
import { availableParallelism } from 'node:os';
import { dirname } from 'node:path';
import type { Figures } from '../../against/compare.js';
import { startCommandCluster } from '../../agent/command-tasks/cluster.js';
import { summarize } from '../../harness/statistics.js';
import { createWorkspace } from './text.js';

const COPIES = { default: 200, quick: 10 };
const RUNS = 3;

export async function measureWordCount(checkout: string, isQuick: boolean): Promise<Figures> {
  const copies = COPIES[isQuick ? 'quick' : 'default'];
  const workspace = createWorkspace(copies);
  const samples: number[] = [];

  try {
    const cluster = await startCommandCluster(checkout, dirname(workspace.text), availableParallelism());
    try {
      for (let i = 0; i < RUNS; i++)
        samples.push(await cluster.runClient('run', 'wordcount', '--input', workspace.text));
    } finally {
      await cluster.stop();
    }
  } finally {
    workspace.clear();
  }
  return new Map([[`\`mete run wordcount\`, ${copies} novels`, summarize(samples).median]]);
}
