/** What a real cluster and a test cluster must agree on. */
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { getEventListeners } from 'node:events';
import { createInterface } from 'node:readline';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import type { Cluster, RemoteCall } from '../../src/library/calls/cluster-types.js';
import { fail, square, wait } from './functions.js';

const echo = <T>(value: T): T => value;

async function all<T>(results: AsyncIterable<T>): Promise<T[]> {
  const values: T[] = [];
  for await (const value of results) values.push(value);
  return values;
}

function valueTests(kind: string, cluster: () => Cluster): void {
  test(`${kind}: values arrive as they were at the call, and a Buffer stays one`, async () => {
    const query = { page: 0 };
    const calls = [1, 2, 3].map((page) => cluster().run(echo, Object.assign(query, { page })));
    assert.deepEqual(await Promise.all(calls), [{ page: 1 }, { page: 2 }, { page: 3 }]);
    function* chunks(): Generator<Buffer> {
      const buffer = Buffer.alloc(1);
      for (const letter of 'abc') yield buffer.fill(letter);
    }
    assert.equal((await all(cluster().map(echo, chunks()))).join(), 'a,b,c');
    const large = Buffer.alloc(3_000_000, 'abc');
    assert.ok(large.equals(await cluster().run(echo, large)));
  });

  test(`${kind}: errors keep their class name and fields; a result that cannot be sent has its own code`, async () => {
    const invalid = (): never => {
      class Invalid extends RangeError {}
      throw Object.assign(new Invalid('no', { cause: { status: 5, retry() {} } }), { issues: [{ path: 'name' }] });
    };
    await assert.rejects(cluster().run(invalid), (error: Error & { issues: unknown }) => {
      assert.equal(error.constructor.name, 'Invalid');
      assert.deepEqual([error.cause, error.issues], [{ status: 5 }, [{ path: 'name' }]]);
      return error instanceof RangeError;
    });
    await assert.rejects(
      cluster().run(() => ({ f: () => 1 })),
      { code: 'UNSENDABLE_RESULT', message: /result\.f/ },
    );
    await assert.rejects(cluster().run(echo, [new URL('http://a')]), /argument\[0\].*instance of URL/);
  });

  test(`${kind}: map yields the results in the order of the items`, async () => {
    assert.deepEqual(await all(cluster().map(square, [3, 1, 2], { role: 'acme', cpus: 0.1 })), [9, 1, 4]);
    await assert.rejects(cluster().map(fail, ['a', 'b']).next(), /no a/);
  });

  test(`${kind}: a function gets variables, and its output reaches the caller`, async () => {
    let output = '';
    const onOutput = (stream: string, bytes: Uint8Array): void => void (output += `${stream} ${String(bytes)}`);
    const greet = (): void => console.error(process.env['GREETING']);
    await cluster().run(greet, null, { env: { GREETING: 'hello' }, onOutput });
    await cluster().run(greet, null, { onOutput });
    assert.equal(output, 'stderr hello\nstderr undefined\n');
  });

  test(`${kind}: a listener of output that throws rejects its call, also one that returns at once`, async () => {
    const onOutput = (): never => assert.fail('disk full');
    for (let i = 0; i < 5; i++)
      await assert.rejects(
        cluster().run(() => console.log(1), null, { onOutput }),
        /full/,
      );
  });
}

function endTests(kind: string, cluster: () => Cluster): void {
  test(`${kind}: a call can be cancelled, and reports its progress`, async () => {
    const stop = new AbortController();
    const reported = new Promise<number>((done) => {
      const call = cluster().run(wait, null, { signal: stop.signal, onProgress: done });
      void assert.rejects(call, /not wanted/);
    });
    assert.equal(await reported, 7);
    stop.abort(new Error('not wanted'));
    await assert.rejects(cluster().run(square, 1, { signal: stop.signal }), /not wanted/);
    assert.equal(await cluster().run(square, 3), 9);
  });

  test(`${kind}: ended calls leave no listener on their signal, which still cancels later calls`, async () => {
    const stop = new AbortController();
    const { signal } = stop;
    await Promise.all([1, 2].map((n) => cluster().run(square, n, { signal })));
    for await (const result of cluster().map(square, [3], { signal })) assert.equal(result, 9);
    assert.deepEqual(getEventListeners(signal, 'abort'), []);
    const onProgress = (): void => stop.abort(new Error('not wanted'));
    await assert.rejects(cluster().run(wait, null, { signal, onProgress }), /not wanted/);
  });

  test(`${kind}: the first and the last progress of each call arrive before its result`, async () => {
    const counts: RemoteCall<number, void> = (from, call) => [1, 2, 3].forEach((n) => call.progress(from + n));
    const starts = Array.from({ length: 30 }, (_, i) => 10 * i);
    await Promise.all(
      starts.map(async (from) => {
        const seen: number[] = [];
        await cluster().run(counts, from, { onProgress: (done) => seen.push(done) });
        assert.deepEqual([seen[0], seen.at(-1)], [from + 1, from + 3]);
      }),
    );
  });

  test(`${kind}: a map ends at once when its reader leaves, and destroys its stream of items`, async () => {
    const items = new PassThrough({ objectMode: true });
    items.write(0);
    let started!: () => void;
    const results = cluster().map(wait, items, { onProgress: () => started() });
    const pending = results.next();
    await new Promise<void>((done) => (started = done));
    await results.return();
    assert.deepEqual([(await pending).done, items.destroyed], [true, true]);
  });

  test(`${kind}: options of the wrong kind are refused by name`, async () => {
    for (const options of [{ signal: {} }, { backoff: { delay: 1 } }, { onProgress: 5 }]) {
      const message = new RegExp(`INVALID_ARGUMENT: ${Object.keys(options)[0]}`);
      await assert.rejects(cluster().run(square, 1, options as never), message);
    }
  });

  test(`${kind}: a function that never ends times out, and does not delay other calls for good`, async () => {
    const never = (): Promise<void> => new Promise(() => undefined);
    await assert.rejects(cluster().run(never, null, { timeout: 100 }), { code: 'TIMED_OUT' });
    const stop = new AbortController();
    const stuck = assert.rejects(cluster().run(never, null, { cpus: 0.1, signal: stop.signal }), /abort/);
    assert.equal(await cluster().run(square, 2, { timeout: '1m' }), 4);
    stop.abort();
    await stuck;
  });

  test(`${kind}: retries, and options that do not exist`, async () => {
    let attempts = 0;
    const onOutput = (): void => void attempts++;
    const fails = (): never => {
      console.log('attempt');
      throw new Error('always');
    };
    await assert.rejects(cluster().run(fails, null, { retries: 2, backoff: 5, onOutput }), /always/);
    assert.equal(attempts, 3);
    await assert.rejects(cluster().run(square, 1, { timeoutMs: 1 } as never), /"timeoutMs".*did you mean timeout\?/);
    await assert.rejects(
      cluster()
        .map(square, [], { attempts: 1 } as never)
        .next(),
      /did you mean retries/,
    );
    await assert.rejects(cluster().exec('true', { retries: 1 } as never), /no such option/);
  });
}

function sourceTests(kind: string, cluster: () => Cluster): void {
  test(`${kind}: map misses nothing of a source that does not wait for its reader`, async () => {
    const lines = (): AsyncIterable<string> => createInterface({ input: new PassThrough().end('a\nb\nc\n') });
    async function* wrapped(source: AsyncIterable<string>): AsyncGenerator<string> {
      yield* source;
    }
    assert.equal((await all(cluster().map((line) => line + 1, lines()))).join(), 'a1,b1,c1');
    assert.equal((await all(cluster().map((line) => line + 2, wrapped(lines())))).join(), 'a2,b2,c2');
    const readLater = cluster().map(echo, lines());
    await cluster().run(square, 1);
    assert.equal((await all(readLater)).join(), 'a,b,c');
  });

  test(`${kind}: a stream of items that fails at once rejects its map`, async () => {
    const items = new PassThrough();
    const results = all(cluster().map((item) => String(item), items));
    items.destroy(new Error('no such file'));
    await assert.rejects(results, /no such file/);
  });

  test(`${kind}: listeners run in the async context of their caller`, async () => {
    const user = new AsyncLocalStorage<string>();
    const talks: RemoteCall<null, void> = (_, call) => {
      console.log('hello');
      call.progress(1);
    };
    await Promise.all(
      ['ann', 'bob'].map((name) =>
        user.run(name, async () => {
          const seen: unknown[] = [];
          const see = (): void => void seen.push(user.getStore());
          await cluster().run(talks, null, { onOutput: see, onProgress: see });
          assert.deepEqual(seen, [name, name]);
        }),
      ),
    );
  });
}

export function callsSuite(kind: string, cluster: () => Cluster): void {
  sourceTests(kind, cluster);
  valueTests(kind, cluster);
  endTests(kind, cluster);
}
