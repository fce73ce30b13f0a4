/** The cost of a job in a FairGate, while many others wait. */
import { FairGate } from '../../../src/library/gate/fair-gate.js';
import { startStopwatch } from '../../harness/cpu-clock.js';
import { problem, us } from '../../harness/problem.js';

/** Jobs at a time, of one cpu each. */
const CPUS = 8;

export default problem<{ jobs: number; tenants: number }>({
  name: 'fair-gate',
  title: 'FairGate: jobs of many tenants in one process',
  shape: 'All jobs are queued at once; they do nothing. Then all of them run, eight at a time.',
  parameters: { jobs: 'waiting jobs', tenants: 'tenants with equally many jobs' },
  metrics: { job: us('from run() to the result, divided by the number of jobs') },
  mainSteps: { job: 'a job through the gate' },
  scales: {
    tiny: [{ name: 'large', size: { jobs: 100, tenants: 10 } }],
    quick: [{ name: 'large', size: { jobs: 20_000, tenants: 10 } }],
    default: [
      { name: 'large', size: { jobs: 100_000, tenants: 10 }, repeats: 5 },
      { name: 'many tenants', size: { jobs: 100_000, tenants: 10_000 }, repeats: 5 },
    ],
  },
  contenders: {
    async typescript(run, { jobs, tenants }) {
      const gate = new FairGate({ cpus: CPUS, memMb: 16_000 });
      const names = Array.from({ length: tenants }, (_, i) => `tenant ${i}`);
      const elapsedMs = startStopwatch();
      const all = Array.from({ length: jobs }, (_, i) =>
        gate.run(names[i % tenants]!, { cpus: 1, memMb: 300 }, () => Promise.resolve(1)),
      );
      const sum = (await Promise.all(all)).reduce((total, one) => total + one, 0);
      run.addSample('job', elapsedMs() / jobs);
      run.report('jobs', sum);
    },
  },
});
