/** The invariants of the file store (docs/internals/file-store.md), on a folder. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import type { FileStore } from '../../../../src/jobs/shell/store/file-store.js';
import { keyOf, spaceOf } from '../../../../src/platform/storage/objects/object-backend.js';
import { type Grant, IN_USE_MS, printManifest } from '../../../../src/protocol/file-store.js';
import { DAY_MS, openStore, putContent, putText, temporaryFolder } from './stores.js';

const ANN = spaceOf('ann');
const BOB = spaceOf('bob');

async function read(store: FileStore, grant: Grant, content: string, object: string): Promise<string> {
  return text(await store.read(grant, content, object));
}

test('an object with the wrong digest is not stored, and others are private to the master', async (t) => {
  const folder = temporaryFolder(t);
  const { store } = openStore(folder);
  const [digest] = await putText(store, ANN, 'right');

  await assert.rejects(store.put(BOB, digest, Buffer.from('wrong')), { code: 'WRONG_DIGEST' });
  assert.deepEqual(readdirSync(folder), [ANN]);
  assert.equal(statSync(join(folder, keyOf(ANN, digest))).mode & 0o077, 0);
});

test('a content is confirmed only while all its parts are stored whole', async (t) => {
  const folder = temporaryFolder(t);
  const { store } = openStore(folder);
  const { digest, parts } = await putContent(store, ANN, 'one', 'two');
  await store.confirm(ANN, digest);

  truncateSync(join(folder, keyOf(ANN, parts[0]![0])), 1);
  rmSync(join(folder, keyOf(ANN, parts[1]![0])));
  await assert.rejects(store.confirm(ANN, digest), { code: 'NOT_FOUND', hint: /send the files again/ });
  assert.deepEqual((await store.missing(ANN, parts)).sort(), parts.map(([part]) => part).sort());

  await putContent(store, ANN, 'one', 'two');
  await store.confirm(ANN, digest);
  await assert.rejects(store.confirm(ANN, parts[0]![0]), { code: 'INVALID_ARGUMENT', reason: /not a manifest/ });
});

test('a digest tells nothing of another principal, and a ticket covers one content', async (t) => {
  const { store } = openStore(temporaryFolder(t));
  const secret = await putContent(store, ANN, 'secret');
  const other = await putContent(store, ANN, 'other');
  const [part] = secret.parts[0]!;

  assert.deepEqual(await store.missing(BOB, secret.parts), [part]);
  await assert.rejects(store.confirm(BOB, secret.digest), { code: 'NOT_FOUND' });
  await putText(store, BOB, printManifest(secret.parts));
  await assert.rejects(store.confirm(BOB, secret.digest), { code: 'NOT_FOUND' });

  const ofBob = store.grant(BOB, secret.digest);
  await assert.rejects(read(store, ofBob, secret.digest, part), { code: 'NOT_FOUND' });
  await assert.rejects(read(store, { ...ofBob, space: ANN }, secret.digest, part), { code: 'FORBIDDEN' });

  const ofOther = await store.confirm(ANN, other.digest);
  await assert.rejects(read(store, ofOther, secret.digest, part), { code: 'FORBIDDEN' });
  await assert.rejects(read(store, ofOther, other.digest, part), { code: 'NOT_FOUND' });
});

test('the next leader accepts the tickets and counts the quota', async (t) => {
  const folder = temporaryFolder(t);
  const first = openStore(folder).store;
  const { digest, parts } = await putContent(first, ANN, 'a'.repeat(6000));
  const grant = await first.confirm(ANN, digest);

  const { store, world } = openStore(folder);
  world.references = [{ space: ANN, digest, job: 'web' }];
  assert.equal(await read(store, grant, digest, parts[0]![0]), 'a'.repeat(6000));
  await assert.rejects(putText(store, ANN, 'b'.repeat(6000)), { code: 'LIMIT_EXCEEDED', field: '--store-quota' });
});

test('a corrupted object fails its reader, and the next upload replaces it', async (t) => {
  const folder = temporaryFolder(t);
  const { store } = openStore(folder);
  const { digest, parts } = await putContent(store, ANN, 'right');
  const grant = await store.confirm(ANN, digest);
  const [part] = parts[0]!;

  writeFileSync(join(folder, keyOf(ANN, part)), 'wrong');
  await assert.rejects(read(store, grant, digest, part), { reason: /corrupted/ });
  assert.deepEqual(await store.missing(ANN, parts), [part]);

  await putText(store, ANN, 'right');
  assert.equal(await read(store, grant, digest, part), 'right');
});

test('concurrent uploads stay within the quota of their principal, and unused files make room', async (t) => {
  const { store, world } = openStore(temporaryFolder(t));
  const uploads = await Promise.allSettled([...'abcdef'].map((letter) => putText(store, ANN, letter.repeat(4000))));
  assert.equal(uploads.filter(({ status }) => status === 'fulfilled').length, 2);
  await putText(store, BOB, 'b'.repeat(9000));

  world.nowMs += IN_USE_MS;
  const part = await putText(store, ANN, 'g'.repeat(9000));
  const [repeated] = await putText(store, ANN, printManifest([part, part]));
  await assert.rejects(store.confirm(ANN, repeated), { code: 'LIMIT_EXCEEDED' });
});

test('collection keeps what jobs need, what was used lately, and files of other programs', async (t) => {
  const folder = temporaryFolder(t);
  mkdirSync(join(folder, ANN));
  mkdirSync(join(folder, 'photos'));
  const interrupted = join(folder, ANN, `${'0'.repeat(64)}.1.partial`);
  for (const path of [interrupted, join(folder, 'photos/a')]) writeFileSync(path, 'x');

  const { store, world } = openStore(folder);
  const needed = await putContent(store, ANN, 'shared', 'needed');
  const renewed = await putContent(store, ANN, 'renewed');
  const unused = await putContent(store, ANN, 'shared', 'unused');
  world.references = [{ space: ANN, digest: needed.digest, job: 'web' }];
  assert.equal(await store.collect(), 0);

  world.nowMs += 2 * DAY_MS;
  await store.confirm(ANN, renewed.digest);
  world.isLeading = false;
  assert.equal(await store.collect(), 0);

  world.isLeading = true;
  assert.equal(await store.collect(), 3);
  await store.confirm(ANN, needed.digest);
  await store.confirm(ANN, renewed.digest);
  await assert.rejects(store.confirm(ANN, unused.digest), { code: 'NOT_FOUND' });
  assert.deepEqual([existsSync(interrupted), existsSync(join(folder, 'photos/a'))], [false, true]);
});

test('a content that is confirmed during a collection is whole afterwards', async (t) => {
  const { store, world } = openStore(temporaryFolder(t));

  for (let round = 0; round < 20; round++) {
    const { digest, parts } = await putContent(store, ANN, `a${round}`, `b${round}`, `c${round}`);
    world.nowMs += 2 * DAY_MS;

    const steps = [() => store.confirm(ANN, digest), () => store.collect()];
    const order = round % 2 === 0 ? steps : steps.toReversed();
    const results = await Promise.allSettled(order.map((step) => step()));
    if (results[round % 2]!.status === 'fulfilled') assert.deepEqual(await store.missing(ANN, parts), []);
  }
});

test('a copy gives a content to another principal', async (t) => {
  const { store } = openStore(temporaryFolder(t));
  const { digest, parts } = await putContent(store, ANN, 'one');

  await store.copy(digest, ANN, BOB);
  assert.equal(await read(store, await store.confirm(BOB, digest), digest, parts[0]![0]), 'one');
});
