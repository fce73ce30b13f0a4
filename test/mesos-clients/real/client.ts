/** Common parts of the checks with third-party Mesos clients: installing them and running their programs. */
import { type ChildProcess, spawn } from 'node:child_process';
import { FAST, type Kind, PORTABLE } from '../../e2e/cluster.js';
import type { Ground } from '../../e2e/ground.js';

/** A client that cannot be installed because its registry is unreachable; the message has the reason. */
export class Unavailable extends Error {}

/** A required tool that is not installed. CI installs all of them. */
export class MissingTool extends Unavailable {}

/** Options of the clusters: the native engine if it is available. */
export const KIND: Kind = FAST.missing === false ? FAST : PORTABLE;

export interface Check {
  /** The program of the client. */
  readonly program: string;
  /** The feature that is checked. */
  readonly what: string;
}

export interface Context {
  /** Where the client is installed. */
  readonly directory: string;
  readonly ground: Ground;
  /** Whether recorded results are to be replaced. */
  readonly write: boolean;
  /** Runs a check; reports a failure and continues. */
  readonly check: (check: Check, run: () => Promise<void>) => Promise<void>;
}

export interface Client {
  readonly name: string;
  readonly version: string;
  readonly registry: string;
  /** Installs the client and makes all checks. Throws Unavailable. */
  run(context: Context): Promise<void>;
}

export interface Ended {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface ToolOptions {
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly limitMs: number;
  /** Gets the process when it has been started. */
  readonly started?: (child: ChildProcess) => void;
}

/** The time limit of downloads and builds. It only ends a hang: all clients are installed at the same time. */
export const INSTALL_MS = 900_000;

/** Maximum length of the printed output of a failed program. */
const SHOWN_LINES = 25;

/** Runs a program to its end. Kills it and throws at the time limit. Exit code 127: the program does not exist. */
export function runTool(program: string, args: readonly string[], options: ToolOptions): Promise<Ended> {
  const { cwd, env, limitMs } = options;
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { cwd, env: { ...process.env, ...env }, stdio: ['ignore', 'pipe', 'pipe'] });
    options.started?.(child);
    const output = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const) {
      child[name].setEncoding('utf8').on('data', (text: string) => (output[name] += text));
    }
    const timer = setTimeout(() => {
      child.kill('SIGKILL');
      reject(new Error(`${program} did not end within ${limitMs / 1000} s\n${lastLines(output)}`));
    }, limitMs);
    child.once('error', (error) => {
      clearTimeout(timer);
      resolve({ code: 127, stdout: '', stderr: error.message });
    });
    child.once('close', (code) => {
      clearTimeout(timer);
      resolve({ code, ...output });
    });
  });
}

/** The end of a program's output. */
export function lastLines({ stdout, stderr }: Pick<Ended, 'stdout' | 'stderr'>): string {
  return [stdout, stderr]
    .flatMap((text) => text.trimEnd().split('\n').slice(-SHOWN_LINES))
    .join('\n')
    .trim();
}
