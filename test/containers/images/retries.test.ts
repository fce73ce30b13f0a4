/** The pauses between requests to a registry. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { temporaryError, withRetries } from '../../../src/containers/images/registry/retries.js';

test('[C89] the next request to a registry comes after the time that it demands', async (t) => {
  t.mock.timers.enable({ apis: ['Date'], now: Date.UTC(2026, 0, 1) });
  const demands = ['17', 'Thu, 01 Jan 2026 00:01:00 GMT'];
  const pauses: number[] = [];
  const attempt = (): Promise<string> => {
    const demand = demands.shift();
    if (demand === undefined) return Promise.resolve('done');
    const response = { statusCode: 429, headers: { 'retry-after': demand } };
    return Promise.reject(temporaryError(response, { field: 'registry', value: 'r', reason: 'too many requests' }));
  };
  const pause = (ms: number): Promise<void> => {
    pauses.push(ms);
    return Promise.resolve();
  };
  assert.equal(await withRetries(attempt, { signal: new AbortController().signal, retryMs: 1, pause }), 'done');
  assert.deepEqual(pauses, [17_000, 60_000]);
});
