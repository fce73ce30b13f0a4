/** Limits for large responses in memory: total size, and idle timeout of clients. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { ResponseBudget } from '../../../src/platform/http/response-budget.js';
import { openRecordStream } from '../../../src/platform/http/record-stream.js';
import { respondMessages } from '../../../src/master/shell/v1/operator-protobuf.js';
import type { ViewMessage } from '../../../src/master/core/views/index.js';
import { getTasks } from '../../../src/protocol/messages/operator-shapes.js';
import { Inbox } from '../../master/shell/v1/fixtures.js';
import { leaveAll, RawConnection, request } from '../../master/shell/v1/raw-http.js';
import { until } from '../../wait.js';
import { serving } from './fixtures.js';

const MIB = 2 ** 20;

/** Much more than the socket buffers of the system. */
const PARTS = 48;

test('accepts the oldest response always, newer ones up to the limit', () => {
  const budget = new ResponseBudget(100);
  const make = (share: ReturnType<ResponseBudget['share']>, ...sizes: number[]): number =>
    [...share.keep(sizes.map((length) => ({ length })))].length;
  const [a, b] = [budget.share(), budget.share()];
  assert.equal(make(b, 40, 40), 2);
  assert.throws(() => make(b, 10, 11), { code: 'OVERLOADED' });
  assert.equal(make(a, 500), 1);
  assert.throws(() => budget.share(), { code: 'OVERLOADED' });
  a.release();
  b.release();
  b.release();
  assert.equal(budget.bytes, 0);
});

test('disconnects a client that does not read a large record', { timeout: 30_000 }, async (t) => {
  t.after(() => leaveAll(t));
  const done = new Inbox<boolean>();
  const url = await serving(t, [
    {
      method: 'GET',
      path: '/',
      async handle(exchange) {
        const stream = openRecordStream(exchange, {
          headers: {},
          maxBufferedBytes: MIB,
          idleTimeoutMs: 300,
          onEnd: () => undefined,
        });
        await stream.writeParts(Array.from({ length: PARTS }, () => Buffer.alloc(MIB)));
        done.push(stream.isOpen);
      },
    },
  ]);
  await idleClient(t, url);
  assert.equal(await done.next(() => true), false);
});

/** A client that reads only the headers of a response. */
async function idleClient(t: TestContext, url: string): Promise<RawConnection> {
  const connection = await RawConnection.open(t, Number(new URL(url).port));
  connection.write(request('GET', '/', []));
  assert.equal((await connection.head()).status, 200);
  connection.socket.pause();
  return connection;
}

const task = { name: 'x'.repeat(MIB), taskId: 't', frameworkId: 'f', agentId: 'a', state: 'TASK_RUNNING' };
const tasks = { name: 'tasks', v1Name: 'tasks', size: PARTS, batch: 1, inside: null };
const message: ViewMessage = { schema: getTasks, lists: [{ ...tasks, print: () => [], describe: () => [task] }] };

test('rejects further large protobuf responses with 503 while others are pending', async (t) => {
  t.after(() => leaveAll(t));
  const budget = new ResponseBudget(MIB);
  const handle = (exchange: Parameters<typeof respondMessages>[0]): Promise<void> =>
    respondMessages(exchange, 'GET_TASKS', message, { budget });
  const url = await serving(t, [{ method: 'GET', path: '/', handle }]);
  const idle = await idleClient(t, url);
  const refused = await fetch(url);
  assert.deepEqual([refused.status, refused.headers.get('retry-after')], [503, '1']);
  assert.match(
    await refused.text(),
    /^OVERLOADED: response "1 pending": pending large responses exceed the memory limit/,
  );
  idle.socket.destroy();
  await until(() => budget.bytes === 0);
  const served = await fetch(url);
  assert.equal((await served.arrayBuffer()).byteLength, Number(served.headers.get('content-length')));
});

test('disconnects a client that does not read a large protobuf response', { timeout: 30_000 }, async (t) => {
  t.after(() => leaveAll(t));
  const budget = new ResponseBudget(MIB);
  const done = new Inbox<number>();
  const url = await serving(t, [
    {
      method: 'GET',
      path: '/',
      async handle(exchange) {
        await respondMessages(exchange, 'GET_TASKS', message, { budget, idleTimeoutMs: 300 });
        done.push(budget.bytes);
      },
    },
  ]);
  await idleClient(t, url);
  assert.equal(await done.next(() => true), 0);
});
