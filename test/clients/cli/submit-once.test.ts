/** A submission is repeated with its key if its response is lost. */
import assert from 'node:assert/strict';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test, type TestContext } from 'node:test';
import { submitOnce } from '../../../src/clients/cli/jobs/managed/submit-once.js';
import { clientFor } from '../../../src/clients/cli/master-client.js';
import { parseMasters } from '../../../src/framework/driver/shell/master-source.js';
import { freePorts } from '../../platform/ha/server-process.js';

type Respond = (response: ServerResponse) => void;

const cutOff: Respond = (response) => void response.destroy();
const withStatus =
  (status: number): Respond =>
  (response) =>
    void response.writeHead(status).end('{"name":"1"}');

const clientOf = (port: number) => clientFor(parseMasters([`127.0.0.1:${port}`]), null, null);

/** The last response is repeated. */
async function masterWith(t: TestContext, ...responses: Respond[]) {
  const paths: string[] = [];
  const server = createServer((request, response) => {
    const respond = responses[paths.push(request.url!) - 1] ?? responses.at(-1)!;
    request.resume().on('end', () => respond(response));
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  t.after(() => void server.close());
  return { paths, request: clientOf((server.address() as AddressInfo).port) };
}

test('all attempts have the same key, and the next submission has another', async (t) => {
  const { paths, request } = await masterWith(t, cutOff, withStatus(504), withStatus(429), withStatus(200));
  assert.deepEqual(await submitOnce(request, {}, '', { forMs: Infinity, pauseMs: 0 }), { name: '1' });
  assert.match(paths[0]!, /^\/jobs\?key=[\w-]{12,64}$/);
  assert.deepEqual(paths, Array(4).fill(paths[0]));

  await submitOnce(request, {});
  assert.notEqual(paths[4], paths[0]);
});

test('a client that gives up says that the job may exist, and how to look', async (t) => {
  const { request } = await masterWith(t, cutOff);
  const hint = /may have been submitted.*mete jobs/;
  await assert.rejects(submitOnce(request, {}, '', { forMs: 0, pauseMs: 0 }), { code: 'UNAVAILABLE', hint });
  await assert.rejects(request('/jobs/1/restart', {}), { hint: /may have made the change/ });
});

test('a refused job and an absent master fail at once, and leave no doubt', async (t) => {
  const { paths, request } = await masterWith(t, withStatus(409));
  await assert.rejects(submitOnce(request, {}), { code: 'NOT_AVAILABLE' });
  assert.equal(paths.length, 1);

  const [port] = await freePorts(1);
  await assert.rejects(submitOnce(clientOf(port!), {}), { hint: /^start a master/ });
});
