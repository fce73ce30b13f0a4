/** The folder of this machine for which the sandbox of a call stands. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { originOf } from '../../src/library/calls/call-files.js';

test('files behind a link stand for the real folder, in which Node finds their modules', (t) => {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'mete-origin-')));
  t.after(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'release'));
  symlinkSync('release', join(folder, 'current'));

  assert.equal(originOf([join(folder, 'current/templates')]), join(folder, 'release'));
  assert.equal(originOf([join(folder, 'missing/templates')]), join(folder, 'missing'));
});
