/** Lines for the system's log, through the program `logger`: Node has no sockets of the kind that syslog uses. */
import { spawn, spawnSync } from 'node:child_process';
import type { Writable } from 'node:stream';
import type { LineSink } from '../../base/audit.js';
import type { LogFields } from '../../base/core.js';
import { invalid } from '../../base/errors.js';
import { lossEntry } from './audit-file.js';
import { MAX_WAITING_BYTES } from './line-file.js';

const PROGRAM = 'logger';

/**
 * By default, `logger` of util-linux cuts lines after 1 KiB, and loses them silently if nothing receives them. Other
 * versions have no such options.
 */
const UTIL_LINUX = ['--size', '8192', '--socket-errors=on'];

/** The least time between two batches, and after one that has failed. */
const PAUSE_MS = 100;
const RETRY_MS = 1000;
const CLOSE_TIMEOUT_MS = 2000;

function unusable(reason: string, hint: string): never {
  throw invalid('--audit-log', 'syslog', reason, hint);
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

/** Sends lines in batches, one `logger` for each: only its exit status says whether they have arrived. */
class Syslog implements LineSink {
  private waiting = '';
  private waitingBytes = 0;
  private lost = 0;
  /** Set while a batch is sent, and during the pause after it. */
  private isBusy = false;
  private isDown = false;
  private isClosed = false;

  constructor(
    private readonly args: readonly string[],
    private readonly warn: (text: string, fields: LogFields) => void,
  ) {}

  write(line: string): void {
    const bytes = Buffer.byteLength(line);
    if (this.waitingBytes + bytes > MAX_WAITING_BYTES) this.lost++;
    else {
      this.waiting += line;
      this.waitingBytes += bytes;
    }
    if (!this.isBusy) this.flush();
  }

  close(): void {
    this.isClosed = true;
    const input = this.take();
    if (input === '') return;
    const { status } = spawnSync(PROGRAM, this.args, { input, timeout: CLOSE_TIMEOUT_MS });
    if (status !== 0) this.warn('audit entries are lost', { count: input.split('\n').length - 1 });
  }

  private take(): string {
    const batch = this.waiting + (this.lost === 0 ? '' : lossEntry(this.lost));
    [this.waiting, this.lost] = ['', 0];
    return batch;
  }

  private readonly flush = (): void => {
    const { lost, waiting, waitingBytes } = this;
    const batch = this.take();
    this.isBusy = batch !== '';
    if (batch === '') return;
    send(this.args, batch, (failure) => {
      if (failure === null) this.waitingBytes -= waitingBytes;
      else {
        if (!this.isDown) this.warn('failed to write the audit log; entries wait in memory', { reason: failure });
        this.waiting = waiting + this.waiting;
        this.lost += lost;
      }
      this.isDown = failure !== null;
      if (!this.isClosed) setTimeout(this.flush, this.isDown ? RETRY_MS : PAUSE_MS).unref();
    });
  };
}

/** Calls `done` once: with null if all lines have arrived, otherwise with the reason. */
function send(args: readonly string[], lines: string, done: (failure: string | null) => void): void {
  // Ctrl-C must not end it before the last line.
  const child = spawn(PROGRAM, args, { stdio: ['pipe', 'ignore', 'ignore'], detached: true });
  let failure: string | undefined;
  child.on('error', ({ message }) => (failure = message));
  child.on('close', (code, signal) => {
    done(code === 0 ? null : (failure ?? `${PROGRAM} exited with ${signal ?? code}`));
  });
  // Without free file descriptors the process has no pipe.
  (child.stdin as Writable | null)?.on('error', () => undefined).end(lines);
  child.unref();
}

/** Throws MeteError INVALID_ARGUMENT if the system's log cannot be used. */
export function openSyslog(process: string, warn: (text: string, fields: LogFields) => void): LineSink {
  return new Syslog(argumentsOf(process), warn);
}
