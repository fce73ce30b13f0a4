/** The settings of the image store. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { test } from 'node:test';
import { IMAGE_SETTINGS } from '../../../src/daemon/settings/image-settings.js';
import { reads, refuses } from './refuses.js';

const { dockerConfig, imageGcConfig } = IMAGE_SETTINGS;

test('[C90] the garbage collection of images is configured as in Mesos', () => {
  const text = JSON.stringify({
    image_disk_headroom: 0.2,
    image_disk_watch_interval: { nanoseconds: 5e9 },
    excluded_images: [{ type: 'DOCKER', docker: { name: 'busybox' } }, 'alpine:3'],
  });
  const defaults = { headroom: 0.1, intervalMs: 3_600_000, excluded: [] };
  const given = { headroom: 0.2, intervalMs: 5000, excluded: ['busybox', 'alpine:3'] };
  reads(imageGcConfig, [
    ['{}', defaults],
    [text, given],
    [imageGcConfig.print(given), given],
  ]);
  refuses(imageGcConfig, '{"headroom": 0.1}', /unknown field/);
  refuses(imageGcConfig, '{"image_disk_headroom": 10}', /not a number from 0 to 1/);
  refuses(imageGcConfig, '{"image_disk_watch_interval": {"nanoseconds": 5}}', /shorter than a second/);
  refuses(imageGcConfig, '{"excluded_images": [{}]}', /not an image/);
  assert.deepEqual(imageGcConfig.default, defaults, 'unused images must not fill the disk of an agent');
});

test('settings in JSON are given as text or as path; credentials for registries are not printed', () => {
  const folder = mkdtempSync(join(tmpdir(), 'mete-docker-config-'));
  try {
    const path = join(folder, 'config.json');
    writeFileSync(path, '{"auths": {}}');
    reads(dockerConfig, [
      ['{}', '{}'],
      [{ auths: {} }, '{"auths":{}}'],
      [path, '{"auths": {}}'],
    ]);
    refuses(dockerConfig, join(folder, 'none'), /ENOENT/);
    reads(dockerConfig, [[relative(process.cwd(), path), '{"auths": {}}']]);
    writeFileSync(path, '{"image_disk_headroom": 0.5}');
    assert.equal(imageGcConfig.read(relative(process.cwd(), path), '--flag').headroom, 0.5);
    assert.equal(dockerConfig.print('{"auths": {"a": {"auth": "secret"}}}'), '(hidden)');
  } finally {
    rmSync(folder, { recursive: true });
  }
});
