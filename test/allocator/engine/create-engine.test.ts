/** Selection of the engine: by name, by environment, by availability. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MeteError } from '../../../src/base/errors.js';
import { chooseEngine, createEngineFactory, type EngineChoice } from '../../../src/allocator/native/create-engine.js';
import { type AddonLoad, loadAddon, type NativeAddon } from '../../../src/allocator/native/load-addon.js';

const OPTIONS = {
  kinds: 2,
  seed: 1,
  randomRoles: false,
  randomFrameworks: false,
  hierarchicalRoles: false,
  incremental: true,
};
const broken = (): AddonLoad => ({ reasons: ['no compiler', 'no prebuilt binary'] });
const loading = (): AddonLoad => ({ addon: {} as NativeAddon, path: 'here' });

test('auto selects the native engine if it loads, otherwise the TypeScript one with the reasons', () => {
  const native = chooseEngine('auto', {}, loading);
  assert.deepEqual([native.name, native.reasons], ['native', []]);
  const fallback = chooseEngine('auto', {}, broken);
  assert.deepEqual([fallback.name, fallback.reasons], ['typescript', ['no compiler', 'no prebuilt binary']]);
  assert.equal(fallback.factory(OPTIONS).name, 'typescript');
});

test('selecting an unavailable native engine is an error with the reason', () => {
  assert.throws(
    () => chooseEngine('native', {}, broken),
    (error) =>
      error instanceof MeteError &&
      error.code === 'ENGINE_UNAVAILABLE' &&
      /no compiler; no prebuilt binary/.test(error.message),
  );
});

test('selecting the TypeScript engine does not load the addon', () => {
  const load = (): AddonLoad => assert.fail('the addon must not be loaded');
  assert.deepEqual(chooseEngine('typescript', { METE_ENGINE: 'native' }, load).reasons, []);
  assert.equal(createEngineFactory('typescript')(OPTIONS).name, 'typescript');
});

test('METE_ENGINE sets the default, otherwise it is auto', () => {
  assert.equal(chooseEngine(undefined, { METE_ENGINE: 'typescript' }, loading).name, 'typescript');
  assert.equal(chooseEngine(undefined, { METE_ENGINE: '' }, loading).name, 'native');
  assert.equal(chooseEngine(undefined, {}, broken).name, 'typescript');
  const fast = { METE_ENGINE: 'fast' };
  assert.throws(() => chooseEngine(undefined, fast, loading), { code: 'INVALID_ARGUMENT', field: 'METE_ENGINE' });
  assert.throws(() => chooseEngine('fast' as EngineChoice, {}, loading), { code: 'INVALID_ARGUMENT', field: 'engine' });
});

test('the selected engine works', () => {
  const { name, factory } = chooseEngine('auto');
  const engine = factory(OPTIONS);
  assert.equal(name, 'addon' in loadAddon() ? 'native' : 'typescript');
  assert.equal(engine.name, name);
  assert.equal(engine.cycle(1, true), 0);
  engine.close();
});
