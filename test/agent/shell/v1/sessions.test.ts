/**
 * Commands that operators run in the container of a task, like `mesos task exec`: output, exit status, authorization.
 */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { RunningAgent } from '../../../../src/agent/shell/start-agent.js';
import { readProcess } from '../../../../src/containers/processes/proc.js';
import { createRecordReader, frameRecord } from '../../../../src/platform/http/record-io.js';
import { findLauncher } from '../../../../src/containers/launch/program.js';
import { attachInput } from '../../../../src/agent/shell/v1/attach-input.js';
import type { TaskId } from '../../../../src/protocol/schema/schema.js';
import { wsTransport } from '../../../../src/platform/transport/ws-transport.js';
import { untilRequestsTimeOut } from '../../../platform/transport/fixtures.js';
import { until } from '../../../wait.js';
import { startCluster, type TestCluster } from '../cluster.js';
import type { Json } from './fixtures.js';

const RECORDIO = 'application/recordio';
const JSON_TYPE = 'application/json';
const noTerminal = findLauncher() === null ? 'the native launcher is not built' : false;

let cluster: TestCluster;
let agent: RunningAgent;
let parent: Json;
let sandbox: string;
let count = 0;

before(async () => {
  cluster = await startCluster();
  agent = await cluster.addAgent();
  const scheduler = await cluster.addFramework();
  await scheduler.launch([{ taskId: 't' as TaskId, command: { value: 'sleep 1000' } }]);
  const { containerStatus } = await scheduler.running('t');
  const value = containerStatus!.containerId as string;
  parent = { value };
  const { frameworks } = (await (await fetch(`http://${agent.address}/state`)).json()) as {
    readonly frameworks: readonly { readonly executors: readonly { readonly directory: string }[] }[];
  };
  sandbox = realpathSync(frameworks[0]!.executors[0]!.directory);
});

after(() => cluster.close());

function call(type: string, body: Json, headers: Record<string, string> = {}, signal?: AbortSignal): Promise<Response> {
  return fetch(`http://${agent.address}/api/v1`, {
    method: 'POST',
    headers: { 'content-type': JSON_TYPE, ...headers },
    body: JSON.stringify({ type, [type.toLowerCase()]: body }),
    ...(signal === undefined ? {} : { signal }),
  });
}

const nested = (of: Json = parent): Json => ({ value: `session-${count++}`, parent: of });

/** All records of a response. */
async function recordsOf(answer: Response): Promise<Buffer[]> {
  assert.equal(answer.status, 200);
  const reader = createRecordReader();
  const records = reader.read(new Uint8Array(await answer.arrayBuffer()));
  assert.ok(reader.isWhole);
  return records.map((record) => Buffer.from(record));
}

test('[C110] a command in the container of a task: output as records, and exit status', async () => {
  const value = 'pwd; echo $OWN $MESOS_FRAMEWORK_ID; echo $MESOS_EXECUTOR_AUTHENTICATION_TOKEN; echo no >&2; exit 3';
  const containerId = nested();
  const command = { value, environment: { variables: [{ name: 'OWN', value: 'mine' }] } };
  const answer = await call(
    'LAUNCH_NESTED_CONTAINER_SESSION',
    { container_id: containerId, command },
    {
      accept: RECORDIO,
      'message-accept': JSON_TYPE,
    },
  );
  assert.equal(answer.headers.get('content-type'), RECORDIO);
  assert.equal(answer.headers.get('message-content-type'), JSON_TYPE);
  const output: Record<string, string> = { STDOUT: '', STDERR: '' };
  for (const record of await recordsOf(answer)) {
    const { type, data } = JSON.parse(record.toString()) as { type: string; data: { type: string; data: string } };
    assert.equal(type, 'DATA');
    output[data.type] += Buffer.from(data.data, 'base64').toString();
  }
  const [where, variables, token] = output['STDOUT']!.split('\n');
  assert.deepEqual([where, token, output['STDERR']], [sandbox, '', 'no\n']);
  assert.match(variables!, /^mine [-0-9a-f]+-\d{4}$/);
  for (const type of ['WAIT_CONTAINER', 'WAIT_NESTED_CONTAINER']) {
    const end = await (await call(type, { container_id: containerId })).json();
    assert.deepEqual(end, { type, [type.toLowerCase()]: { exit_status: 3 << 8 } });
  }
});

test('[C110] the same with protobuf', async () => {
  const body = { container_id: nested(), command: { value: 'printf hi' } };
  const types = { accept: RECORDIO, 'message-accept': 'application/x-protobuf' };
  const records = await recordsOf(await call('LAUNCH_NESTED_CONTAINER_SESSION', body, types));
  // type: DATA, data { type: STDOUT, data: "hi" }
  assert.deepEqual(
    records.map((record) => record.toString('hex')),
    ['080112060802' + '12026869'],
  );
});

test('[C110] a command is killed when the client disconnects', async () => {
  const leave = new AbortController();
  const body = { container_id: nested(), command: { value: 'echo $$; sleep 1000' } };
  const answer = await call('LAUNCH_NESTED_CONTAINER_SESSION', body, { accept: RECORDIO }, leave.signal);
  const chunk: { readonly value?: Uint8Array } = await answer.body!.getReader().read();
  const { data } = JSON.parse(Buffer.from(chunk.value!).toString().split('\n')[1]!) as { data: { data: string } };
  const pid = Number(Buffer.from(data.data, 'base64').toString());
  assert.notEqual(readProcess(pid), null);
  leave.abort();
  await until(() => readProcess(pid) === null);
});

test('[C110] processes that a command leaves behind end with it', async () => {
  const body = { container_id: nested(), command: { value: '(sleep 20; echo late) & echo done' } };
  const answer = await call('LAUNCH_NESTED_CONTAINER_SESSION', body, { accept: RECORDIO });
  assert.equal(outputIn(await recordsOf(answer)), 'done\n');
});

/** The input of a container; the stream ends with `end`. */
interface OpenInput {
  readonly send: (input: Json) => void;
  readonly end: () => void;
  readonly status: Promise<number>;
}

function inputOf(containerId: Json, address = agent.address): OpenInput {
  let controller!: ReadableStreamDefaultController<Uint8Array>;
  const body = new ReadableStream<Uint8Array>({ start: (given) => void (controller = given) });
  const send = (input: Json): void => {
    const record = { type: 'ATTACH_CONTAINER_INPUT', attach_container_input: input };
    controller.enqueue(frameRecord(Buffer.from(JSON.stringify(record))));
  };
  send({ type: 'CONTAINER_ID', container_id: containerId });
  const status = fetch(`http://${address}/api/v1`, {
    method: 'POST',
    headers: { 'content-type': RECORDIO, 'message-content-type': JSON_TYPE },
    body,
    duplex: 'half',
  }).then((response) => response.status);
  return { send, end: () => controller.close(), status };
}

const typed = (text: string): Json => ({
  type: 'PROCESS_IO',
  process_io: { type: 'DATA', data: { type: 'STDIN', data: Buffer.from(text).toString('base64') } },
});

function outputIn(records: readonly Buffer[]): string {
  const parsed = records.map((record) => JSON.parse(record.toString()) as { data?: { data: string } });
  return parsed.map(({ data }) => Buffer.from(data?.data ?? '', 'base64').toString()).join('');
}

test('[C94] input reaches a command; an empty record ends it', async () => {
  const containerId = nested();
  const body = { container_id: containerId, command: { value: 'cat; exit 4' } };
  const answer = await call('LAUNCH_NESTED_CONTAINER_SESSION', body, { accept: RECORDIO });
  const input = inputOf(containerId);
  input.send(typed('one\n'));
  input.send(typed('two\n'));
  input.send(typed(''));
  assert.equal(outputIn(await recordsOf(answer)), 'one\ntwo\n');
  assert.equal(await input.status, 200);
  input.end();
});

test('[C94] input may pause for any time', async (t) => {
  const received: unknown[] = [];
  const sessions = {
    wait: () => undefined,
    input: (_name: unknown, input: unknown) => Promise.resolve(received.push(input) > 0),
  };
  const listener = await wsTransport.listen({
    host: '127.0.0.1',
    port: 0,
    limits: { handshakeTimeoutMs: 1000 },
    onExchange: (exchange) => attachInput(exchange, { sessions, messageType: JSON_TYPE, refuse: () => null }),
  });
  t.after(() => listener.close());
  const input = inputOf({ value: 'c' }, `127.0.0.1:${listener.port}`);
  await untilRequestsTimeOut(t, listener);
  input.send(typed('late'));
  input.end();
  assert.equal(await input.status, 200);
  assert.equal(received.length, 1);
});

test('[C94] a command on a terminal sees its size, and changes of it', { skip: noTerminal }, async () => {
  const container = { type: 'MESOS', tty_info: { window_size: { rows: 30, columns: 100 } } };
  const run = (containerId: Json, value: string): Promise<Response> =>
    call(
      'LAUNCH_NESTED_CONTAINER_SESSION',
      { container_id: containerId, command: { value }, container },
      {
        accept: RECORDIO,
      },
    );
  assert.equal(outputIn(await recordsOf(await run(nested(), 'stty size'))), '30 100\r\n');
  const containerId = nested();
  const answer = await run(containerId, 'read line; stty size; tty > /dev/null && echo "it is $line"');
  const input = inputOf(containerId);
  const control = { type: 'TTY_INFO', tty_info: { window_size: { rows: 50, columns: 132 } } };
  input.send({ type: 'PROCESS_IO', process_io: { type: 'CONTROL', control } });
  input.send(typed('a terminal\n'));
  assert.match(outputIn(await recordsOf(answer)), /50 132\r\nit is a terminal\r\n$/);
  input.end();
});

test('[C92] a nested container keeps its output in the sandbox; others attach to it, kill and remove it', async () => {
  const containerId = nested();
  const command = { value: 'echo first; read line; echo "$line"; sleep 1000' };
  const launched = await call('LAUNCH_NESTED_CONTAINER', { container_id: containerId, command });
  assert.deepEqual([launched.status, await launched.text()], [200, '']);
  assert.equal((await call('LAUNCH_CONTAINER', { container_id: containerId, command })).status, 202);
  const directory = join(sandbox, 'containers', String(containerId['value']));
  const output = (): string => readFileSync(join(directory, 'stdout'), 'utf8');
  await until(() => output() === 'first\n');
  const attached = await call('ATTACH_CONTAINER_OUTPUT', { container_id: containerId }, { accept: RECORDIO });
  const input = inputOf(containerId);
  input.send(typed('second\n'));
  await until(() => output().includes('second'));
  assert.equal((await call('REMOVE_NESTED_CONTAINER', { container_id: containerId })).status, 500);
  assert.equal((await call('KILL_NESTED_CONTAINER', { container_id: containerId })).status, 200);
  assert.equal(outputIn(await recordsOf(attached)), 'second\n');
  const end = await (await call('WAIT_NESTED_CONTAINER', { container_id: containerId })).json();
  assert.deepEqual(end, { type: 'WAIT_NESTED_CONTAINER', wait_nested_container: { exit_status: 9 } });
  assert.equal((await call('KILL_CONTAINER', { container_id: containerId })).status, 404);
  assert.equal((await call('REMOVE_CONTAINER', { container_id: containerId })).status, 200);
  assert.equal(existsSync(directory), false);
  input.end();
});

test('[C93] a standalone container runs without a framework, in a sandbox that stays until it is removed', async () => {
  const containerId = { value: 'alone' };
  const variables = [{ name: 'MY', value: 'x' }];
  const command = { value: 'echo $MY > file; pwd; exec sleep 1000', environment: { variables } };
  const resources = [{ name: 'cpus', type: 'SCALAR', scalar: { value: 0.1 } }];
  assert.equal((await call('LAUNCH_CONTAINER', { container_id: containerId, command, resources })).status, 200);
  const directory = join(agent.workDir, 'containers/alone');
  await until(() => readFileSync(join(directory, 'stdout'), 'utf8') !== '');
  assert.equal(readFileSync(join(directory, 'stdout'), 'utf8').trim(), realpathSync(directory));
  assert.equal(readFileSync(join(directory, 'file'), 'utf8'), 'x\n');
  const listed = await (await call('GET_CONTAINERS', { show_standalone: true })).text();
  assert.match(listed, /"container_id":\{"value":"alone"\}/);
  assert.doesNotMatch(await (await call('GET_CONTAINERS', {})).text(), /alone/);
  const child = { value: 'child', parent: containerId };
  const inside = { value: 'echo $MY > nested; exit 3' };
  assert.equal((await call('LAUNCH_CONTAINER', { container_id: child, command: inside })).status, 200);
  const status = await (await call('WAIT_CONTAINER', { container_id: child })).json();
  assert.deepEqual(status, { type: 'WAIT_CONTAINER', wait_container: { exit_status: 768 } });
  assert.equal(readFileSync(join(directory, 'nested'), 'utf8'), 'x\n');
  assert.equal((await call('REMOVE_CONTAINER', { container_id: containerId })).status, 500);
  assert.equal((await call('KILL_CONTAINER', { container_id: containerId, signal: 15 })).status, 200);
  const end = await (await call('WAIT_CONTAINER', { container_id: containerId })).json();
  assert.deepEqual(end, { type: 'WAIT_CONTAINER', wait_container: { exit_status: 15 } });
  assert.equal((await call('REMOVE_CONTAINER', { container_id: containerId })).status, 200);
  assert.equal(existsSync(directory), false);
  // Of a former run of the agent.
  mkdirSync(directory);
  assert.equal((await call('REMOVE_CONTAINER', { container_id: containerId })).status, 200);
  assert.equal(existsSync(directory), false);
  const escape = await call('LAUNCH_CONTAINER', { container_id: { value: '../x' }, command });
  assert.equal(escape.status, 400);
  assert.match(await escape.text(), /^Container ID '\.\.\/x' is invalid: .* contains invalid characters$/);
});

test('[C110] invalid commands are rejected', async () => {
  const image = { type: 'DOCKER', docker: { name: 'nginx' } };
  const container = { type: 'MESOS', mesos: { image } };
  const command = { value: 'true' };
  const missing = { value: 'x', parent: { value: 'gone' } };
  const cases: readonly (readonly [type: string, body: Json, status: number, text: RegExp])[] = [
    ['LAUNCH_NESTED_CONTAINER_SESSION', { container_id: missing, command }, 404, /^Container 'gone' cannot be found$/],
    ['LAUNCH_NESTED_CONTAINER_SESSION', { container_id: nested() }, 400, /the command is empty/],
    ['LAUNCH_NESTED_CONTAINER_SESSION', { container_id: nested(), command, container }, 400, /root filesystems not/],
    [
      'LAUNCH_NESTED_CONTAINER_SESSION',
      { container_id: nested(), command: { shell: false, value: join(sandbox, 'nothing') } },
      500,
      /^Failed to launch nested container: .*ENOENT/,
    ],
    ['WAIT_CONTAINER', { container_id: missing }, 404, /^Container 'x' cannot be found$/],
  ];
  for (const [type, body, status, text] of cases) {
    const answer = await call(type, body, type.startsWith('WAIT') ? {} : { accept: RECORDIO });
    assert.equal(answer.status, status);
    assert.match(await answer.text(), text);
  }
});
