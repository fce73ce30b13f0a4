/**
 * π: the inner loop of its tasks in one thread, compared with a loop that uses Math.random. The points differ, so the
 * results cannot be compared: there is one contender with two metrics.
 */
import { countInside } from '../../../src/modules/pi.js';
import { ns, problem } from '../../harness/problem.js';

function countByMathRandom(points: number): number {
  let inside = 0;
  for (let i = 0; i < points; i++) {
    const x = Math.random();
    const y = Math.random();
    if (x * x + y * y < 1) inside++;
  }
  return inside;
}

export default problem<{ points: number }>({
  name: 'pi',
  title: 'π: random points in one thread',
  shape: 'Counts points of seed 1 as a task does, and as many points of Math.random.',
  parameters: { points: 'points of one sample' },
  metrics: {
    point: ns('one point, as in tasks'),
    'point, Math.random': ns('one point of Math.random'),
  },
  mainSteps: { point: 'a random point' },
  scales: {
    tiny: [{ name: 'large', size: { points: 20_000 } }],
    quick: [{ name: 'large', size: { points: 2_000_000 } }],
    default: [{ name: 'large', size: { points: 20_000_000 } }],
  },
  contenders: {
    worker: (run, { points }) => {
      run.report('inside', countInside(1, 0, points));
      let inside = 0;
      run.repeat('point', () => (inside = countInside(1, 0, points)), { operations: points });
      run.repeat('point, Math.random', () => (inside += countByMathRandom(points)), { operations: points });
      run.report('some are inside', String(inside > 0));
    },
  },
});
