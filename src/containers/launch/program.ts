/** The program of the native launcher: its path, its version, and its start. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { MeteError } from '../../base/errors.js';
import { packageFolder } from '../../base/package-folder.js';

const NAME = 'mete_launcher';
/** The exit code if another launcher runs. */
const ANOTHER_RUNS = 3;

/** The path in METE_LAUNCHER, a local build or a prebuilt program; null: there is none. */
export function findLauncher(root: string = packageFolder()): string | null {
  const named = process.env['METE_LAUNCHER'];
  if (named !== undefined && named !== '') return existsSync(named) ? resolve(named) : null;
  const folders = ['build/Release', 'build-gyp/build/Release', `prebuilds/${process.platform}-${process.arch}`];
  return folders.map((folder) => join(root, folder, NAME)).find((path) => existsSync(path)) ?? null;
}

/** Identifies the version of a program; native/launcher/requests.cc does the same. */
export function versionOf(program: string): string {
  const { dev, ino, mtimeNs } = statSync(program, { bigint: true });
  return `${dev}:${ino}:${mtimeNs}`;
}

function failure(program: string, reason: string, cause?: unknown): MeteError {
  return new MeteError('NOT_AVAILABLE', {
    field: 'launcher',
    value: program,
    reason,
    hint: 'rebuild it with npm run build; mete works without it',
    cause,
  });
}

/**
 * Starts a launcher, which outlives this process. Resolves when it listens, or if another one runs in the directory, or
 * if it was killed at once: the caller connects in any case, and tries again if that fails.
 * Rejects with MeteError NOT_AVAILABLE.
 */
export async function startLauncher(program: string, directory: string, idleMs: number | null): Promise<void> {
  const logPath = join(directory, 'launcher.log');
  let log: number;
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    log = openSync(logPath, 'a', 0o600);
  } catch (cause) {
    throw failure(program, `its directory is not usable: ${(cause as Error).message}`, cause);
  }
  const words = idleMs === null ? [directory] : [directory, String(idleMs)];
  const child = spawn(program, words, { cwd: '/', env: {}, detached: true, stdio: ['ignore', 'pipe', log] });
  closeSync(log);
  const stdout = child.stdout!;
  let output = '';
  stdout.setEncoding('latin1').on('data', (text: string) => (output += text));
  const exit = new Promise<number | string | null>((settle, reject) => {
    child.on('exit', (code, signal) => settle(signal ?? code)).on('error', reject);
  });
  const listening = once(stdout, 'end').then(() => output !== '');
  try {
    const isListening = await Promise.race([listening, exit.then(() => false)]);
    const status = isListening ? null : await exit;
    if (isListening || status === ANOTHER_RUNS || status === 'SIGKILL' || status === 'SIGTERM') return;
    throw new Error(`it exited with status ${status}: ${readFileSync(logPath, 'utf8').trim().split('\n').at(-1)}`);
  } catch (cause) {
    throw failure(program, (cause as Error).message, cause);
  } finally {
    exit.catch(() => undefined);
    child.unref();
  }
}
