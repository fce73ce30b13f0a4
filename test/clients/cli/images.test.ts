/** `mete image` on a store without an agent. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { tarOf } from '../../containers/archive/make-tar.js';
import { makeImage, NEEDS_ROOT, temporaryFolder, writeLayout } from '../../containers/images/fixtures.js';
import { meteIn, type Printed } from './run-mete.js';

test('[C89] mete image pulls, lists, shows and removes images', { skip: NEEDS_ROOT }, async (t) => {
  const folder = temporaryFolder(t);
  const layout = join(folder, 'layout');
  const image = makeImage([tarOf([{ name: 'a' }])], { Cmd: ['/a'] });
  writeLayout(layout, { one: image });
  const environment = { METE_DOCKER_STORE_DIR: join(folder, 'store'), DOCKER_CONFIG: folder };
  const mete = (...args: string[]): Promise<Printed> => meteIn({ environment }, 'image', ...args);
  const name = `oci:${layout}:one`;
  assert.equal((await mete('pull', name)).out, `${name} ${image.digest}`);
  const [listed] = JSON.parse((await mete('list', '--json')).out) as Record<string, unknown>[];
  assert.deepEqual([listed?.['name'], listed?.['digest']], [name, image.digest]);
  const shown = JSON.parse((await mete('inspect', name)).out) as { config: { cmd: string[] }; layers: string[] };
  assert.deepEqual([shown.config.cmd, shown.layers.length], [['/a'], 1]);
  assert.equal((await mete('prune')).out, '0 images removed', 'it was just used');
  assert.equal((await mete('remove', name)).out, `removed ${name}`);
  assert.equal((await mete('list', '--json')).out, '[]');
  const failed = await mete('remove', 'busybox');
  assert.notEqual(failed.code, 0);
  assert.match(failed.err, /"docker\.io\/library\/busybox:latest": it is not in the image store; .*mete image list/);
  const wrong = await mete('pull', 'Busy Box');
  assert.match(wrong.err, /invalid part "Busy Box"; use lower case/);
});
