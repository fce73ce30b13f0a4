/** The output file is checked before a job runs. */
import assert from 'node:assert/strict';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { runModule } from '../../src/framework/modules/shell/run-module.js';

const UNREACHABLE = ['127.0.0.1:1'];

test('an unwritable output file is an error before anything runs', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-out-'));
  writeFileSync(join(directory, 'file'), '');
  for (const out of [join(directory, 'file', 'below', 'file.txt'), directory]) {
    const job = runModule({ module: 'pi', masters: UNREACHABLE, out });
    await assert.rejects(job, { code: 'INVALID_ARGUMENT', field: 'out', value: out });
  }
});
