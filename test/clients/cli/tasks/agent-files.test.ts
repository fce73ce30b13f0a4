/** Files of agents: the address that responds, authentication, errors. */
import assert from 'node:assert/strict';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { MeteError } from '../../../../src/base/errors.js';
import { type AgentFiles, filesOfAgent } from '../../../../src/clients/cli/tasks/agent-files.js';
import type { PrincipalSecret } from '../../../../src/platform/settings/credentials.js';
import { agentReader } from '../../../../src/framework/task/shell/agent-reader.js';
import { StatusError } from '../../../../src/platform/http/read-remote-file.js';
import type { AgentJson } from '../../../../src/protocol/master-responses.js';

const OPS: PrincipalSecret = { principal: 'ops', secret: 's3' };

/** The files of a server on 127.0.0.1 that registered with a hostname. */
async function filesAt(
  t: TestContext,
  respond: RequestListener,
  credential: PrincipalSecret | null = null,
  hostname = '127.0.0.1',
): Promise<AgentFiles> {
  const server = createServer(respond);
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  t.after(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const reader = agentReader({ credential, tls: null }, '127.0.0.1', () => Promise.resolve({ token: null }));
  return filesOfAgent({ hostname, port, pid: `slave(1)@127.0.0.1:${port}` } as AgentJson, reader);
}

const isError =
  (code: string, text: RegExp) =>
  (error: unknown): boolean =>
    error instanceof MeteError && error.code === code && text.test(error.message);

test('the IP address is used if the hostname cannot be reached', async (t) => {
  // Nothing listens on the other loopback address.
  const files = await filesAt(t, (_request, response) => void response.end('{"offset": 7}'), null, '127.0.0.2');
  assert.equal(await files.size('/f'), 7);
});

test('a token of the master comes before the password, and is renewed when it has expired', async () => {
  let tokens = 0;
  let valid = 'Bearer 1';
  const seen: (string | undefined)[] = [];
  const reader = agentReader({ credential: OPS, tls: null }, '127.0.0.1', () =>
    Promise.resolve({ token: String(++tokens) }),
  );
  const read = (): Promise<void> =>
    reader(({ authorization }) => {
      seen.push(authorization);
      return authorization === valid ? Promise.resolve() : Promise.reject(new StatusError(401, ''));
    });
  await read();
  await read();
  valid = 'Bearer 2';
  await read();
  assert.deepEqual(seen.splice(0), [undefined, 'Bearer 1', 'Bearer 1', 'Bearer 1', 'Bearer 2']);
  valid = 'none';
  await assert.rejects(read(), StatusError);
  assert.deepEqual(seen, ['Bearer 2', 'Bearer 3', 'Basic b3BzOnMz']);
});

test('the credential is sent only if the agent requires authentication', async (t) => {
  const seen: (string | undefined)[] = [];
  const open: RequestListener = (request, response) => {
    seen.push(request.headers.authorization);
    response.end('[]');
  };
  assert.deepEqual(await (await filesAt(t, open, OPS)).list('/d'), []);
  assert.deepEqual(seen, [undefined]);
  const guarded: RequestListener = (request, response) => {
    response.statusCode = request.headers.authorization === 'Basic b3BzOnMz' ? 200 : 401;
    response.end('[]');
  };
  assert.deepEqual(await (await filesAt(t, guarded, OPS)).list('/d'), []);
  await assert.rejects((await filesAt(t, guarded)).list('/d'), isError('NOT_AUTHENTICATED', /set --principal/));
  const other = { ...OPS, secret: 'wrong' };
  await assert.rejects((await filesAt(t, guarded, other)).list('/d'), isError('NOT_AUTHENTICATED', /401/));
});

test('missing files are null, other failures are errors', async (t) => {
  const status =
    (code: number): RequestListener =>
    (_request, response) => {
      response.statusCode = code;
      response.end('no');
    };
  const missing = await filesAt(t, status(404));
  assert.deepEqual([await missing.list('/x'), await missing.size('/x')], [null, null]);
  await assert.rejects(
    missing.read('/x', { from: 0 }, () => undefined),
    isError('NOT_FOUND', /sandbox/),
  );
  await assert.rejects((await filesAt(t, status(403))).list('/x'), isError('FORBIDDEN', /access_sandboxes/));
  await assert.rejects((await filesAt(t, status(500))).list('/x'), isError('UNAVAILABLE', /HTTP status 500/));
});
