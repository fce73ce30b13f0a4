/** Responses that several clients share: who shares, what each one gets, and the memory for slow clients. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { FanOut } from '../../../src/platform/http/fan-out.js';
import { respondPieces } from '../../../src/platform/http/json-stream.js';
import { SharedReads } from '../../../src/platform/http/shared-reads.js';
import { pause, TimeSlice } from '../../../src/platform/http/time-slices.js';
import fc from '../../property.js';
import { until } from '../../wait.js';

/** A client whose buffer is full after each write, until `read`. */
function clientOf({ query = '', encoding = 'identity', isFast = true } = {}) {
  const chunks: Uint8Array[] = [];
  const client = {
    request: { method: 'GET', path: '/', query, headers: { 'accept-encoding': encoding }, remote: 'test' },
    isComplete: false,
    isFast,
    text: () => String(encoding === 'gzip' ? gunzipSync(Buffer.concat(chunks)) : Buffer.concat(chunks)),
    read: () => undefined,
    leave: () => undefined,
    onAborted: (callback) => void (client.leave = callback),
    respond(_status, _headers, body) {
      chunks.push(body);
      client.isComplete = true;
    },
    stream: () => ({
      bufferedBytes: 1,
      write(chunk) {
        chunks.push(chunk);
        if (client.isFast) setImmediate(() => client.read());
        return false;
      },
      onDrain: (callback) => void (client.read = callback),
      end: () => void (client.isComplete = true),
      destroy: () => client.leave(),
    }),
  };
  return client;
}

const LETTERS = [...'abcdefghijkl'];

/** One chunk for each letter. */
async function* letters(prefix = '') {
  for (const letter of LETTERS) yield await Promise.resolve(prefix + letter);
}

test('only equal requests of the same viewer share a response', async () => {
  const reads = new SharedReads();
  const requests = [
    ['ann'],
    ['ann'],
    ['bob'],
    [null],
    ['null'],
    ['ann', { query: 'a' }],
    ['ann', { encoding: 'gzip' }],
  ];
  let responses = 0;
  const clients = requests.map(([viewer, options]) => {
    const client = clientOf(options);
    void reads.serve(client, [viewer], (batch) => respondPieces(batch, letters(`${responses++}`)));
    return client;
  });

  await until(() => clients.every(({ isComplete }) => isComplete));
  const expected = [0, 0, 1, 2, 3, 4, 5].map((n) => LETTERS.map((letter) => `${n}${letter}`).join(''));
  assert.deepEqual(
    clients.map(({ text }) => text()),
    expected,
  );
});

test('requests during a response share the next one, which a stalled client does not prevent', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const reads = new SharedReads();
  let responses = 0;
  const serve = (client) => reads.serve(client, [], (batch) => respondPieces(batch, letters(`${responses++}`)));
  const clients = [clientOf({ isFast: false }), clientOf(), clientOf()];
  const served = [];
  for (const client of clients) {
    served.push(serve(client));
    await pause();
  }
  assert.equal(responses, 1);

  t.mock.timers.tick(2000);
  await served[2];
  assert.deepEqual(
    clients.map(({ text }) => text().slice(0, 4)),
    ['0a', '1a1b', '1a1b'],
  );

  clients[0].leave();
  await served[0];
  // A mocked timer that is cleared during a later test would remove one of that test.
  while (!clients[2].isComplete) await pause();
});

test('a long response waits while further requests arrive, but not for ever', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  for (const [requests, expectedMs] of [
    [1, 200],
    [5, 800],
    [25, 2000],
  ]) {
    const reads = new SharedReads(() => 1600);
    let hasBegun = false;
    const respond = () => Promise.resolve(void (hasBegun = true));

    let steps = 0;
    while (!hasBegun) {
      if (steps++ < requests) void reads.serve(clientOf(), [], respond);
      t.mock.timers.tick(100);
      await pause();
    }
    assert.equal(steps * 100, expectedMs);
  }
});

test('a client that lags by megabytes gets the same bytes', async () => {
  const pieces = Array.from({ length: 100 }, (_, i) => `${i} é日`.repeat(10_000));
  const [fast, slow] = [clientOf(), clientOf({ isFast: false })];
  const fanOut = new FanOut(fast.request, { maxBytes: Infinity, bytes: 0 });
  for (const client of [fast, slow]) fanOut.add(client);
  await respondPieces(fanOut, pieces);

  slow.isFast = true;
  slow.read();
  await until(() => slow.isComplete && fast.isComplete);
  for (const { text } of [fast, slow]) assert.ok(text() === pieces.join(''));
});

test('an error reaches all requests of its batch, and no later one', async () => {
  const reads = new SharedReads();
  const fail = () => reads.serve(clientOf(), [], () => assert.fail('broken view'));
  await Promise.all([fail(), fail()].map((served) => assert.rejects(served, /broken view/)));

  const client = clientOf();
  await reads.serve(client, [], (batch) => respondPieces(batch, ['{}']));
  assert.equal(client.text(), '{}');
});

test('a fast client does not wait for a stalled one, which is disconnected after a minute', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const [fast, stalled] = [clientOf(), clientOf({ isFast: false })];
  const budget = { maxBytes: 100, bytes: 0 };
  const fanOut = new FanOut(fast.request, budget);
  for (const client of [stalled, fast]) fanOut.add(client);

  await respondPieces(fanOut, letters());
  assert.deepEqual([fast.text(), stalled.text(), budget.bytes], [LETTERS.join(''), 'a', LETTERS.length]);

  t.mock.timers.tick(60_000);
  assert.deepEqual([stalled.isComplete, budget.bytes], [false, 0]);
});

test('in any order of reads and disconnects, those who stay get everything, within the limit of memory', async () => {
  const steps = fc.array(fc.tuple(fc.nat(2), fc.nat(9)), { maxLength: 40, size: 'max' });
  await fc.assert(
    fc.property(fc.nat(8), steps, async (maxBytes, script) => {
      const clients = [0, 1, 2].map(() => clientOf({ isFast: false }));
      const staying = new Set(clients);
      const budget = { maxBytes, bytes: 0 };
      const fanOut = new FanOut(clients[0].request, budget);
      for (const client of clients) fanOut.add(client);

      const response = respondPieces(fanOut, letters());
      for (const [at, action] of script) {
        if (action > 0) clients[at].read();
        else if (staying.delete(clients[at])) clients[at].leave();
        await pause();
        assert.ok(budget.bytes <= maxBytes + 1);
      }

      for (const client of staying) client.isFast = true;
      for (const client of staying) client.read();
      await response;
      while ([...staying].some(({ isComplete }) => !isComplete)) await pause();

      // The lag is counted again in a microtask after the last write.
      await pause();

      for (const client of staying) assert.equal(client.text(), LETTERS.join(''));
      assert.equal(budget.bytes, 0);
    }),
  );
});

test('responses take turns, with other work between any two slices', async () => {
  const order: string[] = [];
  const work = async (name: string, next: () => Promise<void>, times: number) => {
    for (let i = 0; i < times; i++) {
      await next();
      order.push(name);
    }
  };
  const next = () => new TimeSlice().next();

  await Promise.all([work('a', next, 2), work('b', next, 2), work('-', pause, 4)]);
  assert.equal(order.join(''), 'a-b-a-b-');
});

test('a slice grows with the other work of the process', async (t) => {
  let nowMs = 0;
  t.mock.method(performance, 'now', () => nowMs);
  const slice = new TimeSlice();
  for (const [otherMs, sliceMs] of [
    [0, 4],
    [60, 30],
    [1000, 100],
  ]) {
    const next = slice.next();
    nowMs += otherMs;
    await next;

    const startMs = nowMs;
    while (!slice.isOver) nowMs++;
    assert.equal(nowMs - startMs, sliceMs);
  }
});
