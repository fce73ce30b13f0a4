/** Frameworks over HTTP: authentication, and rejected subscriptions. */
import assert from 'node:assert/strict';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTcpServer, type AddressInfo, type Socket } from 'node:net';
import { test } from 'node:test';
import type { FrameworkConnection } from '../../../src/sim/load/framework-connection.js';
import { openCallPipe } from '../../../src/sim/load/http-calls.js';
import { openHttpConnection } from '../../../src/sim/load/http-connection.js';
import type { WorkerContext } from '../../../src/sim/load/worker-context.js';
import { until } from '../../wait.js';
import { writtenMaster } from './written-master.js';

type Answer = (request: IncomingMessage, response: ServerResponse) => void;

/** Connects to a server that gives these responses to SUBSCRIBE in order; resolves after the last one. */
async function subscribeTo(answers: readonly Answer[], credential: WorkerContext['credential']): Promise<string[]> {
  const faults: string[] = [];
  let connection: FrameworkConnection | null = null;
  await new Promise<void>((resolve) => {
    let asked = 0;
    const server = createServer((request, response) => {
      request.resume();
      answers[asked++]!(request, response);
      if (asked < answers.length) return;
      connection?.close();
      response.on('close', () => server.close(() => resolve()));
    });
    server.listen(0, '127.0.0.1', () => {
      const context: WorkerContext = {
        ...writtenMaster().context,
        master: () => `127.0.0.1:${(server.address() as AddressInfo).port}`,
        credential,
        setRefusal: () => undefined,
        onFault: (error) => void faults.push(String(error)),
      };
      const frameworkInfo = { user: 'nobody', name: 'batch-1', roles: ['batch'] };
      const opened = (): void => connection?.call({ type: 'SUBSCRIBE', frameworkInfo });
      connection = openHttpConnection(context, 'json', { opened, received: () => undefined, lost: () => undefined });
    });
  });
  return faults;
}

const answer =
  (status: number, text: string): Answer =>
  (_request, response) => {
    response.writeHead(status, { connection: 'close' }).end(text);
  };

test('a rejected SUBSCRIBE is reported with its reason, and retried with exponential backoff', async (t) => {
  const pauses: number[] = [];
  const { setTimeout: real } = globalThis;
  t.mock.method(globalThis, 'setTimeout', (run: () => void, ms = 0) => {
    // Other tests of this process may have shorter timers.
    if (ms < 400) return real(run, ms);
    pauses.push(ms);
    return real(run, 0);
  });
  const refusals = [answer(503, 'not yet'), answer(403, 'Not authorized to register'), answer(503, 'not yet')];
  const faults = await subscribeTo([...refusals, answer(503, 'the last')], null);
  assert.deepEqual(faults, ['Error: SUBSCRIBE failed: 403 Not authorized to register']);
  assert.deepEqual(pauses.slice(0, 3), [400, 800, 1600]);
});

test('frameworks over HTTP authenticate', async () => {
  const authorizations: unknown[] = [];
  const look: Answer = (request, response) => {
    authorizations.push(request.headers.authorization);
    answer(503, '')(request, response);
  };
  await subscribeTo([look], { principal: 'load', secret: 'a secret' });
  assert.deepEqual(authorizations, [`Basic ${Buffer.from('load:a secret').toString('base64')}`]);
});

test('a framework whose stream breaks just before the end of the test does not resubscribe', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const server = createServer((request, response) => {
    request.resume();
    response.writeHead(200, { 'mesos-stream-id': 'x' }).flushHeaders();
    setImmediate(() => response.destroy());
  });
  t.after(() => server.close());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const written = writtenMaster().context;
  const { measures } = written;
  const context: WorkerContext = {
    ...written,
    master: () => `127.0.0.1:${(server.address() as AddressInfo).port}`,
    batcher: { ...written.batcher, defer: (flush) => void setImmediate(flush) },
  };
  let opened = 0;
  const frameworkInfo = { user: 'nobody', name: 'batch-1' };
  const subscribe = (): void => connection.call({ type: 'SUBSCRIBE', frameworkInfo });
  let connection!: FrameworkConnection;
  await new Promise<void>((resolve) => {
    const handlers = { received: () => undefined, lost: () => setImmediate(resolve) };
    connection = openHttpConnection(context, 'json', { ...handlers, opened: () => (opened++, subscribe()) });
  });
  connection.close();
  t.mock.timers.tick(10_000);
  assert.equal(opened, 1, 'nothing is planned any more');
  subscribe();
  assert.equal(measures.counts.messagesOut, 1, 'nor done');
});

test('a client that awaits responses sends one call at a time; others send all at once', async (t) => {
  for (const awaitsResponses of [true, false]) {
    const callsAtResponse: number[] = [];
    let received = '';
    let peer: Socket | undefined;
    const server = createTcpServer((socket) => {
      peer = socket.on('data', (chunk) => (received += chunk.toString()));
    });
    t.after(() => server.close());
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const pipe = openCallPipe({
      host: '127.0.0.1',
      port: (server.address() as AddressInfo).port,
      tls: null,
      headers: '',
      awaitsResponses,
      defer: (flush) => void setImmediate(flush),
      onRejected: assert.fail,
      onLost: () => assert.fail(),
    });
    for (const name of 'abc') pipe.post(Buffer.from(`<${name}>`));

    for (const name of 'abc') {
      await until(() => received.includes(`<${name}>`));
      callsAtResponse.push(received.split('POST').length - 1);
      peer!.write('HTTP/1.1 202 Accepted\r\ncontent-length: 0\r\n\r\n');
    }
    pipe.close();
    assert.deepEqual(callsAtResponse, awaitsResponses ? [1, 2, 3] : [3, 3, 3]);
  }
});
