/** The file store in a bucket of a real S3 server, and standby masters with and without a store. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, describe, test } from 'node:test';
import { keyOf, spaceOf } from '../../src/platform/storage/objects/object-backend.js';
import { openObjects } from '../../src/platform/storage/objects/open-objects.js';
import { DAY_MS, openStore, putContent } from '../jobs/shell/store/stores.js';
import { NO_ETCD, startEtcd } from '../platform/ha/etcd-server.js';
import { BUCKET, NO_SEAWEED, type SeaweedServer, startSeaweed } from '../platform/storage/seaweed-server.js';
import { openGround } from './ground.js';
import { startMasters } from './masters.js';

const SPACE = spaceOf('ann');
const SESSION_TIMEOUT = '10secs';

describe('a store in S3', { skip: NO_SEAWEED }, () => {
  let server: SeaweedServer;
  before(async () => void (server = await startSeaweed()));
  after(() => server.close());

  test('contents are stored, read, repaired and collected below the prefix', async () => {
    const backend = await openObjects(`s3://${BUCKET}/ann's (*!) ü+&/b`, server.environment);
    const neighbour = await openObjects(`s3://${BUCKET}/ann's (*!) ü+&/b2`, server.environment);
    const foreign = await putContent(openStore('', { backend: neighbour }).store, SPACE, 'foreign');
    const first = openStore('', { backend }).store;
    const needed = await putContent(first, SPACE, 'needed');
    const unused = await putContent(first, SPACE, 'unused');
    const grant = await first.confirm(SPACE, needed.digest);

    const { store, world } = openStore('', { backend });
    const [part] = needed.parts[0]!;
    const read = async (): Promise<string> => text(await store.read(grant, needed.digest, part));
    await backend.put(keyOf(SPACE, part), Buffer.from('broken'));
    await assert.rejects(read(), { reason: /corrupted/ });
    assert.deepEqual(await store.missing(SPACE, needed.parts), [part]);
    await putContent(store, SPACE, 'needed');

    world.references = [{ space: SPACE, digest: needed.digest, job: 'web' }];
    world.nowMs += 2 * DAY_MS;
    assert.equal(await store.collect(), 2);
    assert.equal(await read(), 'needed');
    assert.equal(await backend.read(keyOf(SPACE, unused.digest)), null);
    assert.notEqual(await neighbour.sizeOf(keyOf(SPACE, foreign.digest)), null);
  });

  test('a wrong key and a missing bucket are errors of --store, not missing objects', async () => {
    const denied = await openObjects(`s3://${BUCKET}`, { ...server.environment, AWS_SECRET_ACCESS_KEY: 'wrong' });
    const error = { code: 'UNAVAILABLE', field: '--store', reason: /403/, hint: /AWS_SECRET_ACCESS_KEY/ };
    await assert.rejects(denied.put('a/b', Buffer.from('x')), error);
    await assert.rejects(denied.sizeOf('a/b'), error);
    await assert.rejects(denied.read('a/b'), error);

    const absent = await openObjects('s3://absent', server.environment);
    await assert.rejects(absent.list(), { field: '--store', reason: /no such bucket/ });
    await assert.rejects(openObjects(`s3://${BUCKET}`, {}), { code: 'INVALID_ARGUMENT', reason: /needs credentials/ });
  });

  test('the next leader runs a job with the files that the first has accepted', { skip: NO_ETCD }, async (t) => {
    const [etcd, ground] = [await startEtcd(), await openGround()];
    t.after(() => ground.close().finally(() => etcd.close()));
    Object.assign(process.env, server.environment);
    const url = etcd.url('/mete');
    const store = ['--store', `s3://${BUCKET}/cluster`];
    const options = { url, masters: 2, agents: 1, sessionTimeout: SESSION_TIMEOUT, masterFlags: store };
    const masters = await startMasters(ground, options);
    const mete = (command: string, ...args: string[]) => ground.succeed([command, '--master', url, ...args]);

    writeFileSync(join(ground.directory, 'data'), randomBytes(10_000_000));
    await mete('run', '--name', 'late', '--hold', '--detach', '--file', 'data', '--', 'wc', '-c', 'data');
    const first = await masters.leader();
    first.running.child.kill('SIGKILL');
    await masters.leader(first);

    await mete('release', 'late');
    await mete('wait', 'late');
    assert.equal(await mete('logs', 'late'), '10000000 data\n');
    assert.match(await ground.succeed(['registry', 'backup', 'b.json', '--zk', url, ...store]), /9\.5MB of files/);
  });
});

test('standbys without a store take small jobs, and name the setting for others', { skip: NO_ETCD }, async (t) => {
  const [etcd, ground] = [await startEtcd(), await openGround()];
  t.after(() => ground.close().finally(() => etcd.close()));
  const url = etcd.url('/mete');
  await startMasters(ground, { url, masters: 1, agents: 1, sessionTimeout: SESSION_TIMEOUT });
  writeFileSync(join(ground.directory, 'small'), randomBytes(50_000));
  writeFileSync(join(ground.directory, 'large'), randomBytes(500_000));
  const run = (file: string, ...flags: string[]) =>
    ground.run(['run', '--master', url, ...flags, '--file', file, '--', 'wc', '-c', file]);

  assert.equal((await run('small', '--count', '1')).stdout, '50000 small\n');
  for (const name of ['site/cache/pages', 'site/data']) mkdirSync(join(ground.directory, name), { recursive: true });
  for (const name of ['a.txt', 'b.tar']) writeFileSync(join(ground.directory, 'site/data', name), 'x'.repeat(5000));
  const listing = ['run', '--master', url, '--count', '1', '--file', 'site', '--', 'sh', '-c', 'ls -d site/*/*'];
  assert.equal(await ground.succeed(listing), 'site/cache/pages\nsite/data/a.txt\nsite/data/b.tar\n');

  assert.equal((await run('large')).stdout, '500000 large\n');
  const { code, stderr } = await run('large', '--detach');
  assert.deepEqual([code, /256 KiB.*start the masters with --store/.test(stderr)], [64, true], stderr);
});
