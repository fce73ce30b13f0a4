/** The engine's time for a cycle with few grants, beside few and many other clients. */
import { engineFactory } from '../../harness/contenders.js';
import { type Benchmark, type ContenderName, problem, us } from '../../harness/problem.js';
import { Crowd, type CrowdSize, CYCLES, SITUATIONS } from './crowd.js';

/** A single cycle is too short for the clock. */
const AT_ONCE = 20;

const CASES = [
  { name: 'few', size: { agents: 1000, frameworks: 20, roles: 1 } },
  { name: 'many', size: { agents: 1000, frameworks: 2000, roles: 1 } },
  { name: 'few-roles', size: { agents: 1000, frameworks: 20, roles: 20 } },
  { name: 'many-roles', size: { agents: 1000, frameworks: 2000, roles: 2000 } },
];

const STEPS = SITUATIONS.flatMap((situation) =>
  CYCLES.map((kind) => ({ name: `${situation}, ${kind}`, situation, kind })),
);

function on(contender: ContenderName): Benchmark<CrowdSize> {
  return (run, size) => {
    for (const { name, situation, kind } of STEPS) {
      const crowd = new Crowd(engineFactory(contender), size, situation);
      run.report(name, crowd.cycle(kind));

      const cycles = (): void => {
        for (let i = 0; i < AT_ONCE; i++) crowd.cycle(kind);
      };
      run.repeat(name, cycles, { operations: AT_ONCE });
      crowd.program.engine.close();
    }
  };
}

export default problem<CrowdSize>({
  name: 'small-cycles',
  title: 'Small cycles: one of many frameworks asks',
  shape:
    'The engine alone. The framework with the highest share gets room for 8 grants, room for one named agent, or an ' +
    'overdraft for it. The others have no room, wait in a full cluster, state a demand that is met, or are suppressed.',
  parameters: { agents: 'agents of the cluster', frameworks: 'frameworks', roles: 'roles, which they join in turn' },
  metrics: Object.fromEntries(STEPS.map(({ name }) => [name, us('one cycle, and the return of its offers')])),
  mainSteps: { 'full cluster, named': 'a small cycle on a full cluster' },
  scales: {
    tiny: [{ name: 'few', size: { agents: 10, frameworks: 5, roles: 2 } }],
    quick: CASES,
    default: CASES,
  },
  contenders: { native: on('native'), typescript: on('typescript') },
});
