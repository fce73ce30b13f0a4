/** The paths of Mesos' endpoints, and the numbers in their queries. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { endpointRoutes } from '../../../src/platform/http/endpoints.js';
import { numify } from '../../../src/platform/http/query-number.js';
import { respondText } from '../../../src/platform/http/responses.js';
import type { Route } from '../../../src/platform/http/router.js';
import { serving } from './fixtures.js';

const route = (method: string, path: string): Route => {
  return { method, path, handle: (exchange) => respondText(exchange, 200, `${method} ${path}`) };
};

test('[B120] the endpoint with the longest prefix of a path serves it', async (t) => {
  const endpoints = [
    route('GET', '/state'),
    route('GET', '/tasks'),
    route('POST', '/tasks/kill'),
    route('GET', '/quota'),
    route('POST', '/quota'),
    route('DELETE', '/quota/*'),
    route('*', '/api/v1'),
    route('*', '/api/v1/scheduler'),
    route('GET', '/redirect'),
  ];
  const url = await serving(t, [...endpointRoutes('master', endpoints, [route('GET', '/logging/toggle')])]);
  const cases: [method: string, path: string, answer: string][] = [
    ['GET', '/state', 'GET /state'],
    ['GET', '/state.json', 'GET /state'],
    ['GET', '/master/state.json?jsonp=f', 'GET /state'],
    ['GET', '/master/state/', 'GET /state'],
    ['POST', '/master/state', 'GET /state'],
    ['POST', '/state/a/b', 'GET /state'],
    ['GET', '/tasks/t1', 'GET /tasks'],
    ['POST', '/tasks/kill/t1', 'POST /tasks/kill'],
    ['GET', '/quota/eng', 'GET /quota'],
    ['POST', '/quota', 'POST /quota'],
    ['DELETE', '/master/quota/eng', 'DELETE /quota/*'],
    ['POST', '/api/v1/operator', '* /api/v1'],
    ['POST', '/api/v1/scheduler/x', '* /api/v1/scheduler'],
    ['GET', '/logging/toggle/x', 'GET /logging/toggle'],
  ];
  for (const [method, path, answer] of cases) {
    const response = await fetch(url + path, { method });
    assert.deepEqual([response.status, await response.text()], [200, answer], `${method} ${path}`);
  }
  const missing = ['/', '/master', '/master/nothing', '/api', '/redirect/state', '/master/redirect/x', '/state.xml'];
  for (const path of missing) {
    assert.equal((await fetch(url + path)).status, 404, path);
  }
  assert.equal((await fetch(`${url}/state`, { method: 'DELETE' })).status, 405);
});

test('numbers in queries are read like in Mesos', () => {
  const cases: [text: string, value: number | null][] = [
    ['5', 5],
    ['-1', -1],
    ['+7', 7],
    ['010', 10],
    ['0x1F', 31],
    ['-0x10', -16],
    ['2147483647', 2147483647],
    ['2147483648', null],
    ['-2147483649', null],
    ['+0x1', null],
    ['1.5', null],
    ['1e3', null],
    [' 5', null],
    ['', null],
    ['-', null],
    ['0b1', null],
  ];
  for (const [text, value] of cases) assert.equal(numify(text), value, text);
  assert.equal(numify('9007199254740991', 64), 9007199254740991);
  assert.equal(numify('9223372036854775808', 64), null);
});
