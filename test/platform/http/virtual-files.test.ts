/** Virtual files: directory listings, modes, and no access outside of the roots. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, readdir, readlink, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { createFiles, FileRefusal, fixedRoots } from '../../../src/platform/http/virtual-files.js';
import { printMode } from '../../../src/platform/http/file-routes.js';

test('[B109] lists a directory sorted by name; rejects symlinks to the outside', async (t) => {
  const root = await mkdtemp(join(tmpdir(), 'files-'));
  t.after(() => rm(root, { recursive: true }));
  await mkdir(join(root, 'shown', 'sub'), { recursive: true });
  await writeFile(join(root, 'shown', 'b'), 'bb');
  await writeFile(join(root, 'secret'), 'x');
  await symlink(join(root, 'secret'), join(root, 'shown', 'a'));
  const files = createFiles(fixedRoots(new Map([['/x', join(root, 'shown')]])));
  const list = await files.list('/x');
  assert.deepEqual(
    list.map(({ path }) => path),
    ['/x/a', '/x/b', '/x/sub'],
  );
  assert.equal(list[1]!.size, 2);
  assert.deepEqual(
    list.map(({ mode }) => printMode(mode!)[0]),
    ['l', '-', 'd'],
  );
  assert.equal(Buffer.from((await files.read('x/b', 0)).data).toString(), 'bb');
  const refusal = (status: number) => (error: unknown) => error instanceof FileRefusal && error.status === status;
  await assert.rejects(files.read('/x/a', 0), refusal(400));
  await assert.rejects(files.read('/x/sub', 0), refusal(400));
  await assert.rejects(files.read('/xb', 0), refusal(404));
  execFileSync('mkfifo', [join(root, 'shown', 'pipe')]);
  await assert.rejects(files.read('/x/pipe', 0), refusal(400));
});

test('lists and reads files whose names are not UTF-8', async (t) => {
  const root = await mkdtemp(join(tmpdir(), 'files-'));
  t.after(() => rm(root, { recursive: true }));
  const folder = Buffer.concat([Buffer.from(`${root}/caf`), Buffer.of(0xe9)]);
  await mkdir(folder);
  await writeFile(Buffer.concat([folder, Buffer.from('/'), Buffer.of(0xfc)]), 'hello');
  const files = createFiles(fixedRoots(new Map([['/x', root]])));
  assert.deepEqual(
    (await files.list('/x')).map(({ path }) => path),
    ['/x/caf\ufffd%E9'],
  );
  assert.deepEqual(
    (await files.list('/x/caf\ufffd')).map(({ path }) => path),
    ['/x/caf\ufffd/\ufffd%FC'],
  );
  assert.equal(Buffer.from((await files.read('/x/caf\ufffd/\ufffd', 0)).data).toString(), 'hello');
  await assert.rejects(files.read('/x/caf\ufffd/a', 0), FileRefusal);
});

test('lists symlinks as their targets, so that linked directories can be opened', async (t) => {
  const root = await mkdtemp(join(tmpdir(), 'files-'));
  t.after(() => rm(root, { recursive: true }));
  await mkdir(join(root, 'release-7'));
  await writeFile(join(root, 'release-7', 'log'), 'hello');
  await symlink('release-7', join(root, 'current'));
  await symlink('current/log', join(root, 'log'));
  await symlink('nothing', join(root, 'broken'));
  const files = createFiles(fixedRoots(new Map([['/x', root]])));
  const list = await files.list('/x');
  assert.deepEqual(
    list.map(({ path }) => path),
    ['/x/broken', '/x/current', '/x/log', '/x/release-7'],
  );
  assert.deepEqual(
    list.map(({ mode }) => printMode(mode!)[0]),
    ['l', 'd', '-', 'd'],
  );
  assert.equal(list[2]!.size, 5);
  assert.deepEqual(
    (await files.list('/x/current')).map(({ path }) => path),
    ['/x/current/log'],
  );
});

test('a directory replaced by a symlink during a request gives no access to its target', async (t) => {
  const root = await mkdtemp(join(tmpdir(), 'files-'));
  const shown = join(root, 'shown');
  await mkdir(join(shown, 'own'), { recursive: true });
  await mkdir(join(root, 'others'));
  await writeFile(join(shown, 'own', 'file'), 'mine');
  await writeFile(join(root, 'others', 'file'), 'secret');
  await symlink(join(root, 'others'), join(shown, 'link'));

  let isReading = true;
  const swap = async (from: string, to: string): Promise<void> => {
    await rename(join(shown, 'own'), join(shown, to));
    await rename(join(shown, from), join(shown, 'own'));
  };
  const keepSwapping = async (): Promise<void> => {
    while (isReading) {
      await swap('link', 'kept');
      await swap('kept', 'link');
      // Without a pause, the swaps could meet every read at the same step.
      await pause(1);
    }
  };
  const swapping = keepSwapping();
  t.after(async () => {
    isReading = false;
    await swapping;
    await rm(root, { recursive: true });
  });

  const files = createFiles(fixedRoots(new Map([['/x', shown]])));
  const seen = new Set<string>();
  for (let i = 0; i < 3000; i++) {
    const read = files.read('/x/own/file', 0).then(({ data }) => Buffer.from(data).toString());
    seen.add(await read.catch((error: unknown) => (error instanceof FileRefusal ? 'refused' : String(error))));
  }
  seen.delete('refused');
  assert.deepEqual([...seen], ['mine']);
});

test('prints modes like ls', () => {
  assert.equal(printMode(0o100644), '-rw-r--r--');
  assert.equal(printMode(0o040755), 'drwxr-xr-x');
});

test('a directory with many files is listed in parts, and is not open between them', async (t) => {
  const root = await mkdtemp(join(tmpdir(), 'files-'));
  t.after(() => rm(root, { recursive: true }));
  const names = Array.from({ length: 700 }, (_, i) => `f${String(i).padStart(4, '0')}`);
  for (const name of names) await writeFile(join(root, name), '');
  const files = createFiles(fixedRoots(new Map([['/x', root]])));
  const sizes: number[] = [];
  for await (const part of await files.listParts('/x')) sizes.push(part.length);
  assert.ok(sizes.length > 2 && Math.max(...sizes) < names.length, String(sizes));
  assert.deepEqual(
    (await files.list('/x')).map(({ path }) => path),
    names.map((name) => `/x/${name}`),
  );
  const openHere = async (): Promise<number> => {
    const links = (await readdir('/proc/self/fd')).map((fd) => readlink(`/proc/self/fd/${fd}`).catch(() => ''));
    return (await Promise.all(links)).filter((path) => path === root).length;
  };
  for await (const part of await files.listParts('/x')) {
    assert.ok(part.length > 0);
    assert.equal(await openHere(), 0);
    break;
  }
  assert.equal(await openHere(), 0);
});
