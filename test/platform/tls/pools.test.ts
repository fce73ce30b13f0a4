/** Clients that repeat requests over TLS pay for one handshake, and still check the certificate. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { ROOT } from '../../../scripts/lib/process.mjs';
import { clientFor } from '../../../src/clients/cli/master-client.js';
import { createHttpClient } from '../../../src/platform/http/client.js';
import {
  type Certificate,
  createAuthority,
  issueCertificate,
  selfSignedCertificate,
} from '../../../src/platform/tls/certificates.js';
import { clusterPool, sendRequest } from '../../../src/platform/tls/fetch.js';
import { pinOf } from '../../../src/platform/tls/pinned.js';
import { trusting } from '../../../src/platform/tls/tls.js';

const AUTHORITY = createAuthority({ name: 'test', days: 2 });
const ofJob = () => selfSignedCertificate({ name: 'job', hosts: ['elsewhere'], days: 1 });

/** The URL of a server that responds with the number of its connections so far. The first `/cut` gets no response. */
async function serve(t: TestContext, { cert, key }: Certificate): Promise<string> {
  let connections = 0;
  let cuts = 0;
  const server = createServer({ cert, key }, (request, response) => {
    if (request.url === '/cut' && cuts++ === 0) request.socket.destroy();
    else response.end(String(connections));
  });
  server.on('connection', () => connections++);
  t.after(() => server.close().closeAllConnections());

  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `https://127.0.0.1:${(server.address() as AddressInfo).port}/`;
}

test('the pool of a cluster keeps its connection, and refuses a certificate for another host', async (t) => {
  const tls = trusting(AUTHORITY.cert);
  const pool = clusterPool(tls, 'agent');
  t.after(() => pool.destroy());
  const serveAs = (host: string) => serve(t, issueCertificate(AUTHORITY, { name: 'a1', hosts: [host], days: 1 }));
  const get = async (url: string) => (await sendRequest(tls, url, { server: 'agent', pool })).text();

  const url = await serveAs('127.0.0.1');
  assert.deepEqual([await get(url), await get(url), await get(url)], ['1', '1', '1']);
  await assert.rejects(get(await serveAs('elsewhere')), /has another name/);
});

test('a command reads from its master over one connection, replaces a closed one, and sends changes apart', async (t) => {
  const url = await serve(t, issueCertificate(AUTHORITY, { name: 'master', hosts: ['127.0.0.1'], days: 1 }));
  const addresses = [{ host: '127.0.0.1', port: Number(new URL(url).port) }];
  const request = clientFor({ type: 'addresses', addresses }, null, trusting(AUTHORITY.cert));

  assert.deepEqual([await request('/jobs'), await request('/jobs'), await request('/jobs')], [1, 1, 1]);
  assert.equal(await request('/cut'), 2);
  assert.deepEqual([await request('/jobs', {}), await request('/jobs', {})], [3, 4]);
});

test('an executor keeps its connection to a job, but only for the certificate of that job', async (t) => {
  const client = createHttpClient();
  t.after(() => client.close());
  const certificate = ofJob();
  const url = await serve(t, certificate);
  const get = async (pin: string) => text((await client.get(url + pin)).chunks);

  const pin = pinOf(certificate.cert);
  assert.deepEqual([await get(pin), await get(pin), await get(pin)], ['1', '1', '1']);
  await assert.rejects(get(pinOf(ofJob().cert)), /self-signed/);
  await assert.rejects(get(''), /self-signed/);
});

test('the questions of a call about its project share a connection', async (t) => {
  // The module passes a function to a thread as text, which tsx would break with its helpers.
  const { askCaller } = await import(`${ROOT}/dist/src/framework/modules/worker/ask-caller.js`);

  // A question blocks its thread, so the server needs another.
  const certificate = ofJob();
  const code = `const { parentPort, workerData } = require('node:worker_threads');
    let connections = 0;
    const server = require('node:https').createServer(workerData, (_, response) => response.end(String(connections)));
    server.on('connection', () => connections++).listen(0, '127.0.0.1', () => parentPort.postMessage(server.address().port));`;
  const worker = new Worker(code, { eval: true, workerData: certificate });
  t.after(() => worker.terminate());
  const [port] = await once(worker, 'message');

  const ask = () => askCaller({ url: `https://127.0.0.1:${port}/`, ca: certificate.cert }, { paths: [], use: 'test' });
  assert.deepEqual([ask(), ask(), ask()], [1, 1, 1]);
});
