/** Functions that tests run on agents. */
import { basename } from 'node:path';
import type { RemoteContext } from '../../src/library/calls/functions/remote-function.js';

export function square(value: number): number {
  return value * value;
}

export function fail(path: string): never {
  throw Object.assign(new TypeError(`no ${basename(path)}`), { code: 'ENOPHOTO', cause: new Error('gone') });
}

export function pid(): number {
  return process.pid;
}

/** Waits until it is cancelled. */
export async function wait(_value: unknown, context: RemoteContext): Promise<void> {
  context.progress(7);
  while (!context.cancelled) await new Promise((done) => setTimeout(done, 10));
}

/** Keeps its memory until it is ended: the limit is polled, so a call that returns at once may not be measured. */
export async function fill(megabytes: number, context: RemoteContext): Promise<number> {
  const buffers = Array.from({ length: megabytes }, () => new Uint8Array(2 ** 20).fill(1));

  await wait(null, context);
  return buffers.length;
}

const times =
  (factor: number) =>
  (value: number): number =>
    value * factor;
export const double = times(2);
export const triple = times(3);

let hasFailed = false;

/** Throws once in each thread. */
export function failsOnce(value: number): number {
  if (value < 1000 || hasFailed) return value;
  hasFailed = true;
  throw new Error('once');
}
