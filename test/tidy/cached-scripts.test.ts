/** The build replaces `import()` by a pattern in the bundles that run from a code cache. A parser must agree with it. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { transformSync } from 'esbuild';

for (const path of ['dist/client/main.cjs', 'dist/cjs/mete.cjs']) {
  test(`in ${path}, every import() is replaced, and nothing else`, () => {
    const body = readFileSync(new URL(`../../${path}`, import.meta.url), 'latin1');
    const source = `run(() => {${body}})`;
    const [kept, lowered] = [true, false].map((isSupported) => {
      return transformSync(source, { minifyIdentifiers: true, supported: { 'dynamic-import': isSupported } }).code;
    });

    assert.ok(kept === lowered, 'an import() is left');
    assert.deepEqual(kept!.match(/.*meteImport.*/g), null, 'only a variable has this name, and it was shortened');
  });
}
