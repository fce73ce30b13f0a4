/** Tests wait for a condition, never for a fixed time. A condition that never holds fails the test and is named. */
import assert from 'node:assert/strict';

/** The timeout of all waits; generous, since the machine may be busy. The variable makes a failing test end sooner. */
export const TIMEOUT_MS = Number(process.env['METE_TEST_TIMEOUT_MS'] ?? 180_000);
const LOOK_MS = 20;

/** The real timer, for tests that mock the global one. */
const { setTimeout } = globalThis;

/** Polls until `look` returns a true value. Fails after the timeout with `what` and the result of `seen`. */
export async function waitFor<T>(
  what: string,
  look: () => T | Promise<T>,
  seen: () => unknown = () => '',
  timeoutMs: number = TIMEOUT_MS,
): Promise<NonNullable<Exclude<T, false>>> {
  const endMs = performance.now() + timeoutMs;
  for (;;) {
    const found = await look();
    if (found) return found as NonNullable<Exclude<T, false>>;
    if (performance.now() > endMs) assert.fail(`waited ${timeoutMs} ms for ${what}; ${JSON.stringify(await seen())}`);
    await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
  }
}

/** Polls until a condition holds. */
export async function until(holds: () => boolean | Promise<boolean>): Promise<void> {
  await waitFor(String(holds), holds);
}
