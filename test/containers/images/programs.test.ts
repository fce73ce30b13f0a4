/**
 * Images as users make and store them: built with umoci, pushed with skopeo to a registry with a password, pulled by a
 * store that never saw them.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { lstatSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { tarOf } from '../archive/make-tar.js';
import { loginFor, NO_REGISTRY, pushImage, startDockerRegistry } from './docker-registry.js';
import { buildBusybox, cannotMount, makeImage, temporaryFolder, writeLayout } from './fixtures.js';
import { openStore, prepare, rejects } from './open-store.js';

const SKIP = { skip: NO_REGISTRY };

test('[C89] [C91] an image from umoci and skopeo comes out of a registry with a password', SKIP, async (t) => {
  const folder = temporaryFolder(t);
  const image = buildBusybox(folder, '1');
  const { host, close } = await startDockerRegistry(folder);
  t.after(close);
  const skopeo = (...args: string[]): void => void execFileSync('skopeo', ['copy', '-q', ...args], { stdio: 'pipe' });
  const name = pushImage(image, host);
  await rejects(prepare(await openStore(t), name), 'NOT_AUTHENTICATED', /requires credentials/);
  const store = await openStore(t, { dockerConfig: loginFor(host) });
  const pulled = await prepare(store, name);
  const { entrypoint, env, user, workingDir } = pulled.config;
  assert.deepEqual([entrypoint, user, workingDir], [['/bin/sh'], '1000:1000', '/bin']);
  assert.ok(env.includes('GREETING=hello'));
  const [newest, oldest] = pulled.layers;
  const deleted = lstatSync(join(newest!, 'old'));
  assert.deepEqual([deleted.isCharacterDevice(), deleted.rdev], [true, 0]);
  assert.deepEqual(readdirSync(oldest!).sort(), ['bin', 'old']);
  assert.equal(execFileSync(join(oldest!, 'bin/busybox'), ['echo', 'hello'], { encoding: 'utf8' }), 'hello\n');
  for (const kind of ['docker-archive', 'oci-archive']) {
    const file = join(folder, `${kind}.tar`);
    skopeo(`oci:${image}`, `${kind}:${file}:busybox:1`);
    const { layers } = await prepare(store, `${kind}:${file}`);
    assert.deepEqual(layers, pulled.layers, kind);
  }
});

test('[C89] a full disk is named, and nothing of the image remains', { skip: cannotMount() }, async (t) => {
  const folder = temporaryFolder(t);
  const [layout, root] = [join(folder, 'layout'), join(folder, 'store')];
  mkdirSync(root);
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=4m', 'tmpfs', root]);
  try {
    const layers = [tarOf([{ name: 'zeros', content: Buffer.alloc(8 << 20) }])];
    // Compressed it fits.
    writeLayout(layout, { large: makeImage(layers), plain: makeImage(layers, { User: 'a' }, (layer) => layer) });
    const store = await openStore(t, { root });
    await rejects(prepare(store, `oci:${layout}:large`), 'NOT_AVAILABLE', /the disk is full .*; free up disk space/);
    const plain = prepare(store, `oci:${layout}:plain`);
    await rejects(plain, 'LIMIT_EXCEEDED', /images may use \d+ more bytes, to keep 2% of the disk free/);
    assert.deepEqual([readdirSync(join(root, 'layers')), readdirSync(join(root, 'temporary'))], [[], []]);
  } finally {
    execFileSync('umount', [root]);
  }
});
