/**
 * SuppressOffers: before each of five cycles all offers are recovered and another fifth of the frameworks is
 * suppressed.
 */
import { SETUP_METRICS } from '../../harness/cluster.js';
import { allocatorContenders } from '../../harness/contenders.js';
import { ENGINES, ms, problem } from '../../harness/problem.js';
import { suppressRounds } from '../../harness/suppressing.js';

export default problem<{ agents: number; frameworks: number }>({
  name: 'suppress-offers',
  title: 'SuppressOffers: another fifth of the frameworks is suppressed each cycle',
  shape:
    'Agents partly in use. Before each of 5 cycles all offers are recovered without filters and another fifth of the ' +
    'frameworks is suppressed; in cycle 5 all are, and nothing is offered.',
  parameters: { agents: 'agents of the cluster', frameworks: 'frameworks, all in role *' },
  metrics: {
    ...SETUP_METRICS,
    recover: ms('recover all offers of a cycle'),
    'cycle 1': ms('a fifth suppressed'),
    'cycle 2': ms('two fifths suppressed'),
    'cycle 3': ms('three fifths suppressed'),
    'cycle 4': ms('four fifths suppressed'),
    'cycle 5': ms('all suppressed'),
  },
  mainSteps: { 'cycle 3': 'a cycle with three fifths suppressed' },
  scales: {
    tiny: [{ name: 'large', size: { agents: 10, frameworks: 10 } }],
    quick: [
      // As many offers as in the large case; with fewer, V8 compiles the code of that one only.
      { name: 'small', size: { agents: 300, frameworks: 50 }, repeats: 30, contenders: ENGINES },
      { name: 'large', size: { agents: 3000, frameworks: 50 }, repeats: 3, contenders: ENGINES },
    ],
    default: [
      { name: 'small', size: { agents: 1000, frameworks: 1000 }, repeats: 5 },
      { name: 'large', size: { agents: 10_000, frameworks: 1000 }, repeats: 5 },
      { name: 'huge', size: { agents: 50_000, frameworks: 1000 }, repeats: 3, contenders: ENGINES },
    ],
  },
  contenders: allocatorContenders((run, size, make) => {
    const allocator = make();
    const fifth = Math.floor(size.frameworks / 5);
    suppressRounds(run, allocator, size, (cycle) => [(cycle - 1) * fifth, cycle * fifth]);
    run.reportCounters(allocator.counters());
    allocator.close();
  }),
});
