/** Watches how quickly an agent responds while it works. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Run } from '../../harness/run.js';
import { summarize } from '../../harness/statistics.js';

const POLL_MS = 5;

/** Requests `/health` until the signal is aborted, and records the 99th percentile of the response times. */
export async function watchHealth(
  run: Run,
  { address }: { readonly address: string },
  signal: AbortSignal,
): Promise<void> {
  const samples: number[] = [];
  while (!signal.aborted) {
    const startMs = performance.now();
    await (await fetch(`http://${address}/health`)).text();
    samples.push(performance.now() - startMs);
    await sleep(POLL_MS);
  }
  run.addSample('health', summarize(samples).p99);
}
