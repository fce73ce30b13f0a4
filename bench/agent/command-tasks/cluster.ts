/** A master and an agent of a built checkout, and the command line that uses them. */
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { startServiceOf, untilConnected } from '../agent-restart/processes.js';
import { Commands } from './commands.js';
import { timeProgram } from './peers/programs.js';

const AT_A_TIME = 50;
const CPUS = AT_A_TIME * 0.2;

/** Methods resolve to milliseconds, and reject unless all commands succeed. */
export interface CommandCluster {
  /** A framework runs `true` as separate tasks. */
  runSingles(count: number): Promise<number>;
  /** `mete run --count`, with as many indices at a time as there are processors. */
  runArray(count: number): Promise<number>;
  /** Runs `mete` with these arguments. */
  runClient(...args: string[]): Promise<number>;
  stop(): Promise<void>;
}

/** The master stores its registry and history below `directory`. */
export async function startCommandCluster(
  checkout: string,
  directory: string,
  agentCpus = CPUS,
): Promise<CommandCluster> {
  const program = join(checkout, 'dist/bin/mete.js');
  const start = (role: string, ...args: string[]): ReturnType<typeof startServiceOf> => {
    const quiet = ['--ip', '127.0.0.1', '--port', '0', '--log-level', 'error'];
    return startServiceOf(program, [role, ...quiet, '--work-dir', join(directory, role), ...args]);
  };
  const master = await start('master');
  const resources = `cpus:${agentCpus};mem:1000000;disk:1000;ports:[]`;
  const agent = await start('agent', '--master', master.address, '--resources', resources).catch(async (error) => {
    await master.end('SIGTERM');
    throw error;
  });
  await untilConnected(master.address, 1);
  const env = { ...process.env, METE_MASTER: master.address };
  const runClient = (...args: string[]): Promise<number> => timeProgram(process.execPath, [program, ...args], { env });
  let commands: Commands | null = null;
  const stopFramework = (): void => {
    commands?.stop();
    commands = null;
  };
  return {
    runSingles: async (count) => {
      if (commands === null) await (commands = new Commands(master.address)).start();
      const startMs = performance.now();
      await commands.run('true', count, AT_A_TIME);
      return performance.now() - startMs;
    },
    runArray: (count) => {
      stopFramework();
      const cpus = (Math.floor((1000 * agentCpus) / availableParallelism()) / 1000).toString();
      return runClient('run', '--count', String(count), '--cpus', cpus, '--', 'true');
    },
    runClient: (...args) => {
      // It would be offered the resources first.
      stopFramework();
      return runClient(...args);
    },
    stop: async () => {
      stopFramework();
      await agent.end('SIGUSR1');
      await master.end('SIGTERM');
    },
  };
}
