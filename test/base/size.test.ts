/** Sizes in flags, settings and resources. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MIB, parseSize } from '../../src/base/size.js';
import { RUN_SETTINGS } from '../../src/daemon/settings/run-settings.js';
import { publicName } from '../../src/platform/settings/setting.js';
import { MEMORY, megabytes } from '../../src/platform/settings/value-types.js';
import { AMOUNTS } from '../../src/daemon/settings/cluster-types.js';
import { parseResources } from '../../src/resources/parse-text.js';

test('sizes have the units that people write', () => {
  const sizes: [text: string, megabytes: number][] = [
    ['1G', 1024],
    ['64m', 64],
    ['64MiB', 64],
    ['4GB', 4096],
    ['1.5g', 1536],
    ['.5Gi', 512],
    ['2 TB', 2 * MIB],
    ['1024k', 1],
    [`${MIB}`, 1],
    [`${MIB}B`, 1],
    [' 8M ', 8],
  ];
  for (const [text, expected] of sizes) assert.equal(parseSize(text), expected * MIB, text);
  for (const text of ['', 'G', '1X', '-1G', '1 G B', '1e3', '1GG', '0x10', 'NaN', '1,5G', '1.2.3M']) {
    assert.ok(Number.isNaN(parseSize(text)), text);
  }
});

test('a plain number of memory is MB', () => {
  assert.equal(publicName('memBytes', RUN_SETTINGS.memBytes), 'mem');
  const memory = (text: string): number => MEMORY.read(text, '--mem') / MIB;
  assert.deepEqual(['256', '256m', '1G', '268435456'].map(memory), [256, 256, 1024, 256]);
  assert.throws(() => memory('0'), /--mem "0": it is out of range; give 1MB or more, such as 512MB or 2GB/);
  assert.throws(() => memory('much'), /it is not a size/);
  assert.equal(megabytes().read('10G', 'size'), 10_240);
  assert.throws(() => megabytes({ min: 1 }).read('1k', 'size'), /out of range/);
});

test('mem and disk of resources may have a unit, other resources not', () => {
  assert.equal(String(parseResources('cpus:1;mem:1G;disk(ads):1.5 GB')), 'cpus:1; disk(ads):1536; mem:1024');
  assert.deepEqual(AMOUNTS.read('cpus:2;mem:4GB', '--limit'), { cpus: 2, mem: 4096 });
  assert.throws(() => parseResources('cpus:1G'), /it is not a number/);
  assert.throws(() => AMOUNTS.read('cpus:1G', '--limit'), /it is not name:amount/);
});
