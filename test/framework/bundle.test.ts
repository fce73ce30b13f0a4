/** Bundles: one reproducible file, with the job as its default export and without the rest of mete. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { REJECTED_FORMS, SAVED_FORMS } from '../base/saved-forms.js';
import { builtInModules, bundleModule } from '../../src/framework/modules/shell/bundle.js';

const root = mkdtempSync(join(tmpdir(), 'mete-bundle-'));
after(() => rmSync(root, { recursive: true, force: true }));

function module(name: string, text: string): string {
  writeFileSync(join(root, name), text);
  return join(root, name);
}

const PARTS = `export const name = 'parts';
export const needs = { cpus: 1, memMb: 1 };
export const split = () => ({ units: 1, unit: 'items', piece: () => 0 });
export const run = () => helper();
export const merge = (a, b) => a + b;`;

test('the built-in modules have small, reproducible bundles named by their hash', async () => {
  for (const name of builtInModules()) {
    const bundle = await bundleModule(name, root);
    assert.equal(bundle.module.name, name);
    assert.equal(bundle.sha256, createHash('sha256').update(bundle.code).digest('hex'));
    assert.equal((await bundleModule(name, root)).sha256, bundle.sha256);
    assert.ok(bundle.code.length < 60_000, `${name}: ${bundle.code.length} bytes`);
  }
});

test('a module with named exports gets a default export; its imports are bundled', async () => {
  mkdirSync(join(root, 'lib'));
  const helper = "const { basename } = require('node:path'); exports.helper = () => basename('/x/imported');";
  module('lib/helper.cjs', helper);
  const job = module('parts.mjs', `import { helper } from './lib/helper.cjs';\n${PARTS}`);
  const { sha256 } = await bundleModule(job, root);
  const loaded = (await import(pathToFileURL(join(root, `${sha256}.mjs`)).href)) as { default: { run: () => string } };
  assert.equal(loaded.default.run(), 'imported');
});

test('TypeScript modules work, and the import of mete adds only the API for modules', async () => {
  const job = module(
    'typed.ts',
    `import { defineModule, byteWork } from 'mete';
    interface Piece { ranges: readonly number[] }
    export default defineModule({ name: 'typed', needs: { cpus: 1, memMb: 1 }, split: (inputs) => byteWork(inputs),
      run: (piece: Piece): number => piece.ranges.length, merge: (a, b: number) => a + b });`,
  );
  const bundle = await bundleModule(job, root);
  assert.equal(bundle.module.name, 'typed');
  assert.ok(bundle.code.length < 20_000);
});

test('modules and their imports are read in all saved forms of UTF-8', async () => {
  const text = `import { word } from './word.js';\n${PARTS.replace('helper()', '`zählt ${word}`')}`;
  for (const [form, save] of Object.entries(SAVED_FORMS)) {
    writeFileSync(join(root, 'word.js'), save("export const word = 'größer';"));
    writeFileSync(join(root, 'saved.mjs'), save(text));
    const { module: job } = await bundleModule(join(root, 'saved.mjs'), root);
    assert.equal(job.run(0, {} as never), 'zählt größer', form);
  }
  writeFileSync(join(root, 'saved.mjs'), REJECTED_FORMS['Windows-1252']!(`${PARTS}\nexport const other = 'ñandú';`));
  const message = /^INVALID_ARGUMENT: module ".*saved\.mjs": it is not UTF-8.*iconv/;
  await assert.rejects(bundleModule(join(root, 'saved.mjs'), root), { message });
});

test('a module that fails to bundle or load is an error with file, line and reason', async () => {
  const bad: [string, string, RegExp][] = [
    ['syntax.mjs', 'export const name = ;', /cannot be bundled: .*syntax\.mjs:1: Unexpected ";"/],
    ['missing.mjs', "import './nowhere.js'; export default {};", /missing\.mjs:1: Could not resolve "\.\/nowhere\.js"/],
    ['throws.mjs', "throw new Error('at once');", /import failed: Error: at once\n {4}at .*throws\.mjs:1/],
    ['empty.mjs', '', /module export name/],
  ];
  for (const [name, text, message] of bad) {
    await assert.rejects(bundleModule(module(name, text), root), { code: 'INVALID_ARGUMENT', message });
  }
});
