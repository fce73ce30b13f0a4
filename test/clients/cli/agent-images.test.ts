/** The image store of an agent: it collects images by disk headroom, before each pull. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { openAgentImages } from '../../../src/daemon/image-store.js';
import { AGENT_SETTINGS } from '../../../src/daemon/settings/agent-settings.js';
import { loadConfig } from '../../../src/daemon/settings/config.js';
import { tarOf } from '../../containers/archive/make-tar.js';
import { makeImage, NEEDS_ROOT, temporaryFolder } from '../../containers/images/fixtures.js';
import { startRegistry } from '../../containers/images/mock-registry.js';

test('[C90] an agent removes unused images when the disk has too little space', { skip: NEEDS_ROOT }, async (t) => {
  const [first, second] = ['a', 'b'].map((name) => makeImage([tarOf([{ name }])]));
  const registry = await startRegistry(t, { 'a:1': first!, 'b:1': second! });
  const folder = temporaryFolder(t);
  // No disk is entirely free.
  const flags = { workDir: folder, dockerStoreDir: join(folder, 'store'), imageGcConfig: '{"image_disk_headroom": 1}' };
  const logged: string[] = [];
  const config = loadConfig(AGENT_SETTINGS, flags, {}, undefined, () => undefined);
  const images = (await openAgentImages(config, (_level, text) => logged.push(text)))!;
  t.after(() => images.close());
  const { signal } = new AbortController();
  const [a, b] = [`${registry.host}/a:1`, `${registry.host}/b:1`];
  await images.prepare({ name: a, pull: 'missing' }, signal);
  await images.prepare({ name: b, pull: 'missing' }, signal);
  assert.deepEqual((await images.list()).length, 2, 'images that were just used stay');
  t.mock.timers.enable({ apis: ['Date'], now: Date.now() + 3_600_000 });
  await images.prepare({ name: b, pull: 'missing' }, signal);
  assert.deepEqual(
    (await images.list()).map(({ name }) => name),
    [b],
  );
  assert.deepEqual(logged, ['pulled an image', 'pulled an image', 'removed an image'], 'the requested image stays');
});

test('[C90] pruning keeps the images that the operator has excluded', { skip: NEEDS_ROOT }, async (t) => {
  const [first, second] = ['a', 'b'].map((name) => makeImage([tarOf([{ name }])]));
  const registry = await startRegistry(t, { 'a:1': first!, 'b:1': second! });
  const [a, b] = [`${registry.host}/a:1`, `${registry.host}/b:1`];
  const flags = { workDir: temporaryFolder(t), imageGcConfig: JSON.stringify({ excluded_images: [a] }) };
  const config = loadConfig(AGENT_SETTINGS, flags, {}, undefined, () => undefined);
  const images = (await openAgentImages(config, () => undefined))!;
  t.after(() => images.close());
  for (const name of [a, b]) await images.prepare({ name, pull: 'missing' }, new AbortController().signal);
  t.mock.timers.enable({ apis: ['Date'], now: Date.now() + 3_600_000 });
  assert.deepEqual(
    (await images.collect({ excluded: [] })).map(({ name }) => name),
    [b],
  );
});
