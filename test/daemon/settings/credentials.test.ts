/** Credential files: both formats, errors, and no secrets in messages. */
import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { MeteError } from '../../../src/base/errors.js';
import {
  credentialOfClient,
  readCredential,
  readCredentials,
  readSecret,
} from '../../../src/platform/settings/credentials.js';
import { quickHash } from '../../builders.js';

/** Writes a file that only its owner can read. */
function file(t: TestContext, text: string, mode = 0o600): string {
  const directory = mkdtempSync(join(tmpdir(), 'mete-secrets-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const path = join(directory, 'secrets');
  writeFileSync(path, text);
  chmodSync(path, mode);
  return path;
}

const silent = (text: string): never => assert.fail(text);
const JSON_TEXT = JSON.stringify({
  credentials: [
    { principal: 'ops', secret: 'a secret: with blanks' },
    { principal: 'dev', secret: 'ümlaut' },
  ],
});

test('[B90] reads credentials in JSON and in the old text format', (t) => {
  const json = readCredentials(file(t, JSON_TEXT), '--credentials', silent);
  assert.deepEqual(
    [...json],
    [
      ['ops', 'a secret: with blanks'],
      ['dev', 'ümlaut'],
    ],
  );
  const lines = readCredentials(file(t, 'ops secret1\n\n  dev\tsecret2  \n'), '--credentials', silent);
  assert.deepEqual(
    [...lines],
    [
      ['ops', 'secret1'],
      ['dev', 'secret2'],
    ],
  );
});

test('[B90] reads hashes of secrets', (t) => {
  const hash = quickHash('a secret').text;
  const credentials = [
    { principal: 'ops', secret_hash: hash },
    { principal: 'dev', secret: 's' },
  ];
  const found = readCredentials(file(t, JSON.stringify({ credentials })), '--credentials', silent);
  const ops = found.get('ops');
  assert.ok(typeof ops === 'object' && ops.text === hash);
  assert.equal(found.get('dev'), 's');
});

test('[C13] reads a single credential, or a principal with a secret file', (t) => {
  const expected = { principal: 'agent', secret: 'xyz' };
  const json = file(t, '{"principal":"agent","secret":"xyz"}');
  assert.deepEqual(readCredential(json, '--credential', silent), expected);
  assert.deepEqual(readCredential(file(t, 'agent xyz\n'), '--credential', silent), expected);
  const secretFile = file(t, 'xyz\n');
  assert.equal(readSecret(secretFile, '--secret-file', silent), 'xyz');
  assert.deepEqual(credentialOfClient({ principal: 'agent', secretFile }, silent), expected);
  assert.deepEqual(credentialOfClient({ credential: json }, silent), expected);
  assert.equal(credentialOfClient({ principal: 'agent' }, silent), null);
  assert.throws(() => credentialOfClient({ secretFile }, silent), /add --principal NAME/);
});

test('[B90] warns about credential files that others can read', (t) => {
  const warnings: string[] = [];
  for (const mode of [0o604, 0o602, 0o640]) {
    readCredentials(file(t, JSON_TEXT, mode), '--credentials', (text) => warnings.push(text));
  }
  assert.equal(warnings.length, 2);
  for (const text of warnings) assert.match(text, /\(--credentials\) is accessible to others: run chmod o-rwx/);
});

const BAD: readonly [text: string, reason: RegExp][] = [
  ['', /it has no credentials/],
  ['{', /it is not valid JSON: see line 1/],
  ['{"credentials": [\n  {"principal": "p", "secret": "hush"},\n]}\n', /it is not valid JSON: see line 3/],
  ['{"credentials":{}}', /it is not a list of credentials/],
  ['{"credentials":[{"secret":"hush"}]}', /credentials\[0\] has no principal/],
  ['{"credentials":[{"principal":"a","secret":"hush"},{"principal":"b"}]}', /credentials\[1\] has no secret/],
  ['{"credentials":[{"principal":"a","secret":"hush"},{"principal":"a","secret":"hush2"}]}', /"a" twice/],
  ['{"credentials":[{"principal":"a","secret_hash":"hush"}]}', /credentials\[0\] has an invalid secret_hash; write/],
  ['{"credentials":[{"secret_hash":"hush"}]}', /credentials\[0\] has an invalid secret_hash/],
  ['ops hush more', /line 1 is not a principal and a secret/],
];

test('[B90] rejects invalid files without printing secrets', (t) => {
  for (const [text, reason] of BAD) {
    assert.throws(
      () => readCredentials(file(t, text), '--credentials', silent),
      (error) => {
        assert.ok(error instanceof MeteError);
        assert.match(error.message, reason);
        assert.match(error.message, /^INVALID_ARGUMENT: --credentials .*; (write|leave|look)/);
        assert.ok(!error.message.includes('hush'), error.message);
        return true;
      },
    );
  }
  const missing = /ENOENT.*give the path of a readable file/;
  assert.throws(() => readCredentials('/nowhere/at/all', '--credentials', silent), missing);
});
