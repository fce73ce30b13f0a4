/** Modules and `connect` with the real program, in the open and in the secured setup. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { connect } from '../../src/library/calls/connect.js';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { type Ground, NOVEL, openGround } from './ground.js';
import { forEachSetup } from './setups.js';
import { countedBySystem } from './words.js';

/** Prints the uid of its tasks. */
const UID_MODULE = `
import { defineModule } from 'mete';
export default defineModule({
  name: 'uid',
  needs: { cpus: 0.5, memMb: 64 },
  split: () => ({ units: 1, unit: 'numbers', piece: () => 0 }),
  run: () => process.getuid(),
  merge: (a) => a,
});`;

forEachSetup((setup) => {
  let ground: Ground;
  let cluster: Cluster;
  /** That of a command of the same user. */
  let uid: string;
  const mete = (command: string, ...args: string[]): Promise<string> =>
    ground.succeed([command, '--master', cluster.master, ...args]);

  before(async () => {
    ground = await openGround();
    cluster = await startCluster(ground, PORTABLE, { setup, agents: 1, resources: 'cpus:2;mem:2048' });
    writeFileSync(join(ground.directory, 'uid.mjs'), UID_MODULE);
    uid = await mete('run', '--', 'id', '-u');
  });
  after(() => ground.close());

  test('a module reads its input', async () => {
    await mete('run', 'wordcount', '--input', NOVEL, '--out', 'counts');
    assert.deepEqual(readFileSync(join(ground.directory, 'counts')), countedBySystem([NOVEL]));
  });

  test('a detached module runs as the same user as a command', async () => {
    const id = await mete('run', '--detach', './uid.mjs');
    assert.equal(await mete('logs', '-f', id.trim()), uid);
  });

  test('a job with a module runs as the same user as a command', async () => {
    await mete('run', '--name', 'm', '--count', '1', '--detach', './uid.mjs');
    await mete('wait', 'm');
    assert.equal(await mete('logs', 'm'), uid);
  });

  test('mete exec runs a command beside a task of the same user', async () => {
    await mete('run', '--name', 'idle', '--restart', 'always', '--cpus', '0.1', '--', 'sleep', '600');
    await mete('wait', 'idle');
    assert.equal(await mete('exec', 'idle.0', 'id', '-u'), uid);
  });

  test('functions and commands of connect run as the same user as a command', async (t) => {
    const tls = cluster.site.filesOf('alice');
    const connection = await connect(cluster.master, { role: setup.role, ...(tls === undefined ? {} : { tls }) });
    t.after(() => connection.close());
    assert.equal(await connection.run(() => process.getuid!()), Number(uid));
    assert.equal((await connection.run((size: number) => 'x'.repeat(size), 1_000_000)).length, 1_000_000);
    assert.equal((await connection.exec(['id', '-u'])).stdout, uid);
  });
});
