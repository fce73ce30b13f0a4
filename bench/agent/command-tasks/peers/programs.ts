/** Starts programs and waits for their results. */
import { type ChildProcessByStdio, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { openSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';

const MAX_ERROR_LENGTH = 2000;
const MAX_CLOSE_MS = 1000;

export interface Surroundings {
  readonly env?: NodeJS.ProcessEnv;
  readonly cwd?: string;
  readonly input?: string;
}

/** Runs a program; returns its output. Throws with its last error message unless it exits with 0. */
export function outputOf(program: string, args: readonly string[], surroundings: Surroundings = {}): string {
  const { status, error, stdout, stderr } = spawnSync(program, args, { ...surroundings, encoding: 'utf8' });
  if (error !== undefined) throw new Error(`${program}: ${error.message}`);
  if (status !== 0) throw new Error(`${program}: ${stderr.trim().split('\n').at(-1) || `exit status ${status}`}`);
  return stdout;
}

/** Collects the last error messages of a program; the result waits for its end, but not for daemons that it started. */
function lastErrors(child: ChildProcessByStdio<Writable, Readable | null, Readable>): () => Promise<string> {
  let text = '';
  child.stderr.on('data', (chunk: Buffer) => (text = `${text}${chunk.toString()}`.slice(-MAX_ERROR_LENGTH)));
  const closed = new Promise((resolve) => child.once('close', resolve));
  return async () => {
    await Promise.race([closed, sleep(MAX_CLOSE_MS)]);
    return text.trim();
  };
}

/** Runs a program; resolves to its wall time in milliseconds. Rejects unless it exits with 0. */
export async function timeProgram(
  program: string,
  args: readonly string[],
  { input = '', ...surroundings }: Surroundings = {},
): Promise<number> {
  const startMs = performance.now();
  const child = spawn(program, args, { ...surroundings, stdio: ['pipe', 'ignore', 'pipe'] });
  const errors = lastErrors(child);
  child.stdin.end(input);
  const [code] = (await once(child, 'exit')) as [number | null];
  if (code !== 0) throw new Error(`${program} exited with code ${code}: ${await errors()}`);
  return performance.now() - startMs;
}

/** Starts a program that keeps running, with its output in `NAME.log`. */
export function startDaemon(program: string, args: readonly string[], env: NodeJS.ProcessEnv, directory: string): void {
  const log = openSync(join(directory, `${program}.log`), 'w');
  const child = spawn(program, args, { env, stdio: ['ignore', log, log] });
  child.once('error', (error) => {
    throw error;
  });
}

/** A Python program that starts a cluster. It runs as many commands as each line of its input says. */
export class PythonCluster {
  private constructor(
    /** Where clients find the cluster. */
    readonly address: string,
    private readonly input: NodeJS.WritableStream,
    private readonly next: () => Promise<string>,
  ) {}

  /** The program prints the address, and later the wall time of each run, on lines that begin with `=`. */
  static async start(python: string, args: readonly string[]): Promise<PythonCluster> {
    const child = spawn(python, args, { stdio: ['pipe', 'pipe', 'pipe'] });
    const errors = lastErrors(child);
    const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
    const next = async (): Promise<string> => {
      for (;;) {
        const { done, value } = await lines.next();
        if (done === true) throw new Error(`the Python program ended: ${await errors()}`);
        if (value.startsWith('=')) return value.slice(1);
      }
    };
    return new PythonCluster(await next(), child.stdin, next);
  }

  async run(commands: number | string): Promise<number> {
    this.input.write(`${commands}\n`);
    return Number(await this.next());
  }
}
