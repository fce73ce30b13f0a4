/** Machines with the addresses of the manual, each with a network and a state directory of its own. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { orElse } from '../../../src/base/or-else.js';
import { openNetwork } from '../../faults/network.js';
import { type Ended, endOf, type Ground, openGround, type Running, waitFor } from '../ground.js';

export const MASTER = '10.77.0.1:5050';
export const TOKEN = /METE1\.[\w.-]+/;

export interface Daemon extends Running {
  stop(): Promise<void>;
}

export interface Machine {
  readonly directory: string;
  /** The command that enters its network. */
  readonly through: readonly string[];
  /** Runs a line such as `mete agents`; a line that it takes from the manual may have a comment. */
  run(line: string, ...more: string[]): Promise<Ended>;
  succeed(line: string, ...more: string[]): Promise<string>;
  /** Starts a master or an agent, and waits until it serves. */
  serve(line: string, program?: string): Promise<Daemon>;
  /** Repeats a command until its output matches. */
  until(line: string, wanted: RegExp): Promise<string>;
  curl(...args: string[]): string;
  /** Runs a program with Node, and returns its output. */
  node(program: string): Promise<string>;
}

export interface Machines {
  readonly ground: Ground;
  readonly machines: readonly Machine[];
  readonly close: () => Promise<void>;
}

function argsOf(line: string): string[] {
  return line
    .replace(/\s*&?\s*(?:#.*)?$/, '')
    .split(/\s+/)
    .slice(1);
}

export function machineOn(ground: Ground, name: string, through: readonly string[]): Machine {
  const directory = join(ground.directory, name);
  const env = { XDG_STATE_HOME: directory, XDG_CONFIG_HOME: directory, METE_RESOURCES: 'cpus:4;mem:2048;disk:1000' };
  const clientEnv = { ...env, METE_RESOURCES: '', ...(name === '1' ? { METE_MASTER: MASTER } : {}) };
  const run: Machine['run'] = (line, ...more) => ground.run([...argsOf(line), ...more], { env: clientEnv, through });
  return {
    directory,
    through,
    run,
    succeed: (line, ...more) => ground.succeed([...argsOf(line), ...more], { env: clientEnv, through }),
    async serve(line, program) {
      const running = ground.start(argsOf(line), { env, through, program });
      await waitFor(
        line,
        () => /^mete \w+ on /.test(running.output.stdout),
        () => running.output,
      );
      const stop = async (): Promise<void> => {
        running.child.kill('SIGTERM');
        await endOf(running, line);
      };
      return { ...running, stop };
    },
    async until(line, wanted) {
      let last: Ended | undefined;
      await waitFor(
        `${line} to show ${wanted}`,
        async () => wanted.test((last = await run(line)).stdout),
        () => last,
      );
      return last!.stdout;
    },
    node: (program) => ground.succeed([], { env: clientEnv, through, program }),
    curl(...args) {
      const { stdout, error } = spawnSync(through[0]!, [...through.slice(1), 'curl', '-s', ...args], {
        encoding: 'utf8',
      });
      assert.ifError(error);
      return stdout;
    },
  };
}

export async function openMachines(count: number): Promise<Machines> {
  const ground = await openGround();
  // The tasks of users must reach their sandboxes.
  chmodSync(ground.directory, 0o755);
  const network = openNetwork('10.77.0');
  const names = Array.from({ length: count }, (_, i) => String(i + 1));
  const machines = names.map((name) => machineOn(ground, name, network.host(name).through));
  const close = async (): Promise<void> => {
    // Tasks would outlast the SIGTERM that the ground sends to their agent.
    const killAll = () => ground.processes().map(({ pid }) => orElse(() => process.kill(pid, 'SIGKILL'), false));
    await waitFor('all processes to end', () => killAll().length === 0, killAll);
    await ground.close().finally(() => network.close());
  };
  return { ground, machines, close };
}
