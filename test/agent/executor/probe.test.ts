/** Checks with real servers: they accept what curl accepts for Mesos. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { type AddressInfo, createServer as createTcpServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test, type TestContext } from 'node:test';
import { type Probe, runProbe } from '../../../src/agent/executor/probe.js';
import { type CheckStatus, watchTask } from '../../../src/agent/executor/task-watch.js';
import type { TaskInfo } from '../../../src/protocol/messages/task.js';
import { placeIn } from './place.js';

/** A self-signed certificate for another host name, used only here. */
const KEY = `-----BEGIN PRIVATE KEY-----
MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQglXqfNHx7lkiV5zLf
7AytnJ6h71OlUVpxw9bHOeWkHwOhRANCAAQepiIZhgnisiC392tF/ekVtsV/saDk
f6O3V5VP1pFVKzHNoY2UAaxYXmykbmfFD1tRLCALafLa+RYmGwyeL0nw
-----END PRIVATE KEY-----`;
const CERTIFICATE = `-----BEGIN CERTIFICATE-----
MIIBhjCCASugAwIBAgIUZbG6YOxebXYd1vnXg9w9qq8+vCgwCgYIKoZIzj0EAwIw
FzEVMBMGA1UEAwwMZXhhbXBsZS50ZXN0MCAXDTI2MTIyMDA3NDkwN1oYDzIxMjYx
MTI2MDc0OTA3WjAXMRUwEwYDVQQDDAxleGFtcGxlLnRlc3QwWTATBgcqhkjOPQIB
BggqhkjOPQMBBwNCAAQepiIZhgnisiC392tF/ekVtsV/saDkf6O3V5VP1pFVKzHN
oY2UAaxYXmykbmfFD1tRLCALafLa+RYmGwyeL0nwo1MwUTAdBgNVHQ4EFgQUNWlz
AKKl1uKHm/IKzvo53F/duIYwHwYDVR0jBBgwFoAUNWlzAKKl1uKHm/IKzvo53F/d
uIYwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjOPQQDAgNJADBGAiEApYlXeQgR7mVN
k5dzuQqpaWhPShb+hIqP2xuNBBnLza4CIQDpbmXl4jdsxkLIOaS0PvGVs42vq7OS
sLsr+aFEVLWCuw==
-----END CERTIFICATE-----`;

const directory = mkdtempSync(join(tmpdir(), 'mete-probe-'));
after(() => rmSync(directory, { recursive: true, force: true }));
const place = placeIn(directory);

function find(probe: Probe, timeoutMs = 20_000) {
  return runProbe(probe, place, timeoutMs, new AbortController().signal);
}

/** The error of a check without a result. */
async function fault(probe: Probe): Promise<string> {
  const finding = await find(probe);
  assert.ok(typeof finding === 'string', JSON.stringify(finding));
  return finding;
}

/** Listens on a free port; null if the address is not available. */
async function listen(t: TestContext, server: Server, host = '127.0.0.1'): Promise<number | null> {
  const isListening = await new Promise<boolean>((resolve) => {
    server.once('error', () => resolve(false));
    server.listen(0, host, () => resolve(true));
  });
  if (!isListening) return null;
  t.after(() => server.close());
  return (server.address() as AddressInfo).port;
}

async function serve(t: TestContext, listener: RequestListener): Promise<number> {
  return (await listen(t, createServer(listener)))!;
}

test('[C49] a health check follows redirects, also relative ones, and uses the last status', async (t) => {
  const places: Readonly<Record<string, string>> = {
    '/': 'login?next=%2F',
    '/login?next=%2F': '/home',
    '/gone': '/404',
  };
  const port = await serve(t, ({ url = '' }, response) => {
    const location = url === '/loop' ? '/loop' : places[url];
    if (location !== undefined) response.writeHead(302, { location }).end();
    else response.writeHead(url === '/home' ? 200 : url === '/same' ? 304 : 404).end();
  });
  const statusOf = (path?: string) => find({ type: 'HTTP', port, ...(path === undefined ? {} : { path }) });
  assert.deepEqual(await statusOf(), { type: 'HTTP', statusCode: 200 });
  assert.deepEqual(await statusOf('/gone'), { type: 'HTTP', statusCode: 404 });
  assert.deepEqual(await statusOf('/same'), { type: 'HTTP', statusCode: 304 }, 'a redirect without a Location');
  const listed = await find({ type: 'HTTP', port, path: '/gone', statuses: [302] });
  assert.deepEqual(listed, { type: 'HTTP', statusCode: 302 }, 'a listed status is not followed');
  assert.equal(await statusOf('/loop'), 'HTTP request failed: more than 50 redirects');
});

test('[C49] a health check over https does not verify certificates, also after a redirect', async (t) => {
  const secure = createHttpsServer({ key: KEY, cert: CERTIFICATE }, (_request, response) => response.end('well'));
  const port = (await listen(t, secure))!;
  assert.deepEqual(await find({ type: 'HTTP', scheme: 'https', port }), { type: 'HTTP', statusCode: 200 });
  const location = `https://127.0.0.1:${port}/`;
  const plain = await serve(t, (_request, response) => response.writeHead(301, { location }).end());
  assert.deepEqual(await find({ type: 'HTTP', port: plain }), { type: 'HTTP', statusCode: 200 });
});

test('[C49] health checks with protocol IPv6 reach servers on ::1', async (t) => {
  const port = await listen(
    t,
    createServer((_request, response) => response.end()),
    '::1',
  );
  if (port === null) return t.skip('this machine has no ::1');
  const protocol = 'IPv6';
  assert.deepEqual(await find({ type: 'HTTP', port, protocol }), { type: 'HTTP', statusCode: 200 });
  assert.deepEqual(await find({ type: 'TCP', port, protocol }), { type: 'TCP', succeeded: true });
  const healthCheck = { type: 'HTTP', http: { port, protocol }, delaySeconds: 0 } as const;
  const healthy = await new Promise((resolve) => {
    const watch = watchTask({ info: { healthCheck }, place, onHealth: resolve, onCheck: () => undefined });
    t.after(watch.end);
  });
  assert.equal(healthy, true);
});

test('[C49] a check of a container without an address does not reach a server of the agent', async (t) => {
  const port = await serve(t, (_request, response) => response.end());
  const alone = { ...place, networkInfos: [{ name: 'none' }] };
  for (const type of ['HTTP', 'TCP'] as const) {
    const result = await runProbe({ type, port }, alone, 0, new AbortController().signal);
    assert.match(JSON.stringify(result), /failed: the container has no IPv4 address/);
  }
});

test('[C49] requests with unusual paths, servers and ports', async (t) => {
  const seen: string[] = [];
  const port = await serve(t, ({ url = '', headers }, response) => {
    seen.push(url);
    response.writeHead(headers['user-agent'] === undefined ? 403 : 200, { padding: 'x'.repeat(50_000) }).end();
  });
  for (const path of ['/a b?c=ü', '/[1]{2}']) {
    assert.deepEqual(await find({ type: 'HTTP', port, path }), { type: 'HTTP', statusCode: 200 }, path);
  }
  assert.deepEqual(seen, ['/a%20b?c=%C3%BC', '/[1]%7B2%7D']);
  const sloppy = createTcpServer((socket) => {
    socket.on('error', () => undefined);
    socket.once('data', () => socket.end('HTTP/1.0 200 OK\nContent-Length: 0\n\n'));
  });
  assert.deepEqual(await find({ type: 'HTTP', port: (await listen(t, sloppy))! }), { type: 'HTTP', statusCode: 200 });
  assert.match(await fault({ type: 'HTTP', port: 70_000 }), /^HTTP request failed: /);
  assert.match(await fault({ type: 'TCP', port: 70_000 }), /^TCP connection failed: /);
});

test('[C49] the timeout of a check includes redirects; zero means no timeout', async (t) => {
  const port = await serve(t, ({ url }, response) => {
    if (url === '/') response.writeHead(302, { location: '/silent' }).end();
  });
  assert.equal(await find({ type: 'HTTP', port }, 100.5), 'HTTP request timed out after 0.1005secs');
  const command = { value: 'sleep 0.1; exit 4' };
  assert.deepEqual(await find({ type: 'COMMAND', command }, 0), { type: 'COMMAND', exitCode: 4 });
  assert.deepEqual(await find({ type: 'COMMAND', command }, 1e12), { type: 'COMMAND', exitCode: 4 });
});

test('[C50] command checks: program lookup, signals, missing programs', async () => {
  const named = { shell: false, value: 'sh', arguments: ['its-name', '-c', 'test "$0" = its-name'] };
  assert.deepEqual(await find({ type: 'COMMAND', command: named }), { type: 'COMMAND', exitCode: 0 });
  const killed = await find({ type: 'COMMAND', command: { value: 'kill -9 $$' } });
  assert.equal(killed, 'Command terminated with signal Killed');
  const missing = await fault({ type: 'COMMAND', command: { shell: false, value: 'no-such-program' } });
  assert.match(missing, /^Command failed: .*no-such-program/);
});

test('[C49][C50] a delay of years works; paused checks do nothing and resume at once', async (t) => {
  const early = join(directory, 'early');
  const count = join(directory, 'count');
  writeFileSync(count, '');
  const watches = (check: TaskInfo['check'], healthCheck?: TaskInfo['healthCheck']) => {
    let received: (status: CheckStatus) => void = () => undefined;
    const info = { check, ...(healthCheck === undefined ? {} : { healthCheck }) } as TaskInfo;
    const watch = watchTask({ info, place, onHealth: () => undefined, onCheck: (status) => received(status) });
    t.after(watch.end);
    const next = () => new Promise<CheckStatus>((resolve) => (received = resolve));
    return { watch, next };
  };
  // Each check has a different result.
  const counting = (file: string) => ({ command: { value: `echo >> ${file}; exit $(($(wc -l < ${file}) % 200))` } });
  const soon = { type: 'COMMAND', delaySeconds: 0, intervalSeconds: 0 } as const;
  const never = { type: 'COMMAND', delaySeconds: 1e9, command: { value: `touch ${early}` } } as const;
  const { watch, next } = watches({ ...soon, command: counting(count) }, never);
  await next();
  watch.pause();
  const other = watches({ ...soon, command: counting(join(directory, 'other')) });
  const rounds = async (): Promise<number> => {
    for (let round = 0; round < 3; round++) await other.next();
    return readFileSync(count).length;
  };
  assert.equal(await rounds(), await rounds(), 'no check runs');
  watch.resume();
  await next();
  assert.equal(existsSync(early), false);
});
