/** `mete exec` with a real agent: output, input, exit status, errors. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { after, before, test } from 'node:test';
import { openSession, type Session, type SessionOptions } from '../../../../src/clients/cli/tasks/agent-session.js';
import type { TaskId } from '../../../../src/protocol/schema/schema.js';
import type { AgentJson } from '../../../../src/protocol/master-responses.js';
import { startCluster, type TestCluster } from '../../../agent/shell/cluster.js';
import { meteIn } from '../run-mete.js';

let cluster: TestCluster;
let parent: string;
let agent: AgentJson;

before(async () => {
  cluster = await startCluster();
  await cluster.addAgent();
  const scheduler = await cluster.addFramework();
  const variables = [{ name: 'COLOUR', value: 'green' }];
  await scheduler.launch([{ taskId: 'web' as TaskId, command: { value: 'sleep 1000', environment: { variables } } }]);
  parent = (await scheduler.running('web')).containerStatus!.containerId!;
  const answer = await fetch(`http://${cluster.master.address}/slaves`);
  agent = ((await answer.json()) as { slaves: AgentJson[] }).slaves[0]!;
});
after(() => cluster.close());

test('[C94] mete exec runs a command beside a task, with its variables, and exits with its status', async () => {
  const words = ['sh', '-c', 'echo $COLOUR $OWN; echo oops >&2; exit 7'];
  const found = await meteIn({}, 'exec', 'web', '--master', cluster.master.address, '-e', 'OWN=x', '--', ...words);
  assert.deepEqual([found.code, found.out, found.err], [7, 'green x\n', 'oops\n']);
  const unknown = await meteIn({}, 'exec', 'db', '--master', cluster.master.address, '--', 'true');
  assert.deepEqual([unknown.code, unknown.out], [64, '']);
  assert.match(unknown.err, /"db": no id or name matches/);
});

test('[C94] a command of mete exec can open its streams by name', async () => {
  const script = 'echo one > /dev/stdout; echo two | tee /dev/stderr; echo three > /proc/self/fd/1';
  const found = await meteIn({}, 'exec', 'web', '--master', cluster.master.address, '--', 'sh', '-c', script);
  assert.deepEqual([found.code, found.out.split(/\n+/), found.err], [0, ['one', 'two', 'three', ''], 'two\n']);
});

interface Run {
  readonly session: Session;
  readonly output: () => string;
}

async function run(value: string, more: Partial<SessionOptions> = {}): Promise<Run> {
  const pieces: Uint8Array[] = [];
  const session = await openSession({
    agent,
    reader: (send) => send({ tls: null }),
    parent,
    command: { value: '/bin/sh', shell: false, arguments: ['sh', '-c', value], environment: { variables: [] } },
    size: null,
    onOutput: (_type, data) => void pieces.push(data),
    ...more,
  });
  return { session, output: () => Buffer.concat(pieces).toString() };
}

test('[C94] a session passes on large input, at the pace of the command', async () => {
  const { session, output } = await run('wc -c');
  const block = Buffer.alloc(100_000, 'x');
  for await (const piece of Readable.from(Array.from({ length: 50 }, () => block))) {
    if (!session.write(piece as Buffer)) await new Promise<void>((resolve) => session.onDrain(resolve));
  }
  session.endInput();
  assert.equal(await session.ended, 0);
  assert.equal(output().trim(), '5000000');
});

test('[C94] a session ends with its task', async () => {
  const scheduler = await cluster.addFramework();
  const command = { value: 'until [ -e end ]; do sleep 0.05; done' };
  await scheduler.launch([{ taskId: 'short' as TaskId, command }]);
  const container = (await scheduler.running('short')).containerStatus!.containerId!;
  const { session } = await run('touch end; sleep 1000', { parent: container });
  assert.equal(await session.ended, 9);
});

test('[C94] a command that is killed by a signal reports it', async () => {
  const { session } = await run('kill -9 $$');
  assert.equal(await session.ended, 9);
});

test('[C94] an agent that goes away ends a session with an error that names it', async (t) => {
  const server = createServer((request, response) => {
    response.on('error', () => undefined);
    // The first request starts the command.
    if (request.headers['content-type'] === 'application/json')
      response.writeHead(200).write('1', () => {
        response.destroy();
      });
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  const { port } = server.address() as AddressInfo;
  const { session } = await run('true', { agent: { ...agent, hostname: '127.0.0.1', port } });
  await assert.rejects(session.ended, { code: 'UNAVAILABLE', reason: /^the connection was lost \(/ });
});

test('[C94] a session fails if the agent refuses its input, but only if there is any', async (t) => {
  const server = createServer((request, response) => {
    if (request.headers['content-type'] === 'application/recordio') {
      response.writeHead(403).end('403 Forbidden.');
      return;
    }
    let body = '';
    request
      .on('data', (chunk: Buffer) => (body += chunk.toString()))
      .on('end', () => {
        response.writeHead(200);
        if (body.includes('WAIT_NESTED_CONTAINER')) response.end('{}');
        // The first command reads input, the second ends without any.
        else if (body.includes('cat')) response.flushHeaders();
        else response.end();
      });
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  const refusing = { agent: { ...agent, hostname: '127.0.0.1', port: (server.address() as AddressInfo).port } };
  const { session } = await run('cat', refusing);
  session.write(Buffer.from('x'));
  const hint = 'the principal needs attach_containers_input in the ACLs of the master or agent';
  await assert.rejects(session.ended, { code: 'FORBIDDEN', reason: '403 Forbidden.', hint });
  const { session: silent } = await run('true', refusing);
  silent.endInput();
  assert.equal(await silent.ended, null);
});
