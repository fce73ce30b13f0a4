/** The certificates that mete makes, and how it reads those of others. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { createAuthority, issueCertificate, revocationList } from '../../../src/platform/tls/certificates.js';
import { explainTls } from '../../../src/platform/tls/tls-errors.js';
import { Tls, watchExpiry } from '../../../src/platform/tls/tls.js';
import { until } from '../../wait.js';
import { testAuthority } from './certs.js';

const HOSTS = ['10.77.0.1', '::1', 'fe80::1:2', 'm1.example.org', '*.example.com'];

test('[B95] a certificate is signed by its authority, for all its hosts and no others', () => {
  const authority = createAuthority({ name: 'größer, "x" + y', days: 10 });
  const ca = new X509Certificate(authority.cert);
  const made = new X509Certificate(issueCertificate(authority, { name: 'm1', hosts: HOSTS, days: 5 }).cert);
  assert.ok(ca.ca && !made.ca);
  assert.ok(made.checkIssued(ca) && made.verify(ca.publicKey));
  assert.equal(made.checkIP('10.77.0.1'), '10.77.0.1');
  assert.ok(made.checkIP('fe80:0:0:0:0:0:1:2') !== undefined);
  assert.equal(made.checkIP('10.77.0.2'), undefined);
  assert.equal(made.checkHost('M1.example.org'), 'm1.example.org');
  assert.equal(made.checkHost('x.example.com'), '*.example.com');
  const days = (Date.parse(made.validTo) - Date.now()) / (24 * 3600 * 1000);
  assert.ok(days > 4.9 && days < 5.1, made.validTo);
});

test('[B95] lifetimes beyond 2049 are valid dates', () => {
  const { cert } = createAuthority({ name: 'x', days: 36_500 });
  assert.match(new X509Certificate(cert).validTo, / 21\d\d GMT$/);
});

test('[B95] invalid files are rejected with the flag, the file and a correction', (t) => {
  const authority = testAuthority(t);
  const { cert, key, ca } = authority.issue('a');
  const other = authority.issue('b');
  const empty = join(authority.directory, 'empty');
  writeFileSync(empty, '');
  const fails = (files: ConstructorParameters<typeof Tls>[0], text: RegExp): void => {
    assert.throws(() => new Tls(files), text);
  };
  fails({ cert }, /--tls-cert ".*": it has no key; set --tls-key/);
  fails({ cert, key: other.key }, /--tls-key .*does not belong to the certificate/);
  fails({ cert: key, key }, /--tls-cert .*not a certificate in PEM/);
  fails({ cert, key: cert }, /--tls-key .*not a private key in PEM/);
  fails({ ca: empty }, /--tls-ca .*contains no certificate/);
  fails({ ca: `${ca}.missing` }, /--tls-ca .*ENOENT/);
  fails({ cert, key, verify: 'mutual' }, /--tls-verify .*set --tls-ca/);
  fails({ cert, key, curves: 'P-1' }, /--tls-curves "P-1": .*write X25519:P-256/);
});

test('[B95] certificates stay in use while their files cannot be read', async (t) => {
  const files = testAuthority(t).issue('m1', { days: 20 });
  const warnings: string[] = [];
  const tls = new Tls(files, (text) => void warnings.push(text));
  const before = tls.material;
  rmSync(files.cert);
  symlinkSync(files.cert, files.cert);
  while (warnings.length === 0) {
    assert.equal(tls.material, before);
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
  assert.match(warnings[0]!, /certificates not reloaded: .*--tls-cert .*ELOOP/);
  assert.equal(tls.material, before);
});

test('[B95] a certificate that expires within two weeks, or has expired, causes a warning', (t) => {
  const authority = testAuthority(t);
  const warnings: string[] = [];
  const read = (days: number, nowMs?: number): void => {
    void new Tls(authority.issue('m1', { days }, nowMs), (text) => void warnings.push(text));
  };
  read(20);
  read(10);
  read(1, Date.now() - 9 * 24 * 3600 * 1000);
  assert.equal(warnings.length, 2);
  assert.match(warnings[0]!, /expires on .*; renew it/);
  assert.match(warnings[1]!, /expired on/);
});

test('[B95] a process that runs on warns daily, from two weeks before its certificate expires', (t) => {
  const dayMs = 24 * 3600 * 1000;
  const tls = new Tls(testAuthority(t).issue('m1', { days: 20 }));
  const warnings: string[] = [];
  t.mock.timers.enable({ apis: ['setInterval', 'Date'], now: Date.now() });
  watchExpiry(tls, (text) => void warnings.push(text));
  const counts = Array.from({ length: 8 }, () => {
    t.mock.timers.tick(dayMs);
    return warnings.length;
  });
  assert.deepEqual(counts, [0, 0, 0, 0, 0, 1, 2, 3]);
  assert.match(warnings[0]!, /expires on .*; renew it/);
});

test('[B95] files that become invalid are reported, and the former ones stay in use', async (t) => {
  const authority = testAuthority(t);
  const warnings: string[] = [];
  const tls = new Tls(authority.issue('m1'), (text) => void warnings.push(text));
  const before = tls.material;
  rmSync(tls.files.key!);
  while (warnings.length < 2) {
    assert.equal(tls.material, before);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  assert.match(warnings[1]!, /certificates not reloaded: .*--tls-key/);
});

test('[B95] a revocation list stays in use if its file is cut off, and its removal is reported', async (t) => {
  const ca = join(testAuthority(t).directory, 'with-list.crt');
  const authority = createAuthority({ name: 'x', days: 10 });
  writeFileSync(ca, authority.cert + revocationList(authority, [{ serialNumber: '4001', atMs: Date.now() }]));
  const warnings: string[] = [];
  const tls = new Tls({ ca }, (text) => void warnings.push(text));
  const listsAfter = async (text: string): Promise<number> => {
    writeFileSync(ca, text);
    warnings.length = 0;
    await until(() => tls.material.ca.length === 0 || warnings.length > 0);
    return tls.material.crl.length;
  };
  assert.equal(await listsAfter(readFileSync(ca, 'utf8').slice(0, -100)), 1);
  assert.match(warnings[0]!, /certificates not reloaded: .*--tls-ca .*cut off/);
  assert.throws(() => new Tls({ ca }), /cut off/);
  assert.equal(await listsAfter(authority.cert), 0);
  assert.match(warnings[0]!, /lost its revocation list/);
});

test('[B95] errors of OpenSSL without a code are explained by their text', () => {
  const message = 'write EPROTO 80AC:error:0A00010B:SSL routines:ssl3_get_record:wrong version number:x.c:350:\n';
  assert.match(explainTls({ code: 'EPROTO', message }, 'server')!.reason, /server does not use TLS/);
  assert.equal(explainTls({ code: 'ECONNREFUSED', message: 'refused' }, 'server'), null);
});
