/** `mete delete --volumes` destroys the volumes that it has listed, or none. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { test, type TestContext } from 'node:test';
import { meteIn } from './run-mete.js';

const resourceOf = (id: string) => ({
  name: 'disk',
  type: 'SCALAR',
  scalar: { value: 5 },
  reservations: [{ type: 'DYNAMIC', role: 'db' }],
  disk: { persistence: { id }, volume: { container_path: 'data', mode: 'RW' } },
});

const VOLUMES = ['S0', 'S0', 'S1'].map((agent, index) => {
  const id = `db.${index}.1`;
  return { index, id, agent_id: agent, reserved: true, resource: resourceOf(id) };
});

interface Faults {
  /** The master refuses calls of this type, or to this path. */
  readonly refused?: string;
  /** The job lists this volume, but its agent does not have it. */
  readonly missing?: string;
  readonly disconnected?: string;
  /** This agent does not answer probes. */
  readonly frozen?: string;
  /** This agent answers probes, but does not confirm the destruction. */
  readonly freezes?: string;
  /** The master cannot ask agents, as in 0.7.0. */
  readonly isOld?: boolean;
}

/** Deletes a stopped job with three volumes. Returns the volumes of each call that has destroyed some. */
async function deleteWith(t: TestContext, { refused, missing, disconnected, frozen, freezes, isOld }: Faults) {
  const slaves = ['S0', 'S1'].map((id) => {
    const own = VOLUMES.filter((one) => one.agent_id === id && one.id !== missing).map((one) => one.resource);
    const resources = { reserved_resources_full: { db: own }, used_resources_full: [], unreserved_resources_full: [] };
    return { id, hostname: id, connected: id !== disconnected, ...resources };
  });
  const job = { name: 'db', state: 'STOPPED', spec: { name: 'db' }, running: 0, instances: [], volumes: VOLUMES };
  const destroyed: string[] = [];

  const server = createServer((request, response) => {
    void text(request).then((body) => {
      const [path] = request.url!.split('?');
      const { type } = JSON.parse(body.startsWith('{') ? body : '{}');
      const form = new URLSearchParams(body);
      const volumes: ReturnType<typeof resourceOf>[] = JSON.parse(form.get('volumes') ?? '[]');
      const ids = volumes.map(({ disk }) => disk.persistence.id);
      const isProbe = path === '/slaves/probe';
      const confirmation = isOld
        ? ''
        : JSON.stringify({ confirmed: form.get('slaveId') !== (isProbe ? frozen : freezes) });

      if (refused !== undefined && (type === refused || path?.endsWith(refused))) response.statusCode = 403;
      else if (isOld && isProbe) response.statusCode = 404;
      else if (ids.includes(missing!)) response.statusCode = 400;
      else if (ids.length > 0) destroyed.push(ids.join(' '));
      response.end(form.has('slaveId') ? confirmation : JSON.stringify(path === '/slaves' ? { slaves } : job));
    });
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  t.after(() => void server.close());

  const master = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { out, err } = await meteIn({}, 'delete', '--volumes', 'db', '--master', master);
  return { destroyed: destroyed.sort(), isDeleted: out.includes('deleted job db'), out, err };
}

test('the volumes of an agent are listed, and destroyed in one call', async (t) => {
  const { destroyed, isDeleted, err } = await deleteWith(t, {});
  assert.deepEqual([destroyed, isDeleted], [['db.0.1 db.1.1', 'db.2.1'], true], err);
  assert.deepEqual(err.match(/db\.\d\.1 on S\d/g), ['db.0.1 on S0', 'db.1.1 on S0', 'db.2.1 on S1']);
});

test('nothing is destroyed if an agent is away, or if the user may not change the job', async (t) => {
  for (const faults of [
    { disconnected: 'S1' },
    { frozen: 'S1' },
    { frozen: 'S1', missing: 'db.2.1' },
    { refused: '/stop' },
  ]) {
    const { destroyed, isDeleted, err } = await deleteWith(t, faults);
    assert.deepEqual([destroyed, isDeleted], [[], false], err);
  }
});

test('a volume whose agent does not confirm is named, and its job stays', async (t) => {
  const { isDeleted, out, err } = await deleteWith(t, { freezes: 'S1' });
  assert.deepEqual([isDeleted, out.match(/db\.\d/g)], [false, ['db.0', 'db.1']], err);
  assert.match(err, /db\.2\.1.*S1 has not confirmed/);
});

test('a master that cannot ask its agents still deletes volumes', async (t) => {
  const { destroyed, isDeleted, err } = await deleteWith(t, { isOld: true });
  assert.deepEqual([destroyed.length, isDeleted], [2, true], err);
});

test('a volume that is gone already does not interrupt the deletion', async (t) => {
  const { destroyed, isDeleted, err } = await deleteWith(t, { missing: 'db.1.1' });
  assert.deepEqual([destroyed, isDeleted], [['db.0.1', 'db.2.1'], true], err);
});

test('a disk that cannot be released does not interrupt the deletion', async (t) => {
  const { destroyed, isDeleted, err } = await deleteWith(t, { refused: 'UNRESERVE_RESOURCES' });
  assert.deepEqual([destroyed.length, isDeleted], [2, true], err);
  assert.match(err, /the disk of db\.2\.1 stays reserved on S1/);
});
