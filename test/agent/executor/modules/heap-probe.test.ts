/** Measures the memory of worker threads while the main thread uses many timers. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { Worker } from 'node:worker_threads';
import { ROOT } from '../../../../scripts/lib/process.mjs';
import { createHeapProbe } from '../../../../src/agent/executor/modules/heap-probe.js';

const IDLE = "setInterval(() => {}, 1000); require('node:worker_threads').parentPort.postMessage('here')";
const ROUNDS = 250;
const ASKS = 5;
const BATCHES = 40;

/** Sets and clears timers with many different delays, so that Node's timer queue changes constantly. */
function churn(): void {
  for (let batch = 0; batch < BATCHES; batch++) {
    const after = (i: number): number => 1e5 + ((batch * 7919 + i * 31) % 9973);
    const timers = Array.from({ length: 50 }, (_, i) => setTimeout(() => undefined, after(i)));
    timers.forEach(clearTimeout);
  }
}

test('responses of threads that arrive during timer changes do not break timers', async () => {
  const worker = new Worker(IDLE, { eval: true });
  await once(worker, 'message');
  const probe = createHeapProbe();
  try {
    while ((await probe.usedBytes(worker.threadId)) === null);
    const asked: Promise<number | null>[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      for (let ask = 0; ask < ASKS; ask++) asked.push(probe.usedBytes(worker.threadId));
      churn();
      await new Promise(setImmediate);
    }
    for (const used of await Promise.all(asked)) assert.ok(used === null || used > 0);
    assert.equal(await probe.usedBytes(worker.threadId + 1), null, 'an unknown thread');
  } finally {
    probe.close();
    await worker.terminate();
  }
});

const LITTERS = `require('node:v8').setFlagsFromString('--expose-gc');
  globalThis[Symbol.for('mete.collectGarbage')] = require('node:vm').runInNewContext('gc');
  const { parentPort } = require('node:worker_threads');
  parentPort.on('message', () => parentPort.postMessage(Buffer.alloc(50e6, 1).length));`;

test('dead buffers do not count as live', async (t) => {
  const worker = new Worker(LITTERS, { eval: true });
  const probe = createHeapProbe();
  t.after(() => probe.close());
  t.after(() => worker.terminate());

  for (let measured = 0; measured < 30;) {
    worker.postMessage(0);
    await once(worker, 'message');

    const live = await probe.liveBytes(worker.threadId);
    if (live === null) continue;

    assert.ok(live < 50e6, `${live} bytes`);
    measured++;
  }
});

const PROBE = pathToFileURL(join(ROOT, 'dist/src/agent/executor/modules/heap-probe.js')).href;

/** The loop ends when V8's best compiler has taken it over. Then the thread only makes arrays. */
const LOOPS = `const { parentPort, workerData } = require('node:worker_threads');
  import(workerData).then(({ offerCollector }) => {
    offerCollector();
    require('node:v8').setFlagsFromString('--allow-natives-syntax');
    const run = (body) => new Function('report', body)((value) => parentPort.postMessage(value));
    run('let i = 0; while (i < 3e8 && !%CurrentFrameIsTurbofan()) i++; report(i < 3e8)');
    run('for (;;) globalThis.last = new Array(1000)');
  });`;

test('a long loop in a worker thread is optimized while it runs, and can still be measured and ended', async (t) => {
  const worker = new Worker(LOOPS, { eval: true, workerData: PROBE });
  const probe = createHeapProbe();
  t.after(() => probe.close());
  t.after(() => worker.terminate());

  assert.deepEqual(await once(worker, 'message'), [true]);
  for (let measured = 0; measured < 50;) if ((await probe.usedBytes(worker.threadId)) !== null) measured++;
});
