/** Cross-origin requests: only the allowed paths are readable. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withCors } from '../../../src/platform/http/cors.js';
import { createRouter, type Route } from '../../../src/platform/http/router.js';
import { wsTransport } from '../../../src/platform/transport/ws-transport.js';

const ORIGIN = { origin: 'http://master.example:5050' };

test('[F27] allows cross-origin GET requests to selected paths only', async (t) => {
  const route = (method: string, path: string, status: number): Route => ({
    method,
    path,
    handle: (exchange) => exchange.respond(status, { 'x-of': path }, 'it'),
  });
  const routes = [route('GET', '/open', 200), route('GET', '/shut', 200), route('POST', '/open', 202)];
  const onExchange = withCors(createRouter(routes, { onFault: assert.ifError }), new Set(['/open', '/gone']));
  const listener = await wsTransport.listen({ host: '127.0.0.1', port: 0, onExchange });
  t.after(() => listener.close());
  const ask = async (path: string, options: RequestInit): Promise<[number, string | null]> => {
    const answer = await fetch(`http://127.0.0.1:${listener.port}${path}`, options);
    await answer.arrayBuffer();
    return [answer.status, answer.headers.get('access-control-allow-origin')];
  };
  assert.deepEqual(await ask('/open', { headers: ORIGIN }), [200, '*']);
  assert.deepEqual(await ask('/gone', { headers: ORIGIN }), [404, '*'], 'errors are readable as well');
  assert.deepEqual(await ask('/open', {}), [200, null], 'no cross-origin request');
  assert.deepEqual(await ask('/shut', { headers: ORIGIN }), [200, null]);
  assert.deepEqual(await ask('/open', { method: 'POST', headers: ORIGIN }), [202, null]);

  const preflight = (method: string): RequestInit => {
    return { method: 'OPTIONS', headers: { ...ORIGIN, 'access-control-request-method': method } };
  };
  assert.deepEqual(await ask('/open', preflight('GET')), [204, '*']);
  for (const [path, method] of [
    ['/open', 'POST'],
    ['/open', 'DELETE'],
    ['/shut', 'GET'],
  ] as const) {
    assert.equal((await ask(path, preflight(method)))[1], null, `${method} ${path}`);
  }
});
