/** Which requests lead through the proxy of the environment. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { requestResponse } from '../../../src/platform/tls/http-request.js';
import { proxyFor, routeTo } from '../../../src/platform/tls/proxy.js';
import { testAuthority } from './certs.js';

const ENVIRONMENT = {
  HTTPS_PROXY: 'http://secure.example:3128',
  http_proxy: 'plain.example:8080',
  NO_PROXY: 'internal.example, .corp.example,10.0.0.0/8 fd00::/8,host.example:5000',
};

const hostFor = (url: string, environment: object = ENVIRONMENT): string | undefined =>
  proxyFor(new URL(url), environment as Record<string, string>)?.host;

test('proxies are chosen by scheme, and hosts in no_proxy are reached directly', () => {
  assert.equal(hostFor('https://registry.example/'), 'secure.example:3128');
  assert.equal(hostFor('http://registry.example/'), 'plain.example:8080');
  for (const direct of [
    'https://internal.example/',
    'https://a.internal.example/',
    'https://a.corp.example/',
    'https://10.1.2.3/',
    'https://[fd00::1]/',
    'https://host.example:5000/',
    'https://localhost/',
    'http://127.0.0.1:5000/',
    'https://[::1]/',
  ])
    assert.equal(hostFor(direct), undefined, direct);
  for (const other of ['https://notinternal.example/', 'https://11.0.0.1/', 'https://host.example/']) {
    assert.equal(hostFor(other), 'secure.example:3128', other);
  }
  assert.equal(hostFor('https://registry.example/', { all_proxy: 'http://all.example' }), 'all.example');
  assert.equal(hostFor('https://registry.example/', { ...ENVIRONMENT, no_proxy: '*' }), undefined);
  assert.equal(hostFor('https://registry.example/', {}), undefined);
  const socks = { https_proxy: 'socks5://b.example' };
  assert.throws(() => hostFor('https://a.example/', socks), /is not an address such as/);
});

test('HTTPS goes through a tunnel of the proxy', async (t) => {
  const files = testAuthority(t).issue('server', { hosts: ['files.test'] });
  const [cert, key, ca] = [files.cert, files.key, files.ca].map((path) => readFileSync(path));
  const server = createSecureServer({ cert, key }, ({ url }, response) => {
    response.writeHead(200, { connection: 'close' }).end(url);
  });
  const proxy = createServer().on('connect', (_request, socket) => {
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    server.emit('connection', socket);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');

  const { env } = process;
  process.env = { ...env, https_proxy: `127.0.0.1:${proxy.address().port}`, no_proxy: '', NO_PROXY: '' };
  t.after(() => {
    process.env = env;
    proxy.close();
  });

  for (const path of ['/1', '/2', '/3']) {
    const url = new URL(path, 'https://files.test');
    assert.equal(await text(await requestResponse(url, { ca, ...routeTo(url, {}, false) })), path);
  }
});
