/** Errors and warnings about the certificate and key of a process name their cause. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, copyFileSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { Tls } from '../../../src/platform/tls/tls.js';
import { SAVED_FORMS } from '../../base/saved-forms.js';
import { testAuthority } from './certs.js';

const DAY_MS = 24 * 3600 * 1000;

test('[B95] an encrypted key is named, in both formats, with the command that decrypts it', (t) => {
  const authority = testAuthority(t);
  const files = authority.issue('m1');
  for (const args of [
    ['pkey', '-aes256'],
    ['ec', '-aes256'],
  ]) {
    const key = join(authority.directory, 'encrypted.key');
    execFileSync('openssl', [...args, '-in', files.key, '-passout', 'pass:x', '-out', key], { stdio: 'ignore' });
    const message = /--tls-key .*encrypted with a password; decrypt it: .*openssl pkey/;
    assert.throws(() => new Tls({ ...files, key }), message);
  }
});

/** An authority, an intermediate one that it has signed, and a certificate of that. */
function openChain(directory: string): { root: string; middle: string; leaf: string; key: string } {
  const run = (...args: string[]): void => void execFileSync('openssl', args, { cwd: directory, stdio: 'ignore' });
  writeFileSync(join(directory, 'ca.ext'), 'basicConstraints=critical,CA:TRUE\n');
  writeFileSync(join(directory, 'leaf.ext'), 'subjectAltName=IP:127.0.0.1\n');
  const sign = (name: string, issuer: string, extensions: string): void => {
    const files = ['-keyout', `${name}.key`, '-out', `${name}.csr`];
    run('req', '-newkey', 'rsa:2048', '-nodes', ...files, '-subj', `/CN=${name}`);
    const by = ['-CA', `${issuer}.pem`, '-CAkey', `${issuer}.key`, '-set_serial', '7', '-days', '90'];
    run('x509', '-req', '-in', `${name}.csr`, ...by, '-extfile', extensions, '-out', `${name}.pem`);
  };
  const own = ['-days', '90', '-nodes', '-keyout', 'root.key', '-out', 'root.pem', '-subj', '/CN=root'];
  run('req', '-x509', '-newkey', 'rsa:2048', ...own);
  sign('middle', 'root', 'ca.ext');
  sign('leaf', 'middle', 'leaf.ext');
  const path = (name: string): string => join(directory, name);
  return { root: path('root.pem'), middle: path('middle.pem'), leaf: path('leaf.pem'), key: path('leaf.key') };
}

test('[B95] a missing intermediate certificate causes a warning, a wrong order an error', (t) => {
  const { directory } = testAuthority(t);
  const { root, middle, leaf, key } = openChain(directory);
  const warningsOf = (...parts: string[]): string[] => {
    const warnings: string[] = [];
    const cert = join(directory, 'chain.pem');
    writeFileSync(cert, parts.map((part) => readFileSync(part, 'utf8')).join(''));
    void new Tls({ cert, key, ca: root }, (text) => warnings.push(text));
    return warnings;
  };
  assert.deepEqual(warningsOf(leaf, middle), []);
  assert.deepEqual(warningsOf(leaf, middle, root), []);
  assert.match(warningsOf(leaf).join(), /its authority "CN=middle" is neither in --tls-ca nor in --tls-cert; append/);
  assert.throws(() => warningsOf(middle, leaf), /wrong order: that of the key is number 2; put it first/);
  for (const identity of [{ cert: leaf, key }, {}]) {
    const warnings: string[] = [];
    void new Tls({ ...identity, ca: middle }, (text) => warnings.push(text));
    assert.match(warnings.join(), /--tls-ca has an intermediate authority without its root; add "CN=root"/);
  }
});

test('[B95] a directory of authorities may have subdirectories and links, as Kubernetes mounts it', (t) => {
  const authority = testAuthority(t);
  const secret = join(authority.directory, 'secret');
  mkdirSync(join(secret, '..2026'), { recursive: true });
  copyFileSync(authority.issue('m1').ca, join(secret, '..2026', 'ca.crt'));
  symlinkSync('..2026', join(secret, '..data'));
  symlinkSync('..data/ca.crt', join(secret, 'ca.crt'));
  symlinkSync('removed.pem', join(secret, 'dangling.0'));
  assert.equal(new Tls({ ca: secret }).material.ca.length, 1);
});

test('[B95] a key that others can read, and a certificate that is not valid yet, cause warnings', (t) => {
  const authority = testAuthority(t);
  const files = authority.issue('m1', { days: 30 }, Date.now() + DAY_MS);
  chmodSync(files.key, 0o644);
  const warnings: string[] = [];
  void new Tls(files, (text) => warnings.push(text));
  assert.match(warnings.join('\n'), /valid only from .*; check the clock/);
  assert.match(warnings.join('\n'), /m1\.key \(--tls-key\) is accessible to others/);
  assert.equal(warnings.length, 2);
});

test('[B95] files are read in all encodings, those in DER are named with the command that converts them', (t) => {
  const authority = testAuthority(t);
  const { cert, key, ca } = authority.issue('m1');
  const saved = (path: string, save: (pem: string) => Buffer): string => {
    const copy = `${path}.saved`;
    writeFileSync(copy, save(readFileSync(path, 'utf8')));
    return copy;
  };
  for (const [name, save] of Object.entries(SAVED_FORMS)) {
    const files = { cert: saved(cert, save), key: saved(key, save), ca: saved(ca, save) };
    assert.ok(new Tls(files).material.identity, name);
  }
  const der = (path: string): string => {
    return saved(path, (pem) => Buffer.from(pem.replace(/-----[^-]+-----/g, ''), 'base64'));
  };
  assert.throws(() => new Tls({ cert: der(cert), key }), /--tls-cert .*in DER.*openssl x509 -inform DER/);
  assert.throws(() => new Tls({ cert, key: der(key) }), /--tls-key .*in DER.*openssl pkey -inform DER/);
  assert.throws(() => new Tls({ ca: der(ca) }), /--tls-ca .*in DER/);
  assert.equal(new Tls({ ca: authority.directory }).material.ca.length > 0, true, 'other files in a directory');

  writeFileSync(join(authority.directory, 'crl.pem'), '-----BEGIN X509 CRL-----', 'utf16le');
  assert.throws(
    () => new Tls({ ca: authority.directory }),
    /crl\.pem.*not UTF-8/,
    'a revocation list is never skipped',
  );
});
