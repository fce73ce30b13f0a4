/** `connect` to a cluster with TLS and ACLs. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { connect } from '../../src/library/calls/connect.js';
import { startAgent, startMaster } from '../../src/library/services/services.js';
import { selfSignedCertificate } from '../../src/platform/tls/certificates.js';
import { square } from './functions.js';

const directory = mkdtempSync(join(tmpdir(), 'mete-secured-'));
const parts: { close(): Promise<void> }[] = [];
let address: string;

function written(name: string, text: string): string {
  writeFileSync(join(directory, name), text, { mode: 0o600 });
  return join(directory, name);
}

const { cert, key } = selfSignedCertificate({ name: 'master', days: 1 });
const [tlsCert, tlsKey] = [written('tls.crt', cert), written('tls.key', key)];

before(async () => {
  const master = await startMaster({ port: 0, tlsCert, tlsKey, tlsVerify: 'none' });
  parts.push(master);
  address = master.address;
});
after(async () => {
  for (const part of parts.reverse()) await part.close();
  rmSync(directory, { recursive: true });
});

test('errors say that the master has TLS, and name the option', async () => {
  const options = { connectTimeoutMs: 3000, onLog: (): void => undefined };
  await assert.rejects(connect(address, options), { code: 'UNAVAILABLE', message: /uses TLS/ });
  const other = written('other.key', selfSignedCertificate({ name: 'other', days: 1 }).key);
  await assert.rejects(connect(address, { tls: { cert: tlsCert, key: other } }), /tls\.key .*certificate of tls\.cert/);
});

test('the variables of TLS apply with and without an address', async (context) => {
  const variables = { METE_MASTER: address, METE_TLS_VERIFY: 'none' };
  Object.assign(process.env, variables);
  context.after(() => Object.keys(variables).forEach((name) => delete process.env[name]));
  await (await connect()).close();
  await (await connect(address)).close();
});

test('a forbidden priority does not hold back the other calls of its role', async () => {
  const rule = { principals: { type: 'ANY' }, priorities: { type: 'NONE' } };
  const master = await startMaster({ port: 0, acls: written('acls.json', JSON.stringify({ set_priorities: [rule] })) });
  const warnings: string[] = [];
  const cluster = await connect(master.url, { onLog: (_level, text) => warnings.push(text) });
  parts.push(master, cluster);
  const allowed = cluster.run(square, 3);
  await assert.rejects(cluster.run(square, 2, { priority: 50 }), { code: 'FORBIDDEN' });
  parts.push(await startAgent({ master: master.url, resources: 'cpus:2;mem:1024' }));
  assert.equal(await allowed, 9);
  assert.doesNotMatch(warnings.join(), /is ignored/);
});
