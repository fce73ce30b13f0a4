/** Containers with an image: their start, their memory, and what many of them cost the agent; beside plain runc. */
import { mkdtempSync, readdirSync, readlinkSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startService } from '../agent-restart/processes.js';
import { Commands } from '../command-tasks/commands.js';
import { watchHealth } from '../command-tasks/health.js';
import { memoryMb, processesOf } from '../command-tasks/processes.js';
import { type Benchmark, mb, ms, problem } from '../../harness/problem.js';
import type { Run } from '../../harness/run.js';
import { buildImage, containerOf } from './image.js';
import { writtenMs } from './output.js';
import { openPlain } from './plain-runc.js';

interface ContainersSize extends Record<string, number> {
  readonly starts: number;
  readonly containers: number;
}

const SHORT = 'echo started';
const LONG = 'echo started; exec sleep 86400';

/** The processes of an agent below its work directory, without those in containers. */
function ownProcesses(directory: string): number[] {
  const own = readlinkSync('/proc/self/ns/pid');
  return processesOf(directory).filter((pid) => {
    try {
      return readlinkSync(`/proc/${pid}/ns/pid`) === own;
    } catch {
      return false;
    }
  });
}

/** The output files of all tasks, by their ids. */
function outputsIn(workDir: string): Map<string, string> {
  const found = new Map<string, string>();
  const agents = join(workDir, 'slaves');
  for (const agent of readdirSync(agents)) {
    const frameworks = join(agents, agent, 'frameworks');
    for (const framework of readdirSync(frameworks)) {
      const executors = join(frameworks, framework, 'executors');
      for (const id of readdirSync(executors)) found.set(id, join(executors, id, 'runs/latest/stdout'));
    }
  }
  return found;
}

async function startMany(
  run: Run,
  commands: Commands,
  agent: { readonly address: string },
  { containers }: ContainersSize,
  workDir: string,
): Promise<void> {
  const beforeMb = memoryMb(ownProcesses(workDir));
  const done = new AbortController();
  const health = watchHealth(run, agent, done.signal);
  const startMs = performance.now();
  await commands.keep(LONG, containers);
  run.addSample('all running', performance.now() - startMs);
  done.abort();
  await health;
  run.addSample('memory', Math.max(0, memoryMb(ownProcesses(workDir)) - beforeMb) / containers);
}

const runOnAgent: Benchmark<ContainersSize> = async (run, size) => {
  const folder = mkdtempSync(join(tmpdir(), 'mete-bench-containers-'));
  const workDir = join(folder, 'agent');
  const container = containerOf(buildImage(folder));
  const quiet = ['--ip', '127.0.0.1', '--port', '0', '--log-level', 'error'];
  const master = await startService('master', ...quiet, '--registry', 'memory');
  const resources = `cpus:${size.containers};mem:1000000;disk:1000;ports:[]`;
  const where = ['--master', master.address, '--work-dir', workDir, '--docker-registry', folder];
  const agent = await startService('agent', ...quiet, ...where, '--resources', resources);
  const commands = new Commands(master.address, container);
  try {
    await commands.start();
    // The first one pulls the image and starts the command host.
    await commands.run(SHORT, 1, 1);
    for (let i = 0; i < size.starts; i++) await commands.run(SHORT, 1, 1);
    const outputs = outputsIn(workDir);
    const launches = [...commands.launchedMs].slice(1);
    for (const [taskId, atMs] of launches) run.addSample('start', writtenMs(outputs.get(taskId)!) - atMs);
    run.report('containers that ran', launches.length);
    await startMany(run, commands, agent, size, workDir);
  } finally {
    commands.stop();
    await agent.end('SIGUSR1');
    await master.end('SIGTERM');
    rmSync(folder, { recursive: true, force: true });
  }
};

const runPlain: Benchmark<ContainersSize> = async (run, { starts }) => {
  const folder = mkdtempSync(join(tmpdir(), 'mete-bench-runc-'));
  const plain = await openPlain(folder, containerOf(buildImage(folder)));
  try {
    await plain.run(SHORT);
    for (let i = 0; i < starts; i++) run.addSample('start', await plain.run(SHORT));
    run.report('containers that ran', starts);
    run.addSample('memory', await plain.memoryMb(LONG));
  } finally {
    await plain.close();
    rmSync(folder, { recursive: true, force: true });
  }
};

export default problem<ContainersSize>({
  name: 'containers',
  title: 'Containers with an image on one agent',
  shape:
    'Starts containers one after the other, from an image in the store, until their program has written something. ' +
    'Then starts many that keep running. `runc run` gets the same config.json, with the files already mounted. ' +
    'Needs root.',
  parameters: { starts: 'containers one after the other', containers: 'containers that keep running' },
  metrics: {
    start: ms('from the launch by the framework, or the start of runc, until the program runs'),
    memory: mb('memory of agent, command host and launcher, or of runc, for each container'),
    'all running': ms('until all containers run'),
    health: ms('99th percentile of the response times of the agent to /health meanwhile'),
  },
  mainSteps: { start: 'the start of a container' },
  scales: {
    tiny: [{ name: 'containers', size: { starts: 1, containers: 2 } }],
    quick: [{ name: 'containers', size: { starts: 3, containers: 5 } }],
    default: [{ name: 'containers', size: { starts: 50, containers: 200 } }],
  },
  contenders: { agent: runOnAgent, runc: runPlain },
});
