/**
 * `npm run bench -- submissions --peers`: compares Slurm with mete's commands of the same names, on the same work. It
 * needs root, Java and Maven. METE_SLURM_JOBS sets the sizes, and METE_WORKFLOW_JOBS that of the workflows alone.
 */
import { markdownTable } from '../../harness/markdown.js';
import { compareWithPeers, medianTime } from '../../harness/peers.js';
import { installSlurm } from './real-slurm.js';
import { installWorkflowTools, ROWS, type Sample } from './workloads.js';

const PEERS = {
  slurm: { title: 'Slurm', install: (directory: string) => installSlurm(directory, true) },
  mete: { title: 'mete', install: installWorkflowTools },
};

function tableOf(titles: ReadonlyMap<string, string>, samples: ReadonlyMap<string, readonly Sample[]>): string {
  const rows = Object.entries(ROWS).map(([row, title]) => {
    const medians = [...samples.values()].map((all) => medianTime(all.map((one) => one[row as keyof Sample])));
    return [title, ...medians];
  });
  const head = ['wall time', ...[...samples.keys()].map((name) => titles.get(name)!)];
  return markdownTable(head, rows);
}

export function comparePeers(): Promise<boolean> {
  return compareWithPeers({ peers: PEERS, program: new URL('./measure.js', import.meta.url), tableOf });
}
