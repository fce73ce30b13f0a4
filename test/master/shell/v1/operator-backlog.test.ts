/** Event streams that start while many events happen: real sockets and a mock driver. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { createRecordReader } from '../../../../src/platform/http/record-io.js';
import { ResponseBudget } from '../../../../src/platform/http/response-budget.js';
import { JSON_TYPE } from '../../../../src/platform/http/v1-call.js';
import { createSubscribers, type SubscriberOptions } from '../../../../src/master/shell/v1/operator-events.js';
import type { OperatorEvent } from '../../../../src/protocol/messages/operator.js';
import type { AgentId } from '../../../../src/protocol/schema/schema.js';
import { serving } from '../../../platform/http/fixtures.js';
import { World } from '../../harness.js';
import { Watching } from './operator-fixtures.js';
import { leaveAll, RawConnection, request } from './raw-http.js';

interface Place {
  readonly port: number;
  readonly log: string[];
  readonly publish: (event: OperatorEvent) => void;
}

/** `onWatch` is called right after a stream has started. */
async function place(
  t: TestContext,
  onWatch: (place: Place) => void,
  more: Partial<SubscriberOptions> = {},
): Promise<Place> {
  const listeners: ((event: OperatorEvent) => void)[] = [];
  const log: string[] = [];
  const subscribers = createSubscribers({
    state: new World().state,
    driver: {
      onPublish: (listener) => void listeners.push(listener),
      operate(call, answer) {
        answer(200);
        if (call.type === 'WATCH' && call.watching) onWatch(here);
      },
    },
    log: (_level, text, fields) => log.push(`${text} ${JSON.stringify(fields)}`),
    maxSubscribers: 10,
    maxBufferedBytes: 100_000,
    ...more,
  });
  const handle = (exchange: Parameters<typeof subscribers.subscribe>[0]): void =>
    subscribers.subscribe(exchange, JSON_TYPE, null);
  t.after(() => leaveAll(t));
  const url = await serving(t, [{ method: 'POST', path: '/api/v1', handle }]);
  const publish = (event: OperatorEvent): void => listeners.forEach((listener) => listener(event));
  const here: Place = { port: Number(new URL(url).port), log, publish };
  return here;
}

function removed(number: number): OperatorEvent {
  return { type: 'AGENT_REMOVED', body: { agentId: `${'agent'.repeat(40)}-${number}` as AgentId } };
}

test('[B139] a subscriber gets all events that were queued during its initial state', async (t) => {
  const count = 5000;
  const { port, publish } = await place(t, (here) => {
    for (let i = 0; i < count; i++) here.publish(removed(i));
  });
  const watching = await Watching.start(t, port);
  assert.equal((await watching.next()).type, 'SUBSCRIBED');
  assert.equal((await watching.next()).type, 'HEARTBEAT');
  for (let i = 0; i < count; i++) {
    const { agent_removed: body } = await watching.next();
    assert.deepEqual(body, { agent_id: { value: `${'agent'.repeat(40)}-${i}` } });
  }
  publish(removed(count));
  assert.equal((await watching.next()).type, 'AGENT_REMOVED');
});

test('a stream whose initial state fails is closed, with a log line', async (t) => {
  const { state } = new World();
  const broken = Object.defineProperty({ ...state }, 'frameworks', {
    get() {
      throw new Error('no frameworks today');
    },
  });
  const { port, log } = await place(t, () => undefined, { state: broken });
  const watching = await Watching.start(t, port);
  assert.equal((await watching.next()).type, 'END');
  assert.match(log.join(), /^event stream closed: failed to build the initial state .*no frameworks today/);
});

test('a stream with too many queued events is closed, with a log line', async (t) => {
  const { port, log } = await place(
    t,
    (here) => {
      for (let i = 0; i < 1000; i++) here.publish(removed(i));
    },
    { maxBacklogBytes: 200_000 },
  );
  const watching = await Watching.start(t, port);
  assert.equal((await watching.next()).type, 'END');
  assert.match(log.join(), /^event stream closed: too many events/);
});

test('beyond the limit of initial states, subscriptions get 503 with Retry-After', async (t) => {
  const budget = new ResponseBudget(100);
  const { port } = await place(t, () => undefined, { budget });
  const share = budget.share();
  assert.equal([...share.keep([{ length: 100 }])].length, 1);
  const connection = await RawConnection.open(t, port);
  connection.write(request('POST', '/api/v1', []));
  const { status, headers } = await connection.answer();
  assert.deepEqual([status, headers['retry-after']], [503, '1']);
  share.release();
  const watching = await Watching.start(t, port);
  assert.equal((await watching.next()).type, 'SUBSCRIBED');
  assert.equal((await watching.next()).type, 'HEARTBEAT');
  assert.equal(budget.bytes, 0);
});

test('[B139] a subscriber catches up with more events than a send buffer holds, while further ones happen', async (t) => {
  const count = 110_000;
  let published = 0;
  const publishMore = ({ publish }: Place, more: number): void => {
    for (let i = 0; i < more; i++) publish({ type: 'AGENT_REMOVED', body: { agentId: `${published++}` as AgentId } });
  };
  const here = await place(t, (started) => publishMore(started, count - 5000), { maxBufferedBytes: 2 ** 20 });

  const response = await fetch(`http://127.0.0.1:${here.port}/api/v1`, { method: 'POST' });
  const reader = createRecordReader();
  let received = 0;
  for await (const chunk of response.body!) {
    if (published < count) publishMore(here, 1000);
    for (const record of reader.read(chunk)) {
      const { agent_removed: body } = JSON.parse(Buffer.from(record).toString());
      if (body !== undefined) assert.equal(body.agent_id.value, `${received++}`);
    }
    if (received === count) break;
  }
  assert.deepEqual([received, here.log], [count, []]);
});
