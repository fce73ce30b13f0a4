/**
 * `npm run bench -- submissions --peers`: compares Slurm with mete's commands of the same names, on the same work. It
 * needs root, Java and Maven. METE_SLURM_JOBS sets the sizes, and METE_WORKFLOW_JOBS that of the workflows alone.
 */
import { markdownTable } from '../../harness/markdown.js';
import { duration } from '../../harness/numbers.js';
import { compareWithPeers } from '../../harness/peers.js';
import { summarize } from '../../harness/statistics.js';
import { installSlurm } from './real-slurm.js';
import { installWorkflowTools, ROWS, type Sample } from './workloads.js';

const PEERS = {
  slurm: { title: 'Slurm', install: (directory: string) => installSlurm(directory, true) },
  mete: { title: 'mete', install: installWorkflowTools },
};

function tableOf(titles: ReadonlyMap<string, string>, samples: ReadonlyMap<string, readonly Sample[]>): string {
  const rows = Object.entries(ROWS).map(([row, title]) => {
    const medians = [...samples.values()].map((all) => {
      const values = all.flatMap((sample) => sample[row as keyof Sample] ?? []);
      return values.length === 0 ? '–' : duration(summarize(values).median, 'ms');
    });
    return [title, ...medians];
  });
  const head = ['wall time', ...[...samples.keys()].map((name) => titles.get(name)!)];
  return markdownTable(head, rows);
}

/** One run takes several minutes, so there is no second. */
export function comparePeers(): Promise<boolean> {
  return compareWithPeers({ peers: PEERS, program: new URL('./measure.js', import.meta.url), runs: 1, tableOf });
}
