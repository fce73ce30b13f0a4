/** The command host by itself, with the test as its agent. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { connectHost, type HostConnection } from '../../../../src/agent/shell/host-connection.js';
import type { MessageFromHost } from '../../../../src/agent/executor/protocol/messages.js';
import { runCommandHost } from '../../../../src/agent/executor/host/command-host.js';
import { decodeFrame, encodeFrame } from '../../../../src/protocol/codec/codec.js';
import type { ExecutorEvent, Message } from '../../../../src/protocol/messages/messages.js';
import { readProcess } from '../../../../src/containers/processes/proc.js';
import { waitFor } from '../../../e2e/ground.js';

const root = mkdtempSync(join(tmpdir(), 'mete-host-'));
after(() => rmSync(root, { recursive: true, force: true }));

/** Long enough for the test to connect on a busy machine. */
const IDLE_MS = 1000;

/** Launches a command in a container. */
function startCommand(host: HostConnection, name: string, value: string, more: Record<string, string> = {}) {
  const directory = mkdtempSync(join(root, 'sandbox-'));
  const heard: Message[] = [];
  const exited = new Promise<MessageFromHost>((resolve) => {
    host.onMessage((message) => {
      if (message.type === 'EXITED') resolve(message);
    });
  });
  const link = host.open(1, {
    frame: (_link, bytes) => {
      for (const message of decodeFrame(bytes)) {
        heard.push(message);
        if (message.type !== 'EXECUTOR_UPDATE') continue;
        const { taskId, uuid } = message.status;
        send({ type: 'ACKNOWLEDGED', taskId, uuid: uuid! });
      }
    },
    closed: () => undefined,
  });
  const send = (event: ExecutorEvent): void => void link.send(encodeFrame([event]));
  const environment = {
    PATH: process.env['PATH']!,
    MESOS_AGENT_ENDPOINT: '127.0.0.1:1',
    MESOS_FRAMEWORK_ID: 'f',
    MESOS_EXECUTOR_ID: name,
    MESOS_SANDBOX: directory,
    METE_CONTAINER_ID: name,
    ...more,
  };
  const container = { containerId: name, directory, environment, user: null, openFiles: null, entrances: [] };
  host.post({ type: 'START', channel: 1, container });
  send({ type: 'LAUNCH', task: { name, taskId: name, agentId: 'a', command: { value } } as never });
  return { directory, heard, exited };
}

/** Runs a command; resolves to the exit of its executor and its updates. */
async function runCommand(host: HostConnection, name: string, value: string) {
  const { directory, heard, exited } = startCommand(host, name, value);
  const exit = await exited;
  const updates = heard.filter((message) => message.type === 'EXECUTOR_UPDATE');
  return { exit, directory, states: updates.map(({ status }) => [status.state, status.message]) };
}

test('a command host exits when it has neither agent nor commands, not before', async () => {
  // Longer than the path of a socket may be.
  const directory = join(root, 'long'.repeat(30), 'host');
  const over = runCommandHost(directory, IDLE_MS);
  const host = await waitFor('the host', () => connectHost(directory).catch(() => null));
  const { exit, directory: sandbox, states } = await runCommand(host, 'slow', 'sleep 0.5; echo done; exit 3');
  assert.deepEqual(exit, { type: 'EXITED', containerId: 'slow', status: 0 });
  assert.deepEqual(states, [
    ['TASK_RUNNING', undefined],
    ['TASK_FAILED', 'Command exited with status 3'],
  ]);
  assert.equal(readFileSync(join(sandbox, 'stdout'), 'utf8'), 'done\n');
  host.end();
  assert.equal(await over, 0);
  assert.equal(existsSync(directory), false);
});

test('a command host without agent ends its commands and exits when its directory was removed', async () => {
  const directory = join(root, 'removed');
  const over = runCommandHost(directory, IDLE_MS);
  const host = await waitFor('the host', () => connectHost(directory).catch(() => null));
  const command = startCommand(host, 'long', 'echo $$ > pid; exec sleep 1000', { MESOS_CHECKPOINT: '1' });
  const pidFile = join(command.directory, 'pid');
  const pid = await waitFor('the command', () => existsSync(pidFile) && Number(readFileSync(pidFile, 'utf8')));
  host.end();
  rmSync(directory, { recursive: true });
  assert.equal(await over, 0);
  assert.equal(readProcess(pid), null);
});
