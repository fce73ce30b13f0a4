/** Sessions of the web UI: what their cookie allows, and when they end. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ExchangeRequest } from '../../../src/base/exchange.js';
import { WebSessions } from '../../../src/platform/http/sessions.js';
import { quickHash } from '../../builders.js';

function request(more: Partial<ExchangeRequest> = {}, headers: Record<string, string> = {}): ExchangeRequest {
  const all = { host: '10.0.0.1:5050', 'x-mete-ui': '1', ...headers };
  return { method: 'GET', path: '/state', query: '', remote: '10.0.0.9:1', headers: all, ...more };
}

const cookieOf = (setCookie: string): { cookie: string } => ({ cookie: `other=1; ${setCookie.split(';', 1)[0]!}` });

test('a session ends at sign-out, after its lifetime, and when the secret changes', () => {
  const credentials = new Map([['ops', 's1']]);
  let nowMs = 0;
  const sessions = new WebSessions(credentials, () => nowMs);
  const open = (): { cookie: string } => cookieOf(sessions.open(request(), 'ops'));
  const [first, second, third] = [open(), open(), open()];
  assert.equal(sessions.principalOf(request({}, first)), 'ops');
  assert.match(sessions.close(request({}, first)), /Max-Age=0/);
  assert.equal(sessions.principalOf(request({}, first)), null);
  assert.equal(sessions.principalOf(request({}, second)), 'ops');
  credentials.set('ops', 's2');
  assert.equal(sessions.principalOf(request({}, second)), null);
  credentials.set('ops', 's1');
  nowMs = 12 * 60 * 60_000;
  assert.equal(sessions.principalOf(request({}, third)), null);
});

test('[B95] a session continues at another master with the same credentials, and nowhere else', () => {
  const at = (credentials: [string, string][], of: 'master' | 'agent' = 'master', nowMs = 0): WebSessions =>
    new WebSessions(new Map(credentials), () => nowMs, of);
  const first = at([
    ['ops', 's1'],
    ['dev', 's2'],
  ]);
  const cookie = cookieOf(first.open(request(), 'ops'));
  const there = request({ headers: { host: '10.0.0.1:5051', 'x-mete-ui': '1', ...cookie } });
  const next = at([
    ['dev', 's2'],
    ['ops', 's1'],
  ]);
  assert.equal(next.principalOf(there), 'ops');
  next.close(there);
  assert.equal(next.principalOf(there), null);
  assert.equal(
    at(
      [
        ['ops', 's1'],
        ['dev', 's2'],
      ],
      'master',
      12 * 60 * 60_000,
    ).principalOf(there),
    null,
  );
  assert.equal(
    at([
      ['ops', 's1'],
      ['dev', 'changed'],
    ]).principalOf(there),
    null,
  );
  assert.equal(
    at(
      [
        ['ops', 's1'],
        ['dev', 's2'],
      ],
      'agent',
    ).principalOf(there),
    null,
  );
});

test('[B95] with hashes of passwords, masters share sessions only if they have the same key', () => {
  const credentials = new Map([['ops', quickHash('s1')]]);
  const at = (key?: string): WebSessions =>
    new WebSessions(credentials, () => 0, 'master', key === undefined ? undefined : Buffer.from(key));
  const opened = (sessions: WebSessions): Partial<ExchangeRequest> => {
    return { headers: { host: 'x', 'x-mete-ui': '1', ...cookieOf(sessions.open(request(), 'ops')) } };
  };
  const own = at();
  assert.equal(own.principalOf(request(opened(own))), 'ops');
  assert.equal(own.principalOf(request(opened(at()))), null);
  assert.equal(at('key').principalOf(request(opened(at('key')))), 'ops');
  assert.equal(at('key').principalOf(request(opened(at('another')))), null);
});

test('a cookie that was changed opens no session', () => {
  const sessions = new WebSessions(
    new Map([
      ['ops', 's1'],
      ['dev', 's2'],
    ]),
    () => 0,
  );
  const { cookie } = cookieOf(sessions.open(request(), 'dev'));
  const parts = cookie.split('.');
  const forged = (index: number, text: string): string | null =>
    sessions.principalOf(request({}, { cookie: parts.map((part, i) => (i === index ? text : part)).join('.') }));
  assert.equal(forged(2, parts[2]!), 'dev');
  assert.equal(forged(2, Buffer.from('ops').toString('base64url')), null);
  assert.equal(forged(3, ''), null);
  assert.equal(forged(1, 'another'), null);
});

test('the cookie is hidden from scripts and other sites, and needs TLS if the page has it', () => {
  const sessions = new WebSessions(new Map([['ops', 's1']]), () => 0);
  const plain = sessions.open(request(), 'ops');
  assert.match(plain, /^mete-session-\w{8}=[\w.-]+; Path=\/; Max-Age=43200; HttpOnly; SameSite=Strict$/);
  assert.match(sessions.open(request({}, { origin: 'https://mete.example' }), 'ops'), /; Secure$/);
});

test('the cookie counts only for requests of the web UI, and for its downloads', () => {
  const sessions = new WebSessions(new Map([['ops', 's1']]), () => 0);
  const cookie = cookieOf(sessions.open(request(), 'ops'));
  const bare = { host: '10.0.0.1:5050', ...cookie };
  const of = (more: Partial<ExchangeRequest>): string | null =>
    sessions.principalOf({ ...request(), headers: bare, ...more });
  assert.equal(of({}), null);
  assert.equal(of({ path: '/files/download' }), 'ops');
  assert.equal(of({ path: '/files/download', method: 'POST' }), null);
});
