/** The master finds sent files at the path of a volume. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { gzipSync } from 'node:zlib';
import { guardVolume } from '../../../../src/jobs/shell/store/volume-guard.js';
import { spaceOf } from '../../../../src/platform/storage/objects/object-backend.js';
import type { JobSpec } from '../../../../src/protocol/messages/job.js';
import { openStore, putContent, temporaryFolder } from './stores.js';

const SPACE = spaceOf(null);
const SHOP: JobSpec = {
  name: 'shop',
  command: 'x',
  restart: 'always',
  role: 'ads',
  volume: { path: 'data', size: '1MB' },
};

async function sent(t: TestContext, ...folders: string[]) {
  const project = temporaryFolder(t);
  for (const folder of folders) mkdirSync(join(project, folder), { recursive: true });
  const tar = execFileSync('tar', ['-c', '--format=ustar', '-f', '-', '.'], { cwd: project });

  const { store } = openStore(temporaryFolder(t), { quotaBytes: 2 ** 20 });
  const { digest } = await putContent(store, SPACE, tar.toString());
  const archive = { name: 'app.tgz', base64: gzipSync(tar).toString('base64'), extract: true };
  return { store, tree: { ...SHOP, files: [{ name: '.', digest }] }, packed: { ...SHOP, files: [archive] } };
}

test('rejects a tree or an archive that contains the path of the volume', async (t) => {
  const { store, tree, packed } = await sent(t, 'app', 'data');
  await assert.rejects(guardVolume(store, SPACE, tree), /volume\.path.*add \/data to \.meteignore/);
  await assert.rejects(guardVolume(null, SPACE, packed, tree), /volume\.path.*remove it from app\.tgz/);
});

test('accepts similar names', async (t) => {
  const { store, tree, packed } = await sent(t, 'app/data', 'database');
  await assert.doesNotReject(guardVolume(store, SPACE, tree));
  await assert.doesNotReject(guardVolume(store, SPACE, packed));
});

test('a job that has such files already can still be changed', async (t) => {
  const { store, tree } = await sent(t, 'data');
  await assert.doesNotReject(guardVolume(store, SPACE, { ...tree, count: 2 }, tree));
});
