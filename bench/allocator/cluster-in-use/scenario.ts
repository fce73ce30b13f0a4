/** Rounds of the allocator on a cluster whose tasks start and end (src/sim/in-use). */
import type { CallsName } from '../../../src/sim/in-use/calls.js';
import { DEFAULT_SEED, TASK_KINDS, type TaskKind } from '../../../src/sim/in-use/workload.js';
import { allocatorContenders } from '../../harness/contenders.js';
import { IN_USE_MAIN_STEPS, IN_USE_METRICS, replay, timeInUse } from '../../harness/in-use.js';
import { type Case, ENGINES, ms, problem, type Size } from '../../harness/problem.js';

interface InUseSize extends Size {
  readonly agents: number;
  readonly frameworks: number;
  readonly tasks: TaskKind;
  readonly calls: CallsName;
  readonly seed: string;
}

/** The main case comes first: `--size` changes that one. */
function casesOf(agents: number, frameworks: number, processes: number): Case<InUseSize>[] {
  const caseOf = (name: string, tasks: TaskKind, calls: CallsName): Case<InUseSize> => {
    const size = { agents, frameworks, tasks, calls, seed: String(DEFAULT_SEED) };
    return { name, size, processes, contenders: ENGINES };
  };
  const withObjects = TASK_KINDS.toReversed().map((tasks) => caseOf(tasks, tasks, 'objects'));
  return [...withObjects, caseOf('ports-rows', 'ports', 'rows')];
}

export default problem<InUseSize>({
  name: 'cluster-in-use',
  title: 'A cluster in use: tasks of many sizes start and end',
  shape:
    'A quarter of the offers gets a task of 1 to 80 rounds, and the rest is declined for 5 s. Of 70 rounds, the first ' +
    '40 fill the cluster and are not measured. Only the calls of the allocator are timed.',
  parameters: {
    agents: 'agents of the cluster',
    frameworks: 'frameworks, in 100 teams of 10 organizations',
    tasks: 'idle: none; equal: one size; sizes: 500 sizes, on agents of 4 sizes; ports: each also takes a random port',
    calls: 'objects: run, and recoverResources for each offer and task; rows: runRows, answerRows and releaseTasks',
    seed: 'a random seed, of up to nine digits',
  },
  patterns: { seed: /^\d{1,9}$/ },
  metrics: {
    'round in use': IN_USE_METRICS['round in use'],
    'longest cycle': IN_USE_METRICS['longest cycle'],
    cycle: ms('of the mean round: making the offers'),
    answers: ms('of the mean round: launching tasks and declining the rest'),
    ends: ms('of the mean round: recovering the resources of ended tasks'),
  },
  mainSteps: IN_USE_MAIN_STEPS,
  scales: { tiny: casesOf(12, 9, 1), quick: casesOf(300, 30, 1).slice(0, 1), default: casesOf(10_000, 1000, 3) },
  contenders: allocatorContenders((run, size, make) => {
    const options = { ...size, seed: Number(size.seed) };
    const result = timeInUse(run, make, options, size.calls);
    if (size.calls === 'rows') run.lastSteps = () => replay(result, make, options, 'objects');

    const { cycleMs, answersMs, endsMs } = result.meanRound;
    run.addSample('cycle', cycleMs);
    run.addSample('answers', answersMs);
    run.addSample('ends', endsMs);
  }),
});
