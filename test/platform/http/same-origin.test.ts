/** Cross-site requests: pages of other origins may read, but not change anything. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isSameOrigin } from '../../../src/platform/http/same-origin.js';
import { master } from '../../master/shell/v1/fixtures.js';

test('accepts requests of own pages, also behind a reverse proxy, and of clients that are no browsers', () => {
  const host = 'master:5050';
  const accepted: Record<string, string>[] = [
    {},
    { origin: 'http://master:5050' },
    { origin: 'http://MASTER:5050' },
    { host: 'master', origin: 'https://master' },
    { host: 'master:443', origin: 'https://master' },
    { host: '[::1]:5050', origin: 'http://[::1]:5050' },
    { origin: 'https://mete.example', 'x-forwarded-host': 'mete.example' },
    { origin: 'https://mete.example', 'x-forwarded-host': 'mete.example:443, inner:8080' },
    { origin: 'https://mete.example', 'sec-fetch-site': 'same-origin' },
    { 'sec-fetch-site': 'none' },
  ];
  for (const headers of accepted) assert.ok(isSameOrigin({ headers: { host, ...headers } }), JSON.stringify(headers));
  const rejected: Record<string, string>[] = [
    { origin: 'http://elsewhere.example' },
    { origin: 'http://master' },
    { origin: 'http://master:5051' },
    { origin: 'null' },
    { origin: '' },
    { host: '', origin: 'http://' },
    { origin: 'http://elsewhere.example', 'x-forwarded-host': 'mete.example' },
    { origin: 'http://master:5050', 'sec-fetch-site': 'cross-site' },
    { 'sec-fetch-site': 'same-site' },
  ];
  for (const headers of rejected) assert.ok(!isSameOrigin({ headers: { host, ...headers } }), JSON.stringify(headers));
});

test('a master rejects changes by pages of other origins', async (t) => {
  const { port } = await master(t);
  type Answer = [status: number, text: string];
  const send = async (method: string, path: string, origin: string | null, body?: string): Promise<Answer> => {
    const headers = { 'content-type': 'application/json', ...(origin === null ? {} : { origin }) };
    const options = { method, headers, ...(body === undefined ? {} : { body }) };
    const response = await fetch(`http://127.0.0.1:${port}${path}`, options);
    return [response.status, await response.text()];
  };
  const elsewhere = 'http://elsewhere.example';
  const weights = '[{"role": "eng", "weight": 2}]';
  const [status, text] = await send('PUT', '/weights', elsewhere, weights);
  assert.equal(status, 403);
  assert.match(text, /^403 Forbidden\. Pages of http:\/\/elsewhere\.example may not change this cluster\./);
  for (const path of ['/master/teardown', '/api/v1', '/api/v1/scheduler', '/unknown']) {
    assert.equal((await send('POST', path, elsewhere, '{}'))[0], 403, path);
  }
  assert.equal((await send('GET', '/logging/toggle?level=3&duration=1secs', elsewhere))[0], 403);
  assert.equal((await send('GET', '/logging/toggl%65?level=3&duration=1secs', elsewhere))[0], 403);
  assert.equal((await send('GET', '/state', elsewhere))[0], 401);
  assert.equal((await send('PUT', '/weights', `http://127.0.0.1:${port}`, weights))[0], 200);
  assert.equal((await send('PUT', '/weights', null, weights))[0], 200);
});
