/** Requests without credentials must name a known host, which the page of another site cannot do. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ExchangeRequest, PROGRAM_HEADER } from '../../../src/base/exchange.js';
import { createKnownHosts, machineNames } from '../../../src/platform/http/known-hosts.js';

const request = (host: string | undefined, more: Partial<ExchangeRequest> = {}): ExchangeRequest => ({
  method: 'GET',
  path: '/state',
  query: '',
  remote: '127.0.0.1:1',
  headers: host === undefined ? {} : { host },
  ...more,
});

test('addresses, names of this machine and names that the DNS does not have are known', () => {
  const isKnown = createKnownHosts({ own: ['M1.example.org', '10.0.0.1', undefined] }, ['m1', 'box.lan']);
  const known = [
    '127.0.0.1:5050',
    '[::1]:5050',
    '[fe80::1]',
    '10.9.8.7',
    'localhost:5050',
    'ui.localhost:80',
    'master',
    'm1:5050',
    'm1.example.org:5050',
    'M1.Example.Org.',
    'box.lan',
    'nas.local',
    'ip-10-0-0-1.ec2.internal:5050',
    '',
    undefined,
  ];
  for (const host of known) assert.equal(isKnown(request(host)), true, host);
  const unknown = [
    'evil.example:5050',
    'm1.example.org.evil.example',
    'xm1.example.org',
    '127.0.0.1.evil.example',
    'localhost.evil.example',
    'evil.example.:5050',
    ' evil.example ',
    'evil.example:',
    'local.evil.example',
    '127.0.0.1.nip.io',
  ];
  for (const host of unknown) assert.equal(isKnown(request(host)), false, host);
});

test('names can be allowed, also all below a domain, or all', () => {
  const isKnown = createKnownHosts({ allowed: ['mete.example.org', '*.corp.example'] }, []);
  const hosts = ['mete.example.org:443', 'a.b.corp.example', 'corp.example', 'xcorp.example', 'example.org'];
  assert.deepEqual(
    hosts.map((host) => isKnown(request(host))),
    [true, true, false, false, false],
  );
  assert.equal(createKnownHosts({ allowed: ['*'] }, [])(request('evil.example')), true);
});

test('web pages can neither use TLS under another name nor send the header of programs', () => {
  const isKnown = createKnownHosts({}, []);
  assert.equal(isKnown(request('evil.example', { isSecure: true })), true);
  assert.equal(isKnown(request('x', { headers: { host: 'master.example.org', [PROGRAM_HEADER]: '1' } })), true);
});

test('a machine has the names beside its own in /etc/hosts, and its name in its domains', () => {
  const hosts = [
    ['127.0.0.1', 'localhost'],
    ['127.0.1.1', 'm1.example.org', 'm1'],
    ['0.0.0.0', 'evil.example'],
  ];
  const resolver = [
    ['nameserver', '10.0.0.2'],
    ['search', 'corp.example', 'example.net'],
  ];
  const names = ['m1', 'm1.example.org', 'm1', 'm1.corp.example', 'm1.example.net'];
  assert.deepEqual(machineNames('m1', hosts, resolver), names);
  assert.deepEqual(machineNames('m1', [], []), ['m1']);
});
