/** Shell commands as tasks of one agent, compared with programs that only start processes. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Service, startService, TICK_MS, untilConnected } from '../agent-restart/processes.js';
import { type Benchmark, mb, ms, problem } from '../../harness/problem.js';
import type { Run } from '../../harness/run.js';
import { Commands } from './commands.js';
import { watchHealth } from './health.js';
import { comparePeers } from './peers/compare.js';
import { cpuMsWithChildren, memoryMb, processesOf } from './processes.js';
import { SPAWN_LOOP } from './spawn-loop.js';

interface CommandSize extends Record<string, number> {
  readonly commands: number;
  readonly sleeps: number;
}

const AT_A_TIME = 50;
const WARM_UP = 1 / 5;

/** Measures a program that starts processes; its CPU time counts when it has exited. */
async function playProgram(run: Run, commands: number, program: string, args: readonly string[]): Promise<void> {
  const beforeMs = cpuMsWithChildren('self');
  const startMs = performance.now();
  const child = spawn(program, args, { stdio: ['pipe', 'ignore', 'inherit'] });
  child.stdin.end('true\n'.repeat(commands));
  const [code] = (await once(child, 'exit')) as [number | null];
  run.addSample('command', (performance.now() - startMs) / commands);
  run.addCpuSample('processor time', cpuMsWithChildren('self') - beforeMs, TICK_MS, commands);
  run.report('commands that succeeded', code === 0 ? commands : 'not all');
}

/** Runs short commands. Returns their number. */
async function playShort(run: Run, commands: Commands, count: number, cpuMs: () => number): Promise<void> {
  await commands.run('true', Math.ceil(count * WARM_UP), AT_A_TIME);
  const before = { cpuMs: cpuMs(), finished: commands.finished };
  const startMs = performance.now();
  await commands.run('true', count, AT_A_TIME);
  run.addSample('command', (performance.now() - startMs) / count);
  run.addCpuSample('processor time', cpuMs() - before.cpuMs, TICK_MS, count);
  run.report('commands that succeeded', commands.finished - before.finished);
}

const runCluster: Benchmark<CommandSize> = async (run, size) => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-bench-commands-'));
  const quiet = ['--ip', '127.0.0.1', '--port', '0', '--log-level', 'error'];
  const master = await startService('master', ...quiet, '--registry', 'memory');
  const resources = `cpus:${Math.max(AT_A_TIME, size.sleeps) * 0.2};mem:1000000;disk:1000;ports:[]`;
  const startAgent = (port: string): Promise<Service> => {
    const where = ['--port', port, '--master', master.address, '--work-dir', directory, '--resources', resources];
    return startService('agent', ...quiet, ...where, '--registration-backoff-factor', '20ms');
  };
  let agent = await startAgent('0');
  const commands = new Commands(master.address);
  try {
    await commands.start();
    const cpuMs = (): number => processesOf(directory).reduce((sum, pid) => sum + cpuMsWithChildren(pid), 0);
    await playShort(run, commands, size.commands, cpuMs);
    const beforeMb = memoryMb(processesOf(directory));
    const done = new AbortController();
    const health = watchHealth(run, agent, done.signal);
    const startMs = performance.now();
    await commands.keep('exec sleep 86400', size.sleeps);
    run.addSample('all running', performance.now() - startMs);
    done.abort();
    await health;
    run.addSample('memory', (memoryMb(processesOf(directory)) - beforeMb) / size.sleeps);
    await agent.end('SIGKILL');
    await untilConnected(master.address, 0);
    const restartMs = performance.now();
    agent = await startAgent(agent.address.split(':')[1]!);
    await untilConnected(master.address, 1);
    run.addSample('restart', performance.now() - restartMs);
  } finally {
    commands.stop();
    await agent.end('SIGUSR1');
    await master.end('SIGTERM');
    rmSync(directory, { recursive: true, force: true });
  }
};

export default problem<CommandSize>({
  name: 'command-tasks',
  title: 'Shell commands as tasks of one agent',
  shape:
    'A framework runs `true` as tasks, 50 at a time. Then it starts sleep commands that keep running, and the agent ' +
    'is killed and restarted. The other contenders start the short commands without a cluster, as many at a time as ' +
    'there are processors.',
  parameters: { commands: 'short commands', sleeps: 'commands that keep running' },
  metrics: {
    command: ms('wall time for each short command'),
    'processor time': ms('CPU time for each, of the command and of agent, command host and launcher'),
    'all running': ms('until all sleep commands run'),
    health: ms('99th percentile of the response times of the agent to /health meanwhile'),
    memory: mb('memory for each sleep command, with its share of agent, command host and launcher'),
    restart: ms('from the start of the killed agent until the master has it with all commands'),
  },
  mainSteps: { command: 'a short command' },
  compared: ['cluster', 'xargs'],
  scales: {
    tiny: [{ name: 'commands', size: { commands: 10, sleeps: 5 } }],
    quick: [{ name: 'commands', size: { commands: 100, sleeps: 20 } }],
    default: [{ name: 'commands', size: { commands: 5000, sleeps: 1000 }, repeats: 3 }],
  },
  contenders: {
    cluster: runCluster,
    python: (run, { commands }) =>
      playProgram(run, commands, 'python3', ['-c', SPAWN_LOOP, `${commands}`, `${availableParallelism()}`]),
    xargs: (run, { commands }) =>
      playProgram(run, commands, 'xargs', [`-P${availableParallelism()}`, '-n1', 'sh', '-c']),
  },
  comparePeers,
});
