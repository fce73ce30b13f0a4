/** Lines for the system's log, through the program `logger`: Node has no sockets of the kind that syslog uses. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import type { LineSink } from '../../base/audit.js';
import type { LogFields } from '../../base/core.js';
import { MeteError } from '../../base/errors.js';

const PROGRAM = 'logger';

/**
 * By default, `logger` of util-linux cuts lines after 1 KiB, and loses them silently if nothing receives them. Other
 * versions have no such options.
 */
const UTIL_LINUX = ['--size', '8192', '--socket-errors=on'];

/** Pause before `logger` is started again. */
const RESTART_MS = 1000;

const MAX_WAITING_LINES = 2000;

function unusable(reason: string, hint: string): never {
  throw new MeteError('INVALID_ARGUMENT', { field: '--audit-log', value: 'syslog', reason, hint });
}

/** The arguments of `logger`. Throws MeteError INVALID_ARGUMENT if it is missing, or if nothing receives its lines. */
function argumentsOf(process: string): string[] {
  const { stdout, error } = spawnSync(PROGRAM, ['--version'], { encoding: 'utf8' });
  if (error !== undefined) {
    const hint = 'install it (bsdutils or util-linux), or give the path of a file';
    return unusable(`the program ${PROGRAM} cannot be started: ${error.message}`, hint);
  }
  const args = ['-t', `mete-${process}`, '-p', 'auth.info'];
  if (!stdout.includes('util-linux')) return args;
  args.push(...UTIL_LINUX);
  // It connects even if there is nothing to send.
  const { status, stderr } = spawnSync(PROGRAM, args, { encoding: 'utf8', input: '' });
  if (status === 0) return args;
  const hint = 'start the service that does, such as rsyslog, or give the path of a file';
  return unusable(`nothing receives the system's log (${stderr.trim()})`, hint);
}

/** Throws MeteError INVALID_ARGUMENT if the system's log cannot be used. */
export function openSyslog(process: string, warn: (text: string, fields: LogFields) => void): LineSink {
  const args = argumentsOf(process);
  let child: ChildProcess | null = null;
  let restartMs = 0;
  let waiting: string[] = [];
  const ended = (reason: string): void => {
    if (child === null) return;
    child = null;
    restartMs = performance.now() + RESTART_MS;
    warn('the audit log is interrupted', { reason });
  };
  const start = (): ChildProcess => {
    // Ctrl-C must not end it before the last line.
    const started = spawn(PROGRAM, args, { stdio: ['pipe', 'ignore', 'ignore'], detached: true });
    started.on('error', ({ message }) => ended(message));
    started.on('exit', (code, signal) => ended(`${PROGRAM} exited with ${signal ?? code}`));
    started.stdin.on('error', () => undefined);
    started.unref();
    return started;
  };
  return {
    write(line) {
      if (waiting.push(line) > MAX_WAITING_LINES) waiting.shift();
      if (child === null && performance.now() < restartMs) return;
      child ??= start();
      child.stdin!.write(waiting.join(''));
      waiting = [];
    },
    close() {
      const last = child;
      child = null;
      last?.stdin!.end(waiting.join(''));
    },
  };
}
