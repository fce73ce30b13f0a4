/** A job's token and authority apply only to its own cluster. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { accessOf, type ClientFlags } from '../../../src/clients/cli/client-flags.js';
import type { CommandContext } from '../../../src/clients/cli/context.js';
import { selfSignedCertificate } from '../../../src/platform/tls/certificates.js';

const directory = mkdtempSync(join(tmpdir(), 'mete-job-access-'));
after(() => rmSync(directory, { recursive: true }));

const other = selfSignedCertificate({ name: 'other', days: 1 });
const [tlsCa, tlsKey] = [join(directory, 'other.crt'), join(directory, 'other.key')];
writeFileSync(tlsCa, other.cert);
writeFileSync(tlsKey, other.key, { mode: 0o600 });

const TOKEN = { token: 't' };
const CLEAR = { MESOS_SANDBOX: directory, METE_DRIVER_TOKEN: 't', METE_LEADER: '127.0.0.1:5050' };
const SECURE = {
  ...CLEAR,
  METE_LEADER: '192.0.2.1:5050',
  METE_TLS_CA: selfSignedCertificate({ name: 'own', days: 1 }).cert,
};

const accessIn = (environment: object, flags: ClientFlags = {}) =>
  accessOf(flags, { environment, err: () => undefined } as unknown as CommandContext);

test("the token goes to the job's master, and to those that its authority certifies", () => {
  assert.deepEqual(accessIn(CLEAR).credential, TOKEN);
  assert.deepEqual(accessIn(CLEAR, { master: 'localhost:5050' }).credential, TOKEN);
  assert.deepEqual(accessIn({ ...SECURE, METE_CONTEXT: 'of-the-laptop' }).credential, TOKEN);
  assert.deepEqual(accessIn({ ...SECURE, METE_MASTER: 'zk://election:2181/mete' }).credential, TOKEN);
});

test('the token goes to no other master', () => {
  assert.equal(accessIn(CLEAR, { master: '127.0.0.1:5051' }).credential, null);
  assert.equal(accessIn({ ...CLEAR, METE_MASTER: 'https://other:5050' }).credential, null);
  assert.equal(accessIn(SECURE, { master: 'other:5050', tlsCa }).credential, null);
  assert.equal(accessIn(SECURE, { master: 'other:5050', tlsVerify: 'none' }).credential, null);
  assert.equal(accessIn({ ...SECURE, METE_MASTER: 'other:5050', METE_TLS_CA: tlsCa }).credential, null);
});

test("a master that the job has started gets neither the token nor TLS with the job's authority", () => {
  assert.deepEqual(accessIn(SECURE, { master: '127.0.0.1:5050' }), { credential: null, tls: null });
});

test("a context keeps its certificates within a job, and does not get the job's token", () => {
  const contexts = { lab: { master: 'https://other:5050', tlsCa, tlsCert: tlsCa, tlsKey } };
  mkdirSync(join(directory, 'mete'));
  writeFileSync(join(directory, 'mete', 'contexts.json'), JSON.stringify({ current: null, contexts }));

  const { credential, tls } = accessIn({ ...SECURE, XDG_CONFIG_HOME: directory }, { context: 'lab' });
  assert.deepEqual([credential, tls?.files?.ca, tls?.files?.cert], [null, tlsCa, tlsCa]);
});
