/** Flags passed on to a master. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadConfig } from '../../../src/daemon/settings/config.js';
import { LOAD_SETTINGS } from '../../../src/daemon/settings/load-settings.js';

function read(...masterFlag: string[]): readonly string[] | undefined {
  return loadConfig(LOAD_SETTINGS, { masterFlag }, {}, undefined).masterFlag;
}

test('validates flags of a started master, in all spellings', () => {
  const given = ['role-sorter=hdrf', '--reoffer_interval=1secs', 'filterGpuResources=false', 'root-submissions'];
  const wanted = ['role-sorter=hdrf', 'reoffer-interval=1secs', 'filter-gpu-resources=false', 'root-submissions=true'];
  assert.deepEqual(read(...given), wanted);
  const { masterFlag } = loadConfig(LOAD_SETTINGS, {}, { METE_MASTER_FLAG: 'weights=a=2' }, undefined);
  assert.deepEqual(masterFlag, ['weights=a=2']);
});

test('rejects unknown and reserved flags, and invalid values', () => {
  assert.throws(() => read('sorter=hdrf'), /"sorter=hdrf": unknown master flag; use .*role-sorter/);
  assert.throws(() => read('nonsense'), /unknown master flag; use a flag listed by mete master --help/);
  assert.throws(() => read('role-sorter=best'), /--master-flag role-sorter "best": .*give one of drf/);
  assert.throws(() => read('port=5050'), /this command already sets it; leave it out/);
});
