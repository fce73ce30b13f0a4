/** `mete maintenance` and `mete quota` against a master that stores what it gets. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { mete } from '../run-mete.js';

interface Window {
  readonly machine_ids: readonly { readonly hostname: string }[];
  readonly unavailability: { readonly start: { nanoseconds: number }; readonly duration?: { nanoseconds: number } };
}

interface Call {
  readonly update_maintenance_schedule?: { readonly schedule: { readonly windows: readonly Window[] } };
  readonly update_quota?: { readonly quota_configs: unknown };
}

interface Master {
  readonly run: (...args: string[]) => Promise<string>;
  /** `node1: 2027-01-15T00:00:00.000Z for 3600s` */
  readonly windows: () => string[];
  readonly quotas: unknown[];
}

async function startMaster(t: TestContext): Promise<Master> {
  let schedule: { readonly windows: readonly Window[] } = { windows: [] };
  const quotas: unknown[] = [];
  const resources = { cpus: 4, fpgas: 1 };
  const agents = [1, 2].map((i) => {
    const pid = `slave(1)@10.0.0.${i}:5051`;
    return { id: `M-S${i}`, hostname: `node${i}`, pid, port: 5051, active: true, resources };
  });
  const server = createServer((request, response) => {
    let body = '';
    request
      .on('data', (data) => (body += String(data)))
      .on('end', () => {
        const call = JSON.parse(body || '{}') as Call;
        schedule = call.update_maintenance_schedule?.schedule ?? schedule;
        if (call.update_quota !== undefined) quotas.push(call.update_quota.quota_configs);
        const id = new URL(request.url!, 'http://master').searchParams.get('slave_id');
        const slaves = id === null ? agents : agents.filter((agent) => agent.id === id);
        response.end(JSON.stringify({ slaves, roles: [], get_maintenance_schedule: { schedule } }));
      });
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  t.after(() => void server.close());
  const master = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    run: async (...args) => {
      const { out, err } = await mete(...args, '--master', master);
      return out + err;
    },
    windows: () =>
      schedule.windows.flatMap(({ machine_ids: ids, unavailability: { start, duration } }) =>
        ids.map((id) => {
          const length = duration === undefined ? 'ever' : `${duration.nanoseconds / 1e9}s`;
          return `${id.hostname}: ${new Date(start.nanoseconds / 1e6).toISOString()} for ${length}`;
        }),
      ),
    quotas,
  };
}

test('scheduling a machine again keeps what is omitted', async (t) => {
  const { run, windows } = await startMaster(t);
  await run('maintenance', 'schedule', 'node1', '--start', '2027-01-15T00:00Z', '--duration', '1h');
  await run('maintenance', 'schedule', 'node2', '--start', '2027-02-01T00:00Z');
  const before = ['node1: 2027-01-15T00:00:00.000Z for 3600s', 'node2: 2027-02-01T00:00:00.000Z for ever'];
  assert.deepEqual(windows(), before);
  assert.match(await run('maintenance', 'schedule', 'S1', 'S2'), /^scheduled .*node1.* for 1hrs\nscheduled .*node2/);
  assert.deepEqual(windows(), before);
  await run('maintenance', 'schedule', 'node1', '--duration', '2h');
  await run('maintenance', 'schedule', 'node2', '--start', '2027-03-01T00:00Z');
  assert.deepEqual(windows(), [
    'node1: 2027-01-15T00:00:00.000Z for 7200s',
    'node2: 2027-03-01T00:00:00.000Z for ever',
  ]);
});

test('a quota names resources that exist', async (t) => {
  const { run, quotas } = await startMaster(t);
  const wrong = await run('quota', 'set', 'eng', '--limit', 'cpu:2');
  assert.match(wrong, /"cpu": no agent has this resource; use one of cpus/);
  assert.deepEqual(quotas, []);
  await run('quota', 'set', 'eng', '--limit', 'cpus:2;fpgas:1;mem:1G');
  await run('quota', 'set', 'eng', '--limit', 'tpus:2', '--force');
  const limits = [{ cpus: { value: 2 }, fpgas: { value: 1 }, mem: { value: 1024 } }, { tpus: { value: 2 } }];
  assert.deepEqual(
    quotas,
    limits.map((set) => [{ role: 'eng', guarantees: {}, limits: set }]),
  );
});
