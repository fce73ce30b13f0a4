/**
 * The environment of an end-to-end test: a temporary directory, and processes of the compiled program that run in it.
 * All of them have the directory in their environment (TMPDIR; executors and tasks: their sandbox), so that remaining
 * processes can be found, reported and killed.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ensureDist } from '../../scripts/lib/dist.mjs';
import { ROOT } from '../../scripts/lib/process.mjs';
import { TIMEOUT_MS, waitFor } from '../wait.js';

export { TIMEOUT_MS, waitFor };

export const PROGRAM = join(ROOT, 'dist', 'bin', 'mete.js');
export const NOVEL = join(ROOT, 'data', 'anna-karenina.txt');

export interface Ended {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface Running {
  readonly child: ChildProcess;
  readonly pid: number;
  /** Its output so far. */
  readonly output: { stdout: string; stderr: string };
  readonly ended: Promise<Ended>;
}

export interface SpawnOptions {
  /** The program of another version; default: the current sources. */
  readonly program?: string;
  readonly env?: Readonly<Record<string, string>>;
  /** Default: the directory of the test. */
  readonly cwd?: string;
  /** A program, with its first arguments, that starts ours: `unshare -m …`. */
  readonly through?: readonly string[];
}

export interface LivingProcess {
  readonly pid: number;
  readonly parent: number;
  readonly command: string;
  readonly environment: string;
}

export interface Ground {
  readonly directory: string;
  /** Variables of all commands but masters and agents. */
  readonly clientEnvironment: Record<string, string>;
  /** Starts `mete ARGS…`. */
  start(args: readonly string[], options?: SpawnOptions): Running;
  /** Runs `mete ARGS…` to its end, within the timeout. */
  run(args: readonly string[], options?: SpawnOptions): Promise<Ended>;
  /** As `run`; the exit code must be 0. Returns standard output. */
  succeed(args: readonly string[], options?: SpawnOptions): Promise<string>;
  /** All running processes of this test, including tasks; empty without /proc. */
  processes(): LivingProcess[];
  /** Waits until only the given processes and their children are left. */
  nothingButLives(pids: readonly number[]): Promise<void>;
  /** Stops all processes and removes the directory. Fails if other processes are left. */
  close(): Promise<void>;
}

function environmentOf(directory: string, more: Readonly<Record<string, string>>): Record<string, string> {
  const own = Object.entries(process.env).filter(
    (entry): entry is [string, string] => entry[1] !== undefined && !/^(METE_(?!ADDON)|NODE_)/.test(entry[0]),
  );
  return {
    ...Object.fromEntries(own),
    TMPDIR: directory,
    XDG_CONFIG_HOME: directory,
    XDG_STATE_HOME: directory,
    ...more,
  };
}

/** `npm run test:portable` hides /proc from mete, and mounts it elsewhere for the tests. */
const PROC = process.env['TEST_PROC'] ?? '/proc';

/** Running processes with the directory in their environment. */
function processesOf(directory: string): LivingProcess[] {
  const found: LivingProcess[] = [];
  let names: string[];
  try {
    names = readdirSync(PROC);
  } catch {
    return [];
  }
  for (const name of names) {
    const pid = Number(name);
    if (!Number.isInteger(pid) || pid === process.pid) continue;
    try {
      const environment = readFileSync(`${PROC}/${pid}/environ`, 'utf8');
      if (!environment.includes(directory)) continue;
      const command = readFileSync(`${PROC}/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ').trim();
      // A zombie has no command line; its parent collects it.
      const status = readFileSync(`${PROC}/${pid}/status`, 'utf8');
      const parent = Number(/^PPid:\s*(\d+)/m.exec(status)?.[1]);
      if (command !== '') found.push({ pid, parent, command, environment });
    } catch {
      // The process has exited or belongs to another user.
    }
  }
  return found;
}

function launch(directory: string, args: readonly string[], options: SpawnOptions): Running {
  const [program, ...rest] = [...(options.through ?? []), process.execPath, options.program ?? PROGRAM, ...args];
  // Process managers such as pm2 give a service a channel.
  const channel = args[0] === 'agent' ? (['ipc'] as const) : [];
  const child = spawn(program!, rest, {
    cwd: options.cwd ?? directory,
    env: environmentOf(directory, options.env ?? {}),
    stdio: ['ignore', 'pipe', 'pipe', ...channel],
    detached: true,
  });
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const) {
    child[name]!.setEncoding('utf8').on('data', (text: string) => (output[name] += text));
  }
  const ended = new Promise<Ended>((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code, signal) => resolve({ code, signal, ...output }));
  });
  ended.catch(() => undefined);
  return { child, pid: child.pid ?? -1, output, ended };
}

/** Waits for the exit of a process; after the timeout it is killed and the test fails. */
export async function endOf(running: Running, what: string, timeoutMs: number = TIMEOUT_MS): Promise<Ended> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<null>((resolve) => (timer = setTimeout(resolve, timeoutMs, null)));
  const ended = await Promise.race([running.ended, late]);
  clearTimeout(timer);
  if (ended !== null) return ended;
  running.child.kill('SIGKILL');
  const { stdout, stderr } = running.output;
  return assert.fail(`${what} did not end within ${timeoutMs} ms; it printed\n${stdout}\n${stderr}`);
}

/**
 * SIGTERM would leave the tasks of checkpointing frameworks to the next start of their agent, also those whose kill is
 * still on its way. SIGUSR1 ends them; only an agent that serves handles it.
 */
function stop({ child, output }: Running, isAgent: boolean): void {
  child.kill('SIGCONT');
  child.kill(isAgent && /^mete agent on /m.test(output.stdout) ? 'SIGUSR1' : 'SIGTERM');
}

/** Creates an environment with the program built from the current sources. */
export async function openGround(): Promise<Ground> {
  await ensureDist();
  const directory = mkdtempSync(join(tmpdir(), 'mete-e2e-'));
  const started: Running[] = [];
  const agents = new Set<Running>();
  const clientEnvironment: Record<string, string> = {};
  const start: Ground['start'] = (args, options = {}) => {
    const isService = args[0] === 'master' || args[0] === 'agent';
    // Daemons on port 0 would share their default work directory.
    const state = { XDG_STATE_HOME: join(directory, `state-${started.length}`) };
    const env = { ...(isService ? state : clientEnvironment), ...options.env };
    const running = launch(directory, args, { ...options, env });
    started.push(running);
    // A program that starts the agent may not pass SIGUSR1 on.
    if (args[0] === 'agent' && options.through === undefined) agents.add(running);
    return running;
  };
  const run: Ground['run'] = (args, options) => endOf(start(args, options), `mete ${args.join(' ')}`);
  const commands = (): string[] => processesOf(directory).map(({ pid, command }) => `${pid} ${command}`);
  const nothingButLives: Ground['nothingButLives'] = async (pids) => {
    const known = new Set(pids);
    const hasOthers = (): boolean =>
      processesOf(directory).some(({ pid, parent }) => !known.has(pid) && !known.has(parent));
    await waitFor('processes to end', () => !hasOthers(), commands);
  };
  return {
    directory,
    clientEnvironment,
    start,
    run,
    succeed: async (args, options) => {
      const { code, stdout, stderr } = await run(args, options);
      assert.equal(code, 0, `mete ${args.join(' ')}:\n${stdout}\n${stderr}`);
      return stdout;
    },
    processes: () => processesOf(directory),
    nothingButLives,
    close: async () => {
      for (const running of started.reverse()) stop(running, agents.has(running));
      try {
        await nothingButLives([]);
      } finally {
        for (const { pid } of processesOf(directory)) process.kill(pid, 'SIGKILL');
        rmSync(directory, { recursive: true, force: true });
      }
    },
  };
}
