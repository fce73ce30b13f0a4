/** A master process: its identity, and its responses before any client connects. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { chooseEngine } from '../../src/allocator/native/create-engine.js';
import { type MasterOptions, type RunningMaster, startMaster } from '../../src/daemon/start-master.js';
import { ipNumber } from '../../src/protocol/stored/master-znode.js';
import type { Transport } from '../../src/platform/transport/transport.js';
import { wsTransport } from '../../src/platform/transport/ws-transport.js';

const running: RunningMaster[] = [];
after(async () => {
  for (const master of running) await master.close();
});

async function start(more: Partial<MasterOptions> = {}): Promise<RunningMaster> {
  const master = await startMaster({
    host: '127.0.0.1',
    port: 0,
    transport: wsTransport,
    engine: chooseEngine('typescript').factory,
    allocator: {},
    core: {},
    version: '9.8.7',
    log: () => undefined,
    onDefect: (error) => {
      throw error;
    },
    ...more,
  });
  running.push(master);
  return master;
}

const read = async (master: RunningMaster, path: string): Promise<Record<string, unknown>> => {
  const response = await fetch(`http://127.0.0.1:${portOf(master)}${path}`);
  assert.equal(response.status, 200, path);
  return (await response.json()) as Record<string, unknown>;
};
const portOf = (master: RunningMaster): string => master.address.split(':').at(-1)!;

test('[B4] each start of a master generates a new id, a random UUID', async () => {
  const ids = [await start(), await start()].map(({ masterInfo }) => masterInfo.id);
  for (const id of ids) assert.match(id, /^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/);
  assert.notEqual(ids[0], ids[1]);
});

test('[B6, B12] a master reports its address, or the advertised one', async () => {
  const plain = (await start()).masterInfo;
  assert.deepEqual(plain.address, { hostname: '127.0.0.1', ip: '127.0.0.1', port: plain.port });
  assert.equal(plain.pid, `master@127.0.0.1:${plain.port}`);
  assert.equal(plain.ip, 16_777_343);
  const advertise = { ip: '10.1.2.3', hostname: 'm1.example' };
  const other = (await start({ advertise })).masterInfo;
  assert.deepEqual(other.address, { hostname: 'm1.example', ip: '10.1.2.3', port: other.port });
  assert.equal(other.ip, ipNumber('10.1.2.3'));
  assert.equal(ipNumber('10.1.2.3'), 10 + 1 * 2 ** 8 + 2 * 2 ** 16 + 3 * 2 ** 24);
  assert.equal(ipNumber('::1'), 0);
});

test('a master that cannot start closes its port, so that the process can exit', async () => {
  let port = 0;
  const transport: Transport = {
    ...wsTransport,
    async listen(options) {
      const listener = await wsTransport.listen(options);
      port = listener.port;
      return listener;
    },
  };
  await assert.rejects(start({ transport, journal: '/dev/null/journal' }), { code: 'JOURNAL_FAILED' });
  assert.equal((await start({ port })).masterInfo.port, port);
});

test('[B15] /version has the compatible version of Mesos, and that of mete', async () => {
  const answer = await read(await start(), '/version');
  assert.equal(answer['version'], '1.11.0');
  assert.equal(answer['mete_version'], '9.8.7');
});

test('[B107] /metrics/snapshot is a flat object of numbers, from core, connections and process', async () => {
  const figures = await read(await start(), '/metrics/snapshot');
  for (const [name, value] of Object.entries(figures)) assert.equal(typeof value, 'number', name);
  for (const name of ['master/elected', 'allocator/mesos/allocation_runs', 'links/open', 'process/rss_bytes']) {
    assert.ok(name in figures, name);
  }
});
