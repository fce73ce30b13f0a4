/** CPU time of a master per task, from the offer to the last acknowledgement. */
import { createEngineFactory } from '../../../src/allocator/native/create-engine.js';
import { BenchMaster } from '../failover/master.js';
import { type Benchmark, problem, us } from '../../harness/problem.js';
import { SimulatedPeers } from './simulated-peers.js';

interface LifeSize extends Record<string, number> {
  readonly agents: number;
  readonly frameworks: number;
  readonly slots: number;
  readonly tasks: number;
}

const SAMPLES = 5;

function runWith(engine: 'native' | 'typescript'): Benchmark<LifeSize> {
  return (run, size) => {
    const master = new BenchMaster(createEngineFactory(engine), 'master', { reofferIntervalMs: 5 });
    master.recover({ agents: [] });
    const peers = new SimulatedPeers(master, size);
    peers.subscribe();
    peers.exchange(size.tasks);
    const { spentMs } = master;
    for (let sample = 0; sample < SAMPLES; sample++) {
      const before = { ...spentMs };
      const { finished } = peers;
      peers.exchange(size.tasks);
      const tasks = peers.finished - finished;
      let sum = 0;
      for (const part of Object.keys(spentMs) as (keyof typeof spentMs)[]) {
        const ms = (spentMs[part] - before[part]) / tasks;
        run.addSample(part, ms);
        sum += ms;
      }
      run.addSample('task', sum);
    }
    run.report('tasks of the last status', peers.finished >= size.tasks * (SAMPLES + 1) ? 'all' : 'not all');
    master.state.allocator.close();
  };
}

export default problem<LifeSize>({
  name: 'task-life',
  title: 'The life of a task: offer, launch, running, finished, all acknowledged',
  shape:
    'Frameworks fill every offer with tasks, agents run them at once. All messages pass through the codec, each ' +
    'response in its own frame, in turns of 512 messages; no sockets. Only CPU time of the master counts.',
  parameters: {
    agents: 'agents of the cluster',
    frameworks: 'frameworks',
    slots: 'task slots of an agent',
    tasks: 'tasks in one sample',
  },
  metrics: {
    task: us('total of the master, per task'),
    decode: us('decoding and validating incoming messages, per task'),
    reduce: us('handling them, per task'),
    allocate: us('allocation cycles and their offers, per task'),
    encode: us('encoding outgoing messages, per task'),
  },
  mainSteps: { task: "the master's work for a task" },
  scales: {
    tiny: [{ name: 'one by one', size: { agents: 5, frameworks: 2, slots: 1, tasks: 20 } }],
    quick: [{ name: 'one by one', size: { agents: 1000, frameworks: 100, slots: 1, tasks: 8000 } }],
    default: [
      { name: 'one by one', size: { agents: 5000, frameworks: 100, slots: 1, tasks: 40_000 } },
      { name: 'by sixteen', size: { agents: 5000, frameworks: 100, slots: 16, tasks: 160_000 } },
    ],
  },
  contenders: { native: runWith('native'), typescript: runWith('typescript') },
});
