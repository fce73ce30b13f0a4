/** Which file of a command travels with it unasked. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { scriptOf } from '../../../../src/clients/cli/jobs/files/script-of.js';
import { temporaryFolder } from '../../../jobs/shell/store/stores.js';

test('the script is found behind flags, whose values stay here', (t) => {
  const before = process.cwd();
  t.after(() => process.chdir(before));
  process.chdir(temporaryFolder(t));
  for (const name of ['main', 'hook.js', '.env', 'keys.json']) writeFileSync(name, '');

  for (const start of [
    'node --enable-source-maps',
    'node --env-file .env -r hook.js --max-old-space-size=99',
    'node --title x --new-flag keys.json --',
    'env A=1 python3 -u -W ignore -Xfrozen_modules=off',
    'bash -euo pipefail',
    'deno run -A',
    'perl -w -Mfeature=say',
    'php -d a=1 -f',
  ]) {
    assert.deepEqual(scriptOf([...start.split(' '), 'main', 'keys.json']), ['main'], start);
  }
  for (const start of ['node -e', 'node -', 'node --watch gone.js', 'python -um', 'sh -ec', 'perl -ne', 'cat']) {
    assert.deepEqual(scriptOf([...start.split(' '), 'main']), [], start);
  }
});
