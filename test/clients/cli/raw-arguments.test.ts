/** Arguments that are not UTF-8. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { checkUtf8, rawArguments } from '../../../src/clients/cli/raw-arguments.js';

test('bytes of arguments that are not UTF-8 are kept', (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-arguments-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const path = join(directory, 'cmdline');
  writeFileSync(path, Buffer.from('node\0--flag\0mete\0--input\0caf\xe9.txt\0gr\xc3\xbcn\0', 'latin1'));
  const given = ['--input', 'caf\ufffd.txt', 'grün'];
  assert.deepEqual(rawArguments(given, path), ['--input', 'caf\udce9.txt', 'grün']);
  assert.equal(rawArguments(given, join(directory, 'none')), given);
  const usual = ['--input', 'café.txt'];
  assert.equal(rawArguments(usual, path), usual);
});

test('a command with bytes that are not UTF-8 is rejected, not changed', () => {
  checkUtf8('command', ['', 'grün', '\u{1f480}', '\ufffd']);
  assert.throws(() => checkUtf8('command', ['cat', 'caf\udce9']), /caf.*it is not UTF-8/);
});
