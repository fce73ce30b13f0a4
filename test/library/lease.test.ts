/** The deadlines of a lease, on a clock that the test moves. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Call, type CallSpec } from '../../src/library/calls/call.js';
import { Lease } from '../../src/library/calls/leases/lease.js';
import { Frame } from '../../src/library/calls/leases/lease-wire.js';
import { createWorld } from '../../src/sim/cluster/world.js';

/** What has become of a call after some minutes in which its worker has sent only these frames. */
function after(minutes: number, needsLoad: boolean, frames: readonly number[] = [], timeoutMs = 0): string {
  const world = createWorld();
  const nothing = (): void => undefined;
  const events: string[] = [];
  const lease = new Lease({
    clock: {
      now: () => world.nowMs,
      soon: (act) => act(),
      after(ms, act) {
        world.schedule(world.nowMs + ms, act);
        return nothing;
      },
    },
    limits: () => ({ ageMs: 2000, idleMs: 100 }),
    ready: nothing,
    answered: nothing,
    giveBack: nothing,
    warn: nothing,
    ended: nothing,
    kill: () => void events.push('killed'),
  });
  lease.attach({ data: new Uint8Array(), send: () => needsLoad, updated: nothing, close: nothing });
  lease.received(Frame.HELLO, 0, Buffer.alloc(0));
  const spec = { name: 'f', timeoutMs } as CallSpec;
  lease.run([new Call(spec, new Uint8Array(), (_isFulfilled, error) => void events.push(String(error)))], false);
  for (const type of frames) lease.received(type, 0, Buffer.alloc(0));
  world.runUntil(world.nowMs + minutes * 60_000);
  return events.join('\n');
}

test('a call without a timeout fails if its module does not load, but may run for any time', () => {
  assert.equal(after(4, true), '');
  assert.match(after(6, true), /TIMED_OUT.*loading its code takes too long.*\nkilled$/);
  assert.equal(after(600, true, [Frame.STARTED]), '');
  assert.equal(after(600, false), '');
});

test('the timeout of a call is suspended while it fetches a package, but not for ever', () => {
  const fetching = [Frame.STARTED, Frame.FETCHING];
  assert.equal(after(4, true, fetching, 1000), '');
  assert.match(after(6, true, fetching, 1000), /TIMED_OUT/);
  assert.match(after(1, true, [...fetching, Frame.FETCHED], 1000), /TIMED_OUT/);
});

/** The calls that a lease takes back from a batch of three, after each step of its clock. Alarms ring after a step. */
function takenBack(stepsMs: readonly number[]): number[] {
  const nothing = (): void => undefined;
  const timers = new Set<{ atMs: number; act: () => void }>();
  let nowMs = 0;
  let count = 0;
  const lease = new Lease({
    clock: {
      now: () => nowMs,
      soon: (act) => act(),
      after(ms, act) {
        const timer = { atMs: nowMs + ms, act };
        timers.add(timer);
        return () => void timers.delete(timer);
      },
    },
    limits: () => ({ ageMs: 2000, idleMs: 100 }),
    ready: nothing,
    answered: nothing,
    giveBack: (calls) => void (count += calls.length),
    warn: nothing,
    ended: nothing,
    kill: nothing,
  });
  lease.attach({ data: new Uint8Array(), send: () => false, updated: nothing, close: nothing });
  lease.received(Frame.HELLO, 0, Buffer.alloc(0));
  const spec = { name: 'f', timeoutMs: 0 } as CallSpec;
  lease.run(
    [1, 2, 3].map(() => new Call(spec, new Uint8Array(), nothing)),
    false,
  );
  lease.received(Frame.STARTED, 0, Buffer.alloc(0));

  return stepsMs.map((ms) => {
    nowMs += ms;
    for (const { atMs, act } of [...timers]) if (atMs <= nowMs) act();
    return count;
  });
}

test('a lease takes back the batch of a blocked worker, but first reads the results after a pause of its own', () => {
  assert.deepEqual(takenBack([100, 399, 1]), [0, 0, 2]);
  assert.deepEqual(takenBack([30_000, 499, 1]), [0, 0, 2]);
});
