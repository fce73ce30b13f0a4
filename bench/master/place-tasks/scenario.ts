/** The workload of place-requests through a whole master: a process with its registry, and peers on sockets. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cpuMsOf, startService, TICK_MS } from '../../agent/agent-restart/processes.js';
import { type Benchmark, ms, problem } from '../../harness/problem.js';
import { Peers } from './peers.js';

interface PlaceSize extends Record<string, number> {
  readonly agents: number;
  readonly tasks: number;
  readonly rounds: number;
}

const GUARANTEES = { a: { cpus: 10_000, mem: 100_000 }, b: { cpus: 10_000, mem: 1_000_000 } };
const TASK = { cpus: 1, mem: 10 };

async function setQuotas(master: string): Promise<void> {
  const configs = Object.entries(GUARANTEES).map(([role, { cpus, mem }]) => {
    return { role, guarantees: { cpus: { value: cpus }, mem: { value: mem } } };
  });
  const body = JSON.stringify({ type: 'UPDATE_QUOTA', update_quota: { force: true, quota_configs: configs } });
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(`http://${master}/api/v1`, { method: 'POST', headers, body });
  if (!response.ok) throw new Error(`UPDATE_QUOTA: ${response.status} ${await response.text()}`);
}

function runWith(engine: 'native' | 'typescript'): Benchmark<PlaceSize> {
  return async (run, { agents, tasks, rounds }) => {
    const directory = mkdtempSync(join(tmpdir(), 'mete-bench-place-'));
    const flags = ['--ip', '127.0.0.1', '--port', '0', '--log-level', 'error', '--work-dir', directory];
    const master = await startService('master', ...flags, '--engine', engine);
    const peers = new Peers(master.address);
    try {
      await setQuotas(master.address);
      const room = Math.floor(tasks / agents) + 1;
      await peers.connect(agents, `cpus:${room * TASK.cpus};mem:${room * TASK.mem}`, Object.keys(GUARANTEES));
      for (let round = 0; round <= rounds; round++) {
        const [startMs, cpuMs] = [performance.now(), cpuMsOf(master.pid)];
        peers.submit(tasks, TASK);
        await peers.until(({ onAgents }) => onAgents === (round + 1) * tasks);
        run.addSample(round === 0 ? 'first launched' : 'launched', performance.now() - startMs);
        await peers.until(({ running }) => running === (round + 1) * tasks);
        if (round > 0) run.addSample('running', performance.now() - startMs);
        if (round > 0) run.addCpuSample('master', cpuMsOf(master.pid) - cpuMs, TICK_MS);
        await peers.finishTasks();
      }
      run.report('tasks', JSON.stringify(peers.counts));
    } finally {
      peers.close();
      await master.end('SIGTERM');
      rmSync(directory, { recursive: true, force: true });
    }
  };
}

export default problem<PlaceSize>({
  name: 'place-tasks',
  title: 'PlaceTasks: two frameworks launch 10,000 tasks through a whole master',
  shape:
    'The workload of place-requests, with a master process and simulated agents and frameworks on sockets. The ' +
    'frameworks state their demand and accept the offers. After each round all tasks end.',
  parameters: { agents: 'agents of the cluster', tasks: 'tasks of both frameworks', rounds: 'rounds after the first' },
  metrics: {
    'first launched': ms('from the demand until the agents have all tasks, in a master that has launched none before'),
    launched: ms('the same in later rounds'),
    running: ms('from the demand until the frameworks know that all tasks run'),
    master: ms('CPU time of the master until then'),
  },
  mainSteps: { 'first launched': 'launching all tasks' },
  scales: {
    tiny: [{ name: 'large', size: { agents: 4, tasks: 8, rounds: 1 }, contenders: ['typescript'] }],
    quick: [{ name: 'large', size: { agents: 200, tasks: 2000, rounds: 1 }, contenders: ['typescript'] }],
    default: [{ name: 'large', size: { agents: 5000, tasks: 10_000, rounds: 5 } }],
  },
  contenders: { native: runWith('native'), typescript: runWith('typescript') },
});
