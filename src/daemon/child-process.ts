/**
 * Child processes that run this program. A child reports its address when it is ready. It exits on SIGTERM or when the
 * parent exits. Its output goes to a log file.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { MeteError } from '../base/errors.js';
import type { Host } from './host.js';
import { isReadyMessage, isStartFailedMessage } from './lifecycle.js';

/** Timeouts for the start of a child and for its clean exit. */
const START_MS = 30_000;
const STOP_MS = 15_000;

export interface ChildDaemon {
  readonly name: string;
  readonly child: ChildProcess;
  readonly log: string;
}

/** The log file of a child. */
export function logPath(workDir: string, name: string): string {
  return join(workDir, `${name}.log`);
}

export function startChild(
  name: string,
  args: readonly string[],
  workDir: string,
  self: Host['self'],
  environment: NodeJS.ProcessEnv = process.env,
): ChildDaemon {
  const log = logPath(workDir, name);
  const file = openSync(log, 'a', 0o640);
  // In a process group of its own, so that Ctrl-C reaches only the parent, which stops its children in order.
  const child = spawn(self.execPath, [...self.args, ...args], {
    stdio: ['ignore', file, file, 'ipc'],
    env: environment,
    detached: true,
  });
  closeSync(file);
  return { name, child, log };
}

export function lastLine(path: string): string {
  return readFileSync(path, 'utf8').trimEnd().split('\n').at(-1) ?? '';
}

/**
 * Waits until a child is ready; returns its address. Throws MeteError if it exits or times out, and the reason of
 * `signal` if that is aborted.
 */
export function waitUntilReady({ name, child, log }: ChildDaemon, signal?: AbortSignal): Promise<string> {
  return new Promise((resolve, reject) => {
    let isSettled = false;
    const settle = (report: () => void): void => {
      if (isSettled) return;
      isSettled = true;
      clearTimeout(timer);
      child.off('message', onMessage);
      signal?.removeEventListener('abort', cancel);
      report();
    };
    const fail = (reason: string): void =>
      settle(() => {
        const detail = { field: `local ${name}`, value: lastLine(log), reason, hint: `see ${log}` };
        reject(new MeteError('UNAVAILABLE', detail));
      });
    const cancel = (): void => settle(() => reject(signal?.reason as Error));
    const onMessage = (message: unknown): void => {
      if (isStartFailedMessage(message)) settle(() => reject(new MeteError(message.failed.code, message.failed)));
      else if (isReadyMessage(message)) settle(() => resolve(message.ready));
    };
    const timer = setTimeout(() => fail(`not ready after ${START_MS / 1000} s`), START_MS);
    child.once('error', (error) => fail(error.message));
    child.once('exit', (code, endedBy) => {
      const end = (): void => fail(`it exited with ${endedBy ?? `exit code ${code}`}`);
      // The message with the reason may still be in the channel.
      if (child.connected) child.once('disconnect', end);
      else end();
    });
    child.on('message', onMessage);
    signal?.addEventListener('abort', cancel);
    if (signal?.aborted === true) cancel();
  });
}

function hasEnded({ child }: ChildDaemon): boolean {
  return child.exitCode !== null || child.signalCode !== null;
}

export async function stopChild(member: ChildDaemon): Promise<void> {
  if (hasEnded(member)) return;
  const ended = new Promise<void>((resolve) => member.child.once('exit', () => resolve()));
  member.child.kill('SIGTERM');
  const timer = setTimeout(() => member.child.kill('SIGKILL'), STOP_MS);
  await ended;
  clearTimeout(timer);
}
