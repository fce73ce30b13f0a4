/**
 * Word count: one thread with the code of tasks, compared with system programs on the same file. All contenders write
 * all counts to a file; the counts must be equal before a figure is shown.
 */
import { type Benchmark, ms, problem } from '../../harness/problem.js';
import { countByCoreutils, countByMawk, countByPython } from './programs.js';
import { createWorkspace, digestOfCounts, digestOfLines, type Workspace } from './text.js';
import { countByWorker } from './worker.js';

type Counting = Readonly<{ copies: number }>;

/** Repetitions per run; the first runs cold code. */
const TIMES = 3;

function contender(
  count: (workspace: Workspace) => number | void,
  digest: (path: string) => string,
): Benchmark<Counting> {
  return (run, { copies }) => {
    const workspace = createWorkspace(copies);
    try {
      for (let time = 0; time < TIMES; time++) {
        const startMs = performance.now();
        const ownMs = count(workspace);
        run.addSample('count', ownMs ?? performance.now() - startMs);
      }
      run.report('counts', digest(workspace.out));
    } finally {
      workspace.clear();
    }
  };
}

export default problem<Counting>({
  name: 'wordcount',
  title: 'Word count: a novel of 2 MB, many times over',
  shape: 'A file is read and the count of each of its words written to another.',
  parameters: { copies: 'copies of the novel in the file' },
  metrics: { count: ms('read the text, count its words, write the counts') },
  mainSteps: { count: 'counting the words' },
  scales: {
    tiny: [{ name: 'large', size: { copies: 1 } }],
    quick: [{ name: 'large', size: { copies: 10 } }],
    default: [
      { name: 'small', size: { copies: 1 } },
      { name: 'large', size: { copies: 50 } },
    ],
  },
  contenders: {
    worker: contender(countByWorker, digestOfLines),
    coreutils: contender(countByCoreutils, digestOfCounts),
    mawk: contender(countByMawk, digestOfCounts),
    python: contender(countByPython, digestOfCounts),
  },
});
