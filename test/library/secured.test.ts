/** `connect` to a cluster with TLS and ACLs. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { Cluster } from '../../src/library/calls/cluster-types.js';
import { connect } from '../../src/library/calls/connect.js';
import type { RemoteContext } from '../../src/library/calls/functions/remote-function.js';
import { startAgent, startMaster } from '../../src/library/services/services.js';
import { selfSignedCertificate } from '../../src/platform/tls/certificates.js';
import { until } from '../wait.js';
import { square } from './functions.js';

const directory = mkdtempSync(join(tmpdir(), 'mete-secured-'));
const parts: { close(): Promise<void> }[] = [];
let address: string;
let secured: Cluster;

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
  parts.push(await startAgent({ master: address, resources: 'cpus:2;mem:1024', tlsCert, tlsKey, tlsVerify: 'none' }));
  secured = await connect(address, { tls: { verify: 'none' } });
  parts.push(secured);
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

test('a function that never awaits sends its output and progress at once', async () => {
  const computes = (_: null, context: RemoteContext): never => {
    for (const line of ['one', 'two', 'three']) console.log(line);
    context.progress(7);
    console.log('x'.repeat(20_000));
    for (;;);
  };
  let seen = '';
  const stop = new AbortController();
  const call = secured.run(computes, null, {
    signal: stop.signal,
    onOutput: (_stream, bytes) => void (seen += String(bytes)),
    onProgress: (done) => void (seen += `${done}\n`),
  });

  await until(() => seen.endsWith('x\n'));
  assert.equal(seen, `one\ntwo\nthree\n7\n${'x'.repeat(20_000)}\n`);
  stop.abort(new Error('enough'));
  await assert.rejects(call, /enough/);
});

test('a function that never awaits sends more output than the buffers of the kernel take', async () => {
  const floods = (bytes: number): never => {
    process.stdout.write(Buffer.alloc(bytes, '.'));
    console.log('last');
    for (;;);
  };
  let received = 0;
  const stop = new AbortController();
  const onOutput = (_stream: string, bytes: Uint8Array): void => void (received += bytes.length);
  const call = secured.run(floods, 40_000_000, { memMb: 512, signal: stop.signal, onOutput });

  await until(() => received === 40_000_005).finally(() => stop.abort(new Error('enough')));
  await assert.rejects(call, /enough/);
});

test('many short lines without an await fit into the memory of a call', async () => {
  const chats = (count: number): void => {
    for (let i = 0; i < count; i++) console.log('item');
  };
  let received = 0;
  await secured.run(chats, 200_000, { onOutput: (_stream, bytes) => void (received += bytes.length) });
  assert.equal(received, 1_000_000);
});

test('a function that ends its thread keeps its output and the reason', async () => {
  const exits = (): never => {
    for (const line of ['one', 'two']) console.log(line);
    process.exit(3);
  };
  let seen = '';
  const call = secured.run(exits, null, { onOutput: (_stream, bytes) => void (seen += String(bytes)) });
  await assert.rejects(call, { code: 'CRASHED', message: /process\.exit\(3\)/ });
  assert.equal(seen, 'one\ntwo\n');
});

test('values and output that exceed the buffers of the kernel arrive whole', async () => {
  const echoes = (bytes: Buffer): Buffer => {
    for (let i = 0; i < 100; i++) process.stdout.write(bytes.subarray(i * 100_000, (i + 1) * 100_000));
    return bytes;
  };
  const sent = randomBytes(30_000_000);
  const output: Uint8Array[] = [];
  const result = await secured.run(echoes, sent, { memMb: 512, onOutput: (_stream, bytes) => void output.push(bytes) });
  assert.ok(result.equals(sent));
  assert.ok(Buffer.concat(output).equals(sent.subarray(0, 10_000_000)));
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
