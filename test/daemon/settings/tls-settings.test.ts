/** Settings for TLS, and Mesos' variables. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MASTERS } from '../../../src/daemon/settings/cluster-types.js';
import { filesOfLibprocess, tlsFilesOf, tlsOfClient, tlsOfServer } from '../../../src/daemon/settings/tls-settings.js';

const ENABLED = { LIBPROCESS_SSL_ENABLED: '1', LIBPROCESS_SSL_CERT_FILE: 'c', LIBPROCESS_SSL_KEY_FILE: 'k' };
const ignore = (): void => undefined;

test('[B95] LIBPROCESS_SSL_* have the meaning that they have in Mesos', () => {
  assert.equal(filesOfLibprocess({ ...ENABLED, LIBPROCESS_SSL_ENABLED: 'false' }), null);
  const read = (more: object): object => filesOfLibprocess({ ...ENABLED, ...more })!;
  const files = { cert: 'c', key: 'k', ca: undefined, verify: 'none', supportsDowngrade: false, curves: undefined };
  assert.deepEqual(read({}), files);
  assert.deepEqual(read({ LIBPROCESS_SSL_VERIFY_SERVER_CERT: 'true', LIBPROCESS_SSL_CA_DIR: 'd' }), {
    ...files,
    ca: 'd',
    verify: 'server',
  });
  assert.deepEqual(read({ LIBPROCESS_SSL_REQUIRE_CLIENT_CERT: '1', LIBPROCESS_SSL_SUPPORT_DOWNGRADE: '1' }), {
    ...files,
    verify: 'mutual',
    supportsDowngrade: true,
  });
  assert.deepEqual(read({ LIBPROCESS_SSL_ECDH_CURVES: 'auto' }), files);
  assert.deepEqual(read({ LIBPROCESS_SSL_ECDH_CURVES: 'P-256' }), { ...files, curves: 'P-256' });
});

test('[B95] --tls-… replace the variables of Mesos', () => {
  assert.equal(tlsFilesOf({ tlsCa: 'ca' }, ENABLED)?.cert, undefined);
  assert.equal(tlsFilesOf({}, ENABLED)?.cert, 'c');
  const { cert, curves } = tlsFilesOf({ tlsCurves: 'X25519' }, { ...ENABLED, LIBPROCESS_SSL_ECDH_CURVES: 'P-384' })!;
  assert.deepEqual([cert, curves], ['c', 'X25519']);
  assert.equal(tlsFilesOf({}, {}), null);
  const added = tlsFilesOf({ tlsRequirePurpose: true, tlsSupportDowngrade: true }, ENABLED)!;
  assert.deepEqual([added.cert, added.requiresPurpose, added.supportsDowngrade], ['c', true, true]);
});

test('a client verifies servers under the variables of Mesos, unless they say not to', () => {
  const verifyOf = (more: Record<string, string>): unknown =>
    tlsOfClient({}, { LIBPROCESS_SSL_ENABLED: '1', ...more }, ignore)?.verify;
  assert.equal(verifyOf({}), 'server');
  assert.equal(verifyOf({ LIBPROCESS_SSL_VERIFY_SERVER_CERT: '0' }), 'none');
  assert.equal(verifyOf({ LIBPROCESS_SSL_VERIFY_CERT: 'false' }), 'none');
});

test('[B95] a client uses TLS for an address with https://, a server needs a certificate', () => {
  const master = MASTERS.read('https://m1:5050/', '--master');
  assert.equal(MASTERS.print(master), 'https://m1:5050');
  assert.ok(tlsOfClient({ master }, {}, ignore) !== null);
  assert.equal(tlsOfClient({ master: MASTERS.read('http://m1:5050', '--master') }, {}, ignore), null);
  assert.throws(() => tlsOfServer({ tlsVerify: 'server' }, {}, ignore), /--tls-cert .*mete certs issue/);
});
