/** The image store: folders and archives, containers that hold images, garbage collection, several processes. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '../../wait.js';
import { tarOf, type TarItem } from '../archive/make-tar.js';
import { lacks, makeImage, NEEDS_ROOT, sha256, temporaryFolder, writeLayout } from './fixtures.js';
import { startRegistry } from './mock-registry.js';
import { openStore, prepare, rejects } from './open-store.js';

const SKIP = { skip: NEEDS_ROOT };

const BASE = tarOf([{ name: 'base', content: 'base' }]);
const A = makeImage([BASE, tarOf([{ name: 'a' }])]);
const B = makeImage([BASE, tarOf([{ name: 'b' }]), BASE], {}, (layer) => layer);

test('[C89] reads folders and archives with the layout of OCI', SKIP, async (t) => {
  const folder = temporaryFolder(t);
  writeLayout(folder, { a: A, b: B });
  const store = await openStore(t);
  const image = await prepare(store, `oci:${folder}:a`);
  assert.deepEqual([image.digest, image.layers.map((layer) => readdirSync(layer))], [A.digest, [['a'], ['base']]]);
  const archive = join(temporaryFolder(t), 'image.tar');
  execFileSync('tar', ['-c', '-f', archive, '-C', folder, '.']);
  assert.equal((await prepare(store, `oci-archive:${archive}:a`)).layers[0], image.layers[0], 'layers are shared');
  const { layers } = await prepare(store, `oci:${folder}:b`);
  // A layer that occurs twice is mounted once.
  assert.deepEqual(
    layers.map((layer) => readdirSync(layer)),
    [['base'], ['b']],
  );
  await rejects(prepare(store, `oci:${folder}`), 'INVALID_ARGUMENT', /several images; choose one: a, b/);
  await rejects(prepare(store, `oci:${folder}:c`), 'INVALID_ARGUMENT', /no image c, only a, b/);
  await rejects(prepare(store, `oci:${folder}/none`), 'NOT_FOUND', /cannot be read: ENOENT/);
  const blob = join(folder, 'blobs', [...A.blobs.keys()].at(-1)!.replace(':', '/'));
  writeFileSync(blob, 'damaged');
  await rejects(prepare(await openStore(t), `oci:${folder}:a`), 'INVALID_ARGUMENT', /truncated/);
  rmSync(blob);
  await rejects(prepare(await openStore(t), `oci:${folder}:a`), 'INVALID_ARGUMENT', /ENOENT/);
});

test('[C89] reads files of docker save, also from a folder as default registry', SKIP, async (t) => {
  const folder = temporaryFolder(t);
  const layers = [BASE, tarOf([{ name: 'a' }])];
  const config = JSON.stringify({ config: { User: 'me' }, rootfs: { diff_ids: [...layers, BASE].map(sha256) } });
  const saved = [{ Config: 'c.json', RepoTags: ['a:1'], Layers: ['0/layer.tar', '1/layer.tar', '2/layer.tar'] }];
  const path = join(folder, 'a:1.tar');
  writeFileSync(
    path,
    tarOf([
      { name: 'manifest.json', content: JSON.stringify(saved) },
      { name: 'c.json', content: config },
      { name: '0/layer.tar', content: layers[0]! },
      { name: '1/layer.tar', content: layers[1]! },
      { name: '2/layer.tar', type: 'symlink', linkName: '../0/layer.tar' },
    ]),
  );
  const store = await openStore(t, { defaultRegistry: folder });
  const image = await prepare(store, 'a:1');
  assert.equal(image.config.user, 'me');
  assert.deepEqual(
    image.layers.map((layer) => readdirSync(layer)),
    [['base'], ['a']],
  );
  cpSync(path, join(folder, 'plain.tar'));
  assert.deepEqual(await prepare(store, `docker-archive:${folder}/plain.tar:docker.io/library/a:1`), image);
  await rejects(prepare(store, `docker-archive:${folder}/plain.tar:b`), 'INVALID_ARGUMENT', /no image b, only a:1/);
  await rejects(prepare(store, 'b'), 'NOT_FOUND', /ENOENT/);
});

for (const program of ['gzip', 'bzip2', 'xz', 'zstd']) {
  test(`[C89] reads archives that ${program} has compressed`, { skip: lacks('tar', program) }, async (t) => {
    const folder = temporaryFolder(t);
    const root = temporaryFolder(t);
    writeLayout(folder, { a: A });
    const archive = join(temporaryFolder(t), 'image.tar');
    execFileSync('tar', ['-c', '-f', archive, '-C', folder, '.']);
    execFileSync(program, ['-q', archive]);
    const [name] = readdirSync(join(archive, '..')).filter((file) => file !== 'image.tar');
    const store = await openStore(t, { root });
    assert.equal((await prepare(store, `oci-archive:${archive.replace('image.tar', name!)}`)).digest, A.digest);
    assert.deepEqual(readdirSync(join(root, 'temporary')), []);
    writeFileSync(archive, readFileSync(archive.replace('image.tar', name!)).subarray(0, 100));
    const reason = /cannot be read: .*(unexpected end|ends unexpectedly|truncated)/i;
    await rejects(prepare(store, `oci-archive:${archive}`), 'NOT_FOUND', reason);
  });
}

test('[C89] says for which platform an image is built if it is another one', SKIP, async (t) => {
  const folder = temporaryFolder(t);
  writeLayout(folder, { other: makeImage([BASE], {}, (layer) => layer, 's390x') });
  assert.equal((await prepare(await openStore(t), `oci:${folder}:other`)).foreignPlatform, 'linux/s390x');
});

const folderItem = (name: string, mode: number): TarItem => ({ name, type: 'directory', mode });

/** Layers whose parent directories have no entries, and volumes whose directories are missing. */
const UNEVEN = makeImage(
  [
    tarOf([
      folderItem('tmp/', 0o1777),
      folderItem('home/', 0o755),
      { ...folderItem('home/app/', 0o700), uid: 1000, gid: 50 },
      folderItem('gone/', 0o700),
      folderItem('run/', 0o755),
      { name: 'var/run', type: 'symlink', linkName: '/run' },
    ]),
    tarOf([{ name: 'tmp/a' }, { name: 'home/app/.profile' }, { name: '.wh.gone' }]),
    tarOf([{ name: 'gone/b' }]),
  ],
  { Volumes: { '/data/é': {}, '/var/run/db': {}, '/tmp': {} } },
);

/** Mode, owner and path of each file of the mounted image. `find` fails on a name that it cannot examine. */
async function listMounted(t, image): Promise<string[]> {
  const folder = temporaryFolder(t);
  writeLayout(folder, { a: image });
  const { layers } = await prepare(await openStore(t), `oci:${folder}:a`);
  const merged = join(folder, 'merged');
  for (const name of ['merged', 'upper', 'work']) mkdirSync(join(folder, name));
  const list = 'cd "$1" && find . -printf "%m %U:%G %p\\n"';
  const mount = 'mount -t overlay overlay -o "lowerdir=$0,upperdir=$1/../upper,workdir=$1/../work" "$1"';
  const found = execFileSync('unshare', ['--mount', 'sh', '-c', `${mount} && ${list}`, layers.join(':'), merged]);
  return found.toString().trim().split('\n');
}

test('[C89] deleted files do not show, wherever their marks are', SKIP, async (t) => {
  const layers = [
    ['old', 'both/old'],
    ['.wh..wh..opq', 'both/gone', 'opaque/gone', 'first/.wh.gone'],
    ['both/.wh.gone', 'new/deep/.wh.gone', 'opaque/.wh..wh..opq', 'opaque/.wh.gone', 'opaque/kept'],
  ];
  const lines = await listMounted(t, makeImage(layers.map((names) => tarOf(names.map((name) => ({ name }))))));

  const paths = lines.map((line) => line.split(' ')[2]).sort();
  assert.deepEqual(paths, ['.', './both', './first', './new', './new/deep', './opaque', './opaque/kept']);
});

test('[C89] directories keep the mode that older layers give them, and volumes exist', SKIP, async (t) => {
  const lines = await listMounted(t, UNEVEN);
  for (const line of [
    '1777 0:0 ./tmp',
    '700 1000:50 ./home/app',
    '755 0:0 ./gone',
    '755 0:0 ./data/é',
    '755 0:0 ./run/db',
  ])
    assert.ok(lines.includes(line), `${line} is not in:\n${lines.join('\n')}`);
});

test('[C90] removes images that no container holds, but no layer that another image has', SKIP, async (t) => {
  const registry = await startRegistry(t, { 'a:1': A, 'b:1': B });
  const [a, b] = [`${registry.host}/a:1`, `${registry.host}/b:1`];
  const root = temporaryFolder(t);
  const store = await openStore(t, { root });
  const image = await prepare(store, a);
  await prepare(store, b);
  assert.deepEqual(await store.collect(), [], 'images that were just prepared stay');
  await store.hold('container/1', image);
  const restarted = await openStore(t, { root });
  assert.deepEqual(await restarted.holders(), ['container/1']);
  await rejects(restarted.remove(a), 'NOT_AVAILABLE', /container container\/1 uses it/);
  const removed = await restarted.collect({ minAgeMs: 0 });
  assert.deepEqual(
    removed.map(({ name }) => name),
    [b],
  );
  assert.deepEqual(
    image.layers.map((layer) => readdirSync(layer)),
    [['a'], ['base']],
  );
  assert.equal(readdirSync(join(root, 'layers')).length, 2);
  await restarted.release('container/1');
  assert.deepEqual(await restarted.collect({ minAgeMs: 0, excluded: [a] }), []);
  assert.deepEqual(await restarted.collect({ minAgeMs: 0, headroom: 0 }), [], 'the disk has enough space');
  await restarted.remove(a);
  assert.deepEqual([await restarted.list(), readdirSync(join(root, 'layers'))], [[], []]);
  await rejects(restarted.remove(a), 'NOT_FOUND', /not in the image store/);
  await prepare(store, a, { pull: 'missing' });
});

test('[C89] restores a layer that is missing, and refuses a store of a later version', SKIP, async (t) => {
  const registry = await startRegistry(t, { 'a:1': A });
  const root = temporaryFolder(t);
  const store = await openStore(t, { root });
  const { layers } = await prepare(store, `${registry.host}/a:1`);
  rmSync(join(layers[0]!, '..'), { recursive: true });
  await prepare(store, `${registry.host}/a:1`);
  assert.ok(existsSync(join(layers[0]!, 'a')));
  writeFileSync(join(root, 'format'), '99');
  await rejects(openStore(t, { root }), 'INVALID_ARGUMENT', /a later version of mete wrote it \(format 99\)/);
});

test('[C89] unpacks layers again that a power failure may have damaged', SKIP, async (t) => {
  const registry = await startRegistry(t, { 'a:1': A });
  const root = temporaryFolder(t);
  const name = `${registry.host}/a:1`;
  const store = await openStore(t, { root });
  const [newest, oldest] = (await prepare(store, name)).layers.map((layer) => join(layer, '..'));
  await until(() => !existsSync(join(newest!, 'unsynced')) && !existsSync(join(oldest!, 'unsynced')));
  writeFileSync(join(newest!, 'unsynced'), 'another boot');
  writeFileSync(join(newest!, 'fs/a'), 'damaged');
  const restarted = await openStore(t, { root });
  assert.deepEqual([existsSync(newest!), existsSync(oldest!)], [false, true]);
  await prepare(restarted, name);
  assert.equal(readFileSync(join(newest!, 'fs/a'), 'utf8'), '');
});

test('[C89] two stores in one folder pull the same image at a time', SKIP, async (t) => {
  const registry = await startRegistry(t, { 'a:1': A });
  const root = temporaryFolder(t);
  const stores = [await openStore(t, { root }), await openStore(t, { root })];
  const [first, second] = await Promise.all(stores.map((store) => prepare(store, `${registry.host}/a:1`)));
  assert.deepEqual(first, second);
  assert.equal(readFileSync(join(first!.layers[1]!, 'base'), 'utf8'), 'base');
  assert.deepEqual(readdirSync(join(root, 'temporary')), []);
});

test('[C89] images in folders and files cannot read other files, or block the agent', SKIP, async (t) => {
  const folder = temporaryFolder(t);
  const [layout, secret, pipe] = ['layout', 'secret', 'pipe'].map((name) => join(folder, name));
  writeFileSync(secret!, 'secret');
  execFileSync('mkfifo', [pipe!]);
  const store = await openStore(t);
  const linked = async (path: string, target: string): Promise<void> => {
    writeLayout(layout!, { a: A });
    rmSync(join(layout!, path));
    symlinkSync(target, join(layout!, path));
    await rejects(prepare(store, `oci:${layout}:a`), 'INVALID_ARGUMENT', /is not a regular file/);
    rmSync(layout!, { recursive: true });
  };
  for (const target of [secret!, pipe!]) await linked('index.json', target);
  await linked(join('blobs', A.digest.replace(':', '/')), secret!);
  await rejects(prepare(store, `docker-archive:${pipe}`), 'NOT_FOUND', /pipe is not a regular file/);
  const archive = join(folder, 'archive.tar');
  writeFileSync(archive, tarOf([{ name: 'manifest.json', content: 'secret' }]));
  await rejects(prepare(store, `docker-archive:${archive}`), 'INVALID_ARGUMENT', /its manifest\.json is invalid/);
});

test('[C89] the user of the task must be able to read a local image, also a stored one', SKIP, async (t) => {
  const folder = temporaryFolder(t);
  const [layout, archive, link] = [join(folder, 'hidden/layout'), join(folder, 'image.tar'), join(folder, 'link')];
  writeLayout(layout, { a: A });
  execFileSync('tar', ['-c', '-f', archive, '-C', layout, '.']);
  execFileSync('chmod', ['-R', 'a+rX', folder]);
  symlinkSync(layout, link);
  const store = await openStore(t);
  const reader = { name: 'alice', uid: 60001, gid: 60001, groups: [60001] };
  const names = [`oci:${layout}`, `oci:${link}`, `oci-archive:${archive}`];
  for (const name of names) assert.equal((await prepare(store, name, { reader })).digest, A.digest);

  chmodSync(join(folder, 'hidden'), 0o750);
  chmodSync(archive, 0o640);
  for (const name of names) {
    await rejects(
      prepare(store, name, { reader }),
      name.startsWith('oci:') ? 'INVALID_ARGUMENT' : 'NOT_FOUND',
      /user alice of the task has no access to .*(hidden|image.tar)/,
    );
    await prepare(store, name, { reader: { ...reader, groups: [0] } });
    await prepare(store, name);
  }
});
