/** Tasks that listen on ports of the agent that they do not hold. */
import assert from 'node:assert/strict';
import { type AddressInfo, createServer } from 'node:net';
import { test } from 'node:test';
import { parseListening, portsOf, readListening } from '../../../src/containers/processes/listening-ports.js';
import type { TaskId } from '../../../src/protocol/schema/schema.js';
import type { TaskInfo } from '../../../src/protocol/messages/task.js';
import { startCluster } from './cluster.js';

test('the ports of a process are found', async (t) => {
  const server = createServer();
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  assert.ok(portsOf(process.pid, readListening()).includes((server.address() as AddressInfo).port));
  const head = '  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode';
  const line = (state: string): string =>
    `   0: 0100007F:1F90 00000000:0000 ${state} 00000000:00000000 00:00000000 00000000     0        0 4242 1 0`;
  assert.deepEqual([...parseListening(`${head}\n${line('0A')}\n${line('01')}\n`)], [['4242', 8080]]);
});

test('[C86] a task that listens on a port of others is killed; one that holds its port runs', async (t) => {
  const cluster = await startCluster();
  t.after(() => cluster.close());
  await cluster.addAgent({ portLimits: { enforces: true, intervalMs: 50 } });
  const scheduler = await cluster.addFramework();

  const listen = (port: number): TaskInfo['command'] => ({
    value: `exec '${process.execPath}' -e "require('net').createServer().listen(${port}, '127.0.0.1')"`,
  });
  const resources: NonNullable<TaskInfo['resources']> = [
    { name: 'cpus', type: 'SCALAR', scalar: 0.1 },
    { name: 'mem', type: 'SCALAR', scalar: 32 },
    { name: 'ports', type: 'RANGES', ranges: [{ begin: 31001, end: 31001 }] },
  ];
  await scheduler.launch([{ taskId: 'honest' as TaskId, command: listen(31001)!, resources }]);
  await scheduler.launch([{ taskId: 'thief' as TaskId, command: listen(31007)! }]);
  const { state, reason, message } = await scheduler.ended('thief');
  assert.deepEqual([state, reason], ['TASK_FAILED', 'REASON_CONTAINER_LIMITATION']);
  assert.equal(message, 'Container is listening on unallocated ports: 31007');
  assert.deepEqual(
    scheduler.statuses.filter(({ taskId }) => taskId === 'honest').map((status) => status.state),
    ['TASK_RUNNING'],
  );
});
