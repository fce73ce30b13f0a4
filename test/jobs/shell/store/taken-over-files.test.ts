/** The files of a version stay in the space of their sender when another principal takes the job over. */
import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { test, type TestContext } from 'node:test';
import { visitFiles } from '../../../../src/clients/cli/registry/stored-files.js';
import { FolderObjects } from '../../../../src/platform/storage/objects/folder-objects.js';
import { spaceOf } from '../../../../src/platform/storage/objects/object-backend.js';
import { printManifest } from '../../../../src/protocol/file-store.js';
import { DAY_MS, openStore, putContent, putText, temporaryFolder } from './stores.js';

const ALICE = spaceOf('alice');
const CAROL = spaceOf('carol');

async function takenOver(t: TestContext) {
  const folder = temporaryFolder(t);
  const content = await putContent(openStore(folder).store, ALICE, 'one', 'two');
  const { store, world } = openStore(folder);
  world.references = [{ space: CAROL, digest: content.digest, job: 'shop' }];
  return { folder, store, world, ...content };
}

test('tasks read them, and collection keeps them until no version needs them', async (t) => {
  const { store, world, digest, parts } = await takenOver(t);
  await putText(store, CAROL, printManifest(parts));
  world.nowMs += 2 * DAY_MS;

  assert.equal(await store.collect(DAY_MS, ALICE), 0);
  assert.equal(await store.collect(), 1, 'only the incomplete copy');
  assert.equal(await text(await store.read(store.grant(CAROL, digest), digest, parts[1]![0])), 'two');
  await assert.rejects(store.confirm(spaceOf('bob'), digest), /has not uploaded them/);

  world.references = [];
  assert.equal(await store.collect(), 3);
  assert.equal(await store.locate(CAROL, digest), null);
});

test('a backup has them, and a restore finds them in the store if the backup lacks them', async (t) => {
  const { folder, world, digest } = await takenOver(t);
  const backup = temporaryFolder(t);
  const copy = async (from: string, to: string) =>
    (await visitFiles(world.references, new FolderObjects(from), new FolderObjects(to))).damagedJobs;

  assert.deepEqual(await copy(folder, backup), []);
  assert.equal(await text(openStore(backup).store.archive(CAROL, digest)), 'onetwo');
  assert.deepEqual(await copy(`${backup}/none`, folder), []);
});
