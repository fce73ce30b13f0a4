/** A TLS client whose writes leave at once ends and fails like any socket. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { test, type TestContext } from 'node:test';
import { createServer, type TLSSocket } from 'node:tls';
import { selfSignedCertificate } from '../../../src/platform/tls/certificates.js';
import { connectWriteThrough } from '../../../src/platform/tls/write-through.js';

const { cert, key } = selfSignedCertificate({ name: 'server', days: 1 });
const LARGE = randomBytes(20_000_000);

async function open(t: TestContext, ca = cert) {
  const server = createServer({ cert, key }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const accepted = once(server, 'secureConnection').then(([one]) => (one as TLSSocket).on('error', () => undefined));

  const tcp = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const client = connectWriteThrough(tcp, { ca, checkServerIdentity: () => undefined });
  t.after(() => void [server.close(), client.destroy()]);
  return { tcp, client, accepted };
}

function closeOf(socket: Socket): Promise<unknown> {
  return new Promise((done) => socket.on('error', () => undefined).on('close', done));
}

test('each write reaches the kernel before it returns', async (t) => {
  const { tcp, client, accepted } = await open(t);
  const peer = await accepted;

  for (const text of ['one', 'two', 'three']) {
    const before = tcp.bytesWritten;
    client.write(text);
    assert.deepEqual([tcp.bytesWritten > before, tcp.writableLength, client.writableLength], [true, 0, 0]);
  }
  client.end();
  assert.equal((await peer.toArray()).join(''), 'onetwothree');
});

test('a write is complete only when the kernel has all of it', async (t) => {
  const { tcp, client, accepted } = await open(t);
  const peer = await accepted;

  const left = new Promise((done) => client.write(LARGE, () => done(tcp.writableLength)));
  assert.ok(client.writableNeedDrain);
  const received = peer.toArray();
  assert.equal(await left, 0);
  client.end('!');
  assert.ok(Buffer.concat(await received).equals(Buffer.concat([LARGE, Buffer.from('!')])));
});

test('a slow reader gets all that the peer has sent before its end', async (t) => {
  const { client, accepted } = await open(t);
  (await accepted).end(LARGE);

  const parts: Buffer[] = [];
  for await (const part of client) await new Promise((done) => setImmediate(done, parts.push(part as Buffer)));
  assert.ok(Buffer.concat(parts).equals(LARGE));
});

for (const way of ['end', 'destroy'] as const) {
  for (const [state, bytes] of Object.entries({ idle: Buffer.of(1), writing: LARGE })) {
    test(`both layers close after the peer's ${way}, while the client is ${state}`, async (t) => {
      const { tcp, client, accepted } = await open(t);
      const peer = await accepted;
      client.resume().write(bytes);
      peer.resume()[way]();
      await Promise.all([closeOf(client), closeOf(tcp)]);
    });
  }
}

test('it verifies the certificate', async (t) => {
  const { client } = await open(t, selfSignedCertificate({ name: 'server', days: 1 }).cert);
  await assert.rejects(once(client, 'secureConnect'), { code: 'DEPTH_ZERO_SELF_SIGNED_CERT' });
});
