/** Backpressure on a v1 framework that sends calls without waiting for responses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Clock, createRealClock } from '../../../../src/platform/runner/clock.js';
import { ask, JSON_LINE, master, PATH, TestFramework } from './fixtures.js';
import { RawConnection, request } from './raw-http.js';

const CALLS = 6000;

/** A clock that blocks the core until `goOn`. */
function stoppableClock(): { readonly clock: Clock; readonly stop: () => void; readonly goOn: () => void } {
  const real = createRealClock();
  let held: (() => void)[] | null = null;
  const defer = (callback: () => void): void => void (held === null ? real.defer(callback) : held.push(callback));
  return {
    clock: { ...real, defer },
    stop: () => (held = []),
    goOn() {
      const callbacks = held ?? [];
      held = null;
      for (const callback of callbacks) real.defer(callback);
    },
  };
}

test('pipelined calls are throttled by backpressure, and all are processed', async (t) => {
  const { clock, stop, goOn } = stoppableClock();
  const { port } = await master(t, { clock });
  const framework = await TestFramework.start(t, port);
  const waiting = async (): Promise<number> => {
    const { body } = await ask(t, port, 'GET', '/metrics/process');
    return (JSON.parse(body) as Record<string, number>)['runner/waiting']!;
  };
  const ids = Array.from({ length: CALLS }, (_, i) => `task-${i}`);
  const calls = ids.map((id) => {
    const reconcile = { tasks: [{ task_id: { value: id } }] };
    const call = { type: 'RECONCILE', framework_id: { value: framework.frameworkId }, reconcile };
    return request('POST', PATH, [JSON_LINE, `Mesos-Stream-Id: ${framework.streamId}`], JSON.stringify(call));
  });
  const connection = await RawConnection.open(t, port);
  stop();
  connection.write(Buffer.concat(calls));
  // The first 4,096 get immediate responses. Then backpressure sets in, and 16 more requests may wait for theirs.
  while ((await waiting()) < 4096 + 16);
  for (let i = 0; i < 50; i++) assert.equal(await waiting(), 4096 + 16);
  goOn();
  for (let i = 0; i < CALLS; i++) assert.equal((await connection.answer()).status, 202);
  const received: string[] = [];
  while (received.length < CALLS) {
    const { status } = await framework.body<{ status: { task_id: { value: string } } }>('UPDATE');
    received.push(status.task_id.value);
  }
  assert.deepEqual(received, ids);
});
