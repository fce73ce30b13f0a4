/** Layers: what is unpacked, and what hostile ones cannot do. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  closeSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  readSync,
  type Stats,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { gzipSync } from 'node:zlib';
import fc from '../../property.js';
import { MeteError } from '../../../src/base/errors.js';
import { unpackLayer, type UnpackOptions } from '../../../src/containers/images/layers/unpack-layer.js';
import { tarOf, type TarItem } from '../archive/make-tar.js';
import { NEEDS_ROOT, sha256, temporaryFolder } from './fixtures.js';

const SKIP = { skip: NEEDS_ROOT };

/** Unpacks a layer below a folder with a file that it must not reach. */
async function unpack(t: TestContext, layer: Buffer, more: Partial<UnpackOptions> = {}): Promise<string> {
  const outside = temporaryFolder(t);
  const folder = join(outside, 'layer');
  mkdirSync(folder);
  writeFileSync(join(outside, 'secret'), 'secret');
  const chunks = async function* (): AsyncGenerator<Buffer> {
    await Promise.resolve();
    yield layer;
  };
  const limits = { maxBytes: 2 ** 30, maxEntries: 1000, signal: new AbortController().signal };
  try {
    await unpackLayer({ source: chunks(), folder, diffId: sha256(layer), ...limits, ...more });
  } finally {
    assert.deepEqual(readdirSync(outside).sort(), ['layer', 'secret'], 'nothing is written outside');
    assert.equal(readFileSync(join(outside, 'secret'), 'utf8'), 'secret');
  }
  return folder;
}

const directory = (name: string, more: Partial<TarItem> = {}): TarItem => ({
  name,
  type: 'directory',
  mode: 0o755,
  ...more,
});
const symlink = (name: string, linkName: string): TarItem => ({ name, type: 'symlink', linkName });

test('[C89] a layer keeps owners, modes, times, links, devices and attributes', SKIP, async (t) => {
  const capability = Buffer.from('0100000200200000000000000000000000000000', 'hex').toString('latin1');
  const folder = await unpack(
    t,
    tarOf([
      directory('./', { mode: 0o750 }),
      directory('home/', { uid: 1000, gid: 100, mode: 0o1777, mtime: 1_000_000 }),
      { name: 'home/ping', content: 'ping', mode: 0o4755, uid: 7, mtime: 5, attributes: new Map([['user.a', 'b']]) },
      { name: 'home/able', content: 'x', attributes: new Map([['security.capability', capability]]) },
      { name: 'home/same', type: 'link', linkName: 'home/ping' },
      symlink('shell', '/bin/sh'),
      { name: 'zero', type: 'character', major: 1, minor: 5 },
      { name: 'pipe', type: 'fifo' },
      { name: `home/${'n\u00fc'.repeat(70)}`, content: 'long' },
    ]),
  );
  const at = (name: string): Stats => lstatSync(join(folder, name));
  assert.equal(lstatSync(folder).mode & 0o7777, 0o750);
  const home = at('home');
  assert.deepEqual([home.uid, home.gid, home.mode & 0o7777, home.mtimeMs], [1000, 100, 0o1777, 1e9]);
  const ping = at('home/ping');
  assert.deepEqual([ping.uid, ping.mode & 0o7777, ping.mtimeMs, ping.nlink], [7, 0o4755, 5000, 2]);
  assert.equal(readlinkSync(join(folder, 'shell')), '/bin/sh');
  assert.deepEqual([at('zero').isCharacterDevice(), at('zero').rdev, at('pipe').isFIFO()], [true, 0x105, true]);
  assert.equal(readdirSync(join(folder, 'home'), 'latin1').includes('n\u00fc'.repeat(70)), true);
  const listed = execFileSync('tar', ['-c', '--xattrs', '--xattrs-include=*', '--format=pax', '-C', folder, 'home']);
  assert.ok(listed.includes('SCHILY.xattr.user.a=b\n') && listed.includes('SCHILY.xattr.security.capability='));
});

test('[C89] deletions have the form of overlayfs', SKIP, async (t) => {
  const folder = await unpack(
    t,
    tarOf([
      { name: 'etc/.wh.passwd' },
      { name: 'replaced', content: 'new' },
      { name: '.wh.replaced' },
      directory('renewed/'),
      { name: 'renewed/file' },
      { name: '.wh.renewed' },
      { name: 'var/lib/.wh..wh..opq' },
      { name: '.wh..wh.plnk/1.2' },
    ]),
  );
  const deleted = lstatSync(join(folder, 'etc/passwd'));
  assert.deepEqual([deleted.isCharacterDevice(), deleted.rdev], [true, 0]);
  assert.equal(readFileSync(join(folder, 'replaced'), 'utf8'), 'new');
  assert.deepEqual(readdirSync(folder).sort(), ['etc', 'renewed', 'replaced', 'var']);
  assert.deepEqual(readdirSync(join(folder, 'renewed')), ['file']);
  const listed = execFileSync('tar', ['-c', '--xattrs', '--xattrs-include=*', '--format=pax', '-C', folder, '.']);
  assert.equal(listed.toString('latin1').match(/SCHILY\.xattr\.trusted\.overlay\.opaque=y\n/g)?.length, 2);
});

const HOSTILE: readonly [title: string, items: readonly TarItem[], reason: RegExp][] = [
  ['a path with ..', [{ name: '../secret', content: 'x' }], /leads out of the layer/],
  ['a path with .. in the middle', [{ name: 'a/../../secret' }], /leads out of the layer/],
  ['a link to a file outside', [{ name: 'a', type: 'link', linkName: '../secret' }], /leads out of the layer/],
  ['the deletion of ..', [{ name: 'a/.wh...' }], /is not the name of a file/],
  ['a directory over a symlink', [symlink('a', '..'), directory('a'), { name: 'a/secret' }], /with different types/],
  ['a file over a symlink', [symlink('a', '../secret'), { name: 'a', content: 'x' }], /with different types/],
  ['a symlink over the place of a deletion', [{ name: 'a/.wh.secret' }, symlink('a', '..')], /with different types/],
  ['a symlink over an opaque directory', [{ name: 'a/b/.wh..wh..opq' }, symlink('a', '..')], /with different types/],
  ['symlinks in a circle', [symlink('a', 'b'), symlink('b', 'a'), { name: 'a/c' }], /too many symlinks/],
  ['a path that is too long', [{ name: 'a/'.repeat(3000) }], /has 6000 bytes, more than 4096/],
  ['a path with a NUL', [{ name: `${'a'.repeat(99)}\0b` }], /contains a NUL/],
];

for (const [title, items, reason] of HOSTILE) {
  test(`[C89] a layer is rejected for ${title}`, SKIP, async (t) => {
    await assert.rejects(unpack(t, tarOf(items)), (error) => error instanceof MeteError && reason.test(error.message));
  });
}

test('[C89] a layer cannot link to files of the machine', SKIP, async (t) => {
  const secret = join(temporaryFolder(t), 'secret');
  writeFileSync(secret, 'secret');
  await assert.rejects(unpack(t, tarOf([{ name: 'a', type: 'link', linkName: secret }])), /Cannot hard link/);
  assert.equal(lstatSync(secret).nlink, 1);
});

test('[C89] a hard link to a file of another layer is named', SKIP, async (t) => {
  const layer = tarOf([{ name: 'copy', type: 'link', linkName: 'bin/original' }]);
  await assert.rejects(unpack(t, layer), /a hard link to a file of another layer .*bin\/original.*; rebuild the image/);
});

test('[C89] symlinks lead to files inside the layer, as in a container', SKIP, async (t) => {
  const folder = await unpack(
    t,
    tarOf([
      symlink('lib', '/usr/lib'),
      symlink('up', '../../..'),
      symlink('again', 'up/lib'),
      { name: '/lib/a', content: 'a' },
      { name: 'up/b', content: 'b' },
      { name: 'again/c', content: 'c' },
      { name: 'copy', type: 'link', linkName: 'lib' },
      { name: 'copy/d', content: 'd' },
    ]),
  );
  assert.deepEqual(readdirSync(join(folder, 'usr/lib')), ['a', 'c', 'd']);
  assert.equal(readFileSync(join(folder, 'b'), 'utf8'), 'b');
});

test('[C89] attributes of overlayfs are not taken from a layer', SKIP, async (t) => {
  const attributes = new Map([
    ['trusted.overlay.redirect', '/'],
    ['user.overlay.opaque', 'y'],
    ['user.ok', '1'],
  ]);
  const folder = await unpack(t, tarOf([directory('a', { attributes })]));
  const listed = execFileSync('tar', ['-c', '--xattrs', '--xattrs-include=*', '--format=pax', '-C', folder, 'a']);
  assert.deepEqual(listed.toString('latin1').match(/SCHILY\.xattr\.\S+/g), ['SCHILY.xattr.user.ok=1']);
});

test('[C89] sparse files keep their holes', SKIP, async (t) => {
  const gib = 2 ** 30;
  const fragments = [
    { offset: 0, bytes: 5 },
    { offset: 50 * gib, bytes: 3 },
  ];
  const folder = await unpack(
    t,
    tarOf([
      { name: 'var/log/lastlog', content: 'firstend', size: 50 * gib + 3, fragments },
      { name: 'hole', size: gib, fragments: [] },
      { name: 'after', content: 'x' },
    ]),
  );
  const { size, blocks } = lstatSync(join(folder, 'var/log/lastlog'));
  assert.equal(size, 50 * gib + 3);
  assert.ok(blocks < 100, `${blocks} blocks`);
  const file = openSync(join(folder, 'var/log/lastlog'), 'r');
  t.after(() => closeSync(file));
  const end = Buffer.alloc(4);
  readSync(file, end, 0, 4, 50 * gib - 1);
  assert.equal(end.toString(), '\0end');
  assert.equal(lstatSync(join(folder, 'hole')).size, gib);
  assert.equal(readFileSync(join(folder, 'after'), 'utf8'), 'x');
});

test('[C89] random sparse files are unpacked as they are read', SKIP, async (t) => {
  const part = fc.record({ gap: fc.nat(1200), bytes: fc.nat(1200) });
  const file = fc.record({ parts: fc.array(part, { maxLength: 6 }), end: fc.nat(1200) });
  const files = (await fc.sample(file, { numRuns: 200, seed: 30 })).map(({ parts, end }, i) => {
    let size = 0;
    let whole = '';
    const fragments = parts.map(({ gap, bytes }) => {
      const offset = size + gap;
      size = offset + bytes;
      whole += '\0'.repeat(gap) + 'x'.repeat(bytes);
      return { offset, bytes };
    });
    const item = { name: `f${i}`, content: whole.replaceAll('\0', ''), size: size + end, fragments };
    return { item, whole: whole + '\0'.repeat(end) };
  });
  const folder = await unpack(t, tarOf(files.map(({ item }) => item)));
  for (const { item, whole } of files) assert.equal(readFileSync(join(folder, item.name), 'latin1'), whole, item.name);
});

test('[C89] limits, digests and damage', SKIP, async (t) => {
  const layer = tarOf([{ name: 'a', content: 'a'.repeat(10_000) }, { name: 'b' }]);
  const rejects = (promise: Promise<unknown>, code: string, text: RegExp): Promise<void> =>
    assert.rejects(promise, (error) => error instanceof MeteError && error.code === code && text.test(error.message));
  await rejects(unpack(t, layer, { maxBytes: 9999 }), 'LIMIT_EXCEEDED', /larger than the limit of 9999 bytes/);
  await rejects(unpack(t, layer, { maxEntries: 1 }), 'LIMIT_EXCEEDED', /more than 1 files/);
  await rejects(unpack(t, layer, { diffId: sha256('') }), 'WRONG_DIGEST', /its content is sha256/);
  await rejects(unpack(t, gzipSync(layer).subarray(0, 60)), 'INVALID_ARGUMENT', /unexpected end of file/);
  await rejects(unpack(t, Buffer.from('text'.repeat(200))), 'INVALID_ARGUMENT', /it is not a tar archive/);
  const lying = tarOf([{ name: 'a', content: 'a', size: 5000 }]);
  await rejects(unpack(t, lying), 'INVALID_ARGUMENT', /the archive is truncated/);
  const folder = await unpack(t, gzipSync(layer), { diffId: sha256(layer) });
  assert.equal(lstatSync(join(folder, 'a')).size, 10_000);
});

/** The layer below, as `zstd -19` compresses it. */
const ZSTD_LAYER = Buffer.from(
  '28b52ffd0468e501005282070cd03dadc8580ab22465032e52b6c4f5efab44f50d1264f97f8bccffbb020a202031b50ef8fd' +
    '4a2215e008e0d2019d6c6b90414561383f712c298c52be',
  'hex',
);

test('[C89] layers may be compressed with zstd, also after a skippable frame', SKIP, async (t) => {
  const diffId = sha256(tarOf([{ name: 'a', content: 'zstd' }]));
  const skippable = Buffer.from('502a4d180200000000ff', 'hex');
  for (const layer of [ZSTD_LAYER, Buffer.concat([skippable, ZSTD_LAYER])]) {
    assert.equal(readFileSync(join(await unpack(t, layer, { diffId }), 'a'), 'utf8'), 'zstd');
  }
  const truncated = unpack(t, ZSTD_LAYER.subarray(0, -9), { diffId });
  await assert.rejects(truncated, /unexpected end of file/);
});

/** Names and targets that meet each other, some of them on purpose outside. */
const NAME = fc.constantFrom(
  'a',
  'b',
  'a/b',
  'b/a',
  'a/b/c',
  './a',
  '/b',
  '../secret',
  'a/../../secret',
  'c',
  '.wh.a',
  'a/.wh..wh..opq',
);
const TARGETS = ['a', 'b', '..', '../secret', 'a/b', '.', ''];
const TYPE = fc.constantFrom('file', 'link', 'symlink', 'directory', 'fifo' as const);

test('[C89] random layers write nothing outside their folder', SKIP, async (t) => {
  const other = temporaryFolder(t);
  const linkName = fc.constantFrom(...TARGETS, other, join(other, 'a'));
  const items = fc.array(fc.record({ name: NAME, linkName, type: TYPE }), { minLength: 1, maxLength: 8 });
  const property = fc.property(items, async (some) => {
    await unpack(t, tarOf(some)).catch((error: unknown) => assert.ok(error instanceof MeteError, String(error)));
    assert.deepEqual(readdirSync(other), []);
  });
  await fc.assert(property, { numRuns: 60 });
});
