/** A load test records when its master was away or frozen. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MASTER_CPU_READ_MS } from '../../../src/sim/load/master-metrics.js';
import { noCounts } from '../../../src/sim/load/measures.js';
import { Outages } from '../../../src/sim/load/outages.js';

/** The events of a test with a sample each second. `+`: the master answers; `-`: it does not; `x`: it is dead. */
function eventsOf(answers: string, notices: string[] = []) {
  const last = { atMs: 0, counts: { ...noCounts(), agents: 1 }, master: {}, processors: { busyMs: 0, allMs: 0 } };
  const watch = { last, refusal: null, elapsedMs: () => watch.last.atMs };
  const outages = new Outages(watch, { workers: [], onNotice: (text) => notices.push(`${watch.last.atMs}: ${text}`) });

  let readMs = 0;
  for (const answer of answers) {
    const atMs = watch.last.atMs + 1000;
    if (answer === '+') readMs = atMs;

    const uptime = answer === '+' ? { 'process/uptime_secs': atMs / 1000 } : {};
    const counts = answer === 'x' ? { ...noCounts(), disconnects: 1 } : last.counts;
    watch.last = { ...last, atMs, counts, master: { ...uptime, [MASTER_CPU_READ_MS]: readMs } };
    outages.update();
  }
  return outages.events;
}

test('a frozen master is an event from its last answer to its next', () => {
  assert.deepEqual(eventsOf('++-----++'), [
    { atMs: 2000, text: 'the master has stopped answering' },
    { atMs: 8000, text: 'the master answers again' },
  ]);
});

test('a master that misses single requests is no event', () => {
  assert.deepEqual(eventsOf('+-+--+-+'), []);
});

test('the user is told of a dead master at once, and only once', () => {
  const notices: string[] = [];
  eventsOf('++xxxxxx+', notices);
  assert.deepEqual(notices, [
    '3000: connections to the master lost',
    '5000: the master is down; the test waits for it until --drain expires',
    '9000: all have reconnected',
  ]);
});
