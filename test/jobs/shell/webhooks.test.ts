/** Requests to the webhooks of jobs: where they may go, and which responses are worth another attempt. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test, type TestContext } from 'node:test';
import { createWebhooks } from '../../../src/jobs/shell/webhooks.js';
import { until } from '../../wait.js';

/** Responds with the status in the path, or never. */
async function serve(t: TestContext, headers = {}): Promise<{ host: string; requests: IncomingMessage[] }> {
  const requests: IncomingMessage[] = [];
  const server = createServer((request, response) => {
    requests.push(request);
    const status = Number(request.url!.split('/').at(-1));
    if (status > 0) response.writeHead(status, { location: '/200', ...headers }).end('confidential');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => {
    server.close().closeAllConnections();
  });
  return { host: `127.0.0.1:${(server.address() as AddressInfo).port}`, requests };
}

test('only listed hosts are allowed', () => {
  const { refusal } = createWebhooks(['Chat.invalid', '*.hooks.invalid:443']);
  for (const url of ['http://chat.invalid:81/', 'https://a:b@CHAT.invalid/', 'https://a.hooks.invalid/']) {
    assert.equal(refusal(url), null, url);
  }
  for (const url of [
    'http://chat.invalid@other.invalid/',
    'http://chat.invalid.other.invalid/',
    'https://otherhooks.invalid/',
    'http://a.hooks.invalid/',
    'https://other.invalid/.hooks.invalid',
    'https://other.invalid\\@chat.invalid/',
  ])
    assert.match(refusal(url) ?? url, /an operator allows it with --notify-hosts/);
});

test('a response decides whether to try again; redirects and unlisted hosts get no request', async (t) => {
  const { host, requests } = await serve(t);
  const webhooks = createWebhooks([host]);
  const to = (path: string, at = host): { id: string; url: string; body: string } => ({
    id: 'web.1',
    url: `http://${at}/${path}`,
    body: '{}',
  });
  const outcomes = [];
  for (const path of ['204', '307', '404', '429', '503']) outcomes.push((await webhooks.post(to(path))).outcome);
  assert.deepEqual(outcomes, ['delivered', 'rejected', 'rejected', 'failed', 'failed']);
  assert.equal((await createWebhooks([]).post(to('200'))).outcome, 'rejected');
  assert.equal((await webhooks.post(to('200', `a:%zz@${host}`))).outcome, 'rejected');
  assert.deepEqual(
    requests.map(({ url }) => url),
    ['/204', '/307', '/404', '/429', '/503'],
  );
  assert.equal(requests[0]!.headers['idempotency-key'], 'web.1');
  const late = await createWebhooks([host], 20).post(to('never'));
  assert.deepEqual(late, { outcome: 'failed', reason: 'the request timed out' });
});

test('no job sends to a URL before its Retry-After has passed; other URLs do not wait', async (t) => {
  const { host, requests } = await serve(t, { 'retry-after': '3600' });
  const webhooks = createWebhooks([host]);
  const post = (path: string): Promise<unknown> => webhooks.post({ id: 'a', url: `http://${host}/${path}`, body: '' });
  await post('429');
  void post('429');
  await post('204');
  await post('200');
  assert.deepEqual(
    requests.map(({ url }) => url),
    ['/429', '/204', '/200'],
  );
  webhooks.close();
});

test('requests pass through the proxy of the environment', async (t) => {
  const { host, requests } = await serve(t);
  const before = process.env;
  process.env = { http_proxy: host };
  t.after(() => (process.env = before));
  const result = await createWebhooks(['*']).post({ id: 'a', url: 'http://chat.invalid/204', body: '' });
  assert.deepEqual([result.outcome, requests[0]?.url], ['delivered', 'http://chat.invalid/204']);
});

test('the timeout of a request starts when it leaves the queue of its host', async (t) => {
  const { host, requests } = await serve(t);
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const webhooks = createWebhooks([host]);
  const post = (path: string) => webhooks.post({ id: 'a', url: `http://${host}/${path}`, body: '' });
  const silent = Array.from({ length: 8 }, () => post('never'));
  const queued = post('200');
  await until(() => requests.length === 8);

  t.mock.timers.tick(10_000);
  assert.ok((await Promise.all(silent)).every(({ outcome }) => outcome === 'failed'));
  assert.deepEqual(await queued, { outcome: 'delivered' });
});
