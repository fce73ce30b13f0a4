/** Result files: writing them never destroys other data. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  closeSync,
  linkSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { after, beforeEach, test } from 'node:test';
import { checkOutputs, writeOutput } from '../../../src/platform/storage/output-file.js';

const directory = mkdtempSync(join(tmpdir(), 'mete-output-'));
const input = join(directory, 'input.txt');
after(() => rmSync(directory, { recursive: true, force: true }));
beforeEach(() => writeFileSync(input, 'what is read'));

test('a result must not overwrite an input, also through links', () => {
  symlinkSync(input, join(directory, 'link'));
  linkSync(input, join(directory, 'hard'));
  for (const path of [input, join(directory, 'link'), join(directory, 'hard'), relative(process.cwd(), input)]) {
    const message = /--out .*: the result would overwrite an input file \(.*input\.txt\)/;
    assert.throws(() => checkOutputs({ '--out': path }, [input]), { code: 'INVALID_ARGUMENT', message });
  }
  checkOutputs({ '--out': join(directory, 'new') }, [input, join(directory, 'gone')]);
  assert.equal(readFileSync(input, 'utf8'), 'what is read');
  assert.deepEqual(readdirSync(directory).sort(), ['hard', 'input.txt', 'link']);
});

test('rejects the same file for two results', () => {
  const path = join(directory, 'both');
  const same = { '--json': path, '--html': relative(process.cwd(), path) };
  assert.throws(() => checkOutputs(same), /--html .*--json writes the same file/);
  checkOutputs({ '--json': join(directory, 'a'), '--html': join(directory, 'b'), '--csv': undefined });
  checkOutputs({ '--json': '/dev/null', '--html': '/dev/null' });
});

test('a complete result replaces the file atomically, keeps its mode, and follows links', () => {
  const target = join(directory, 'target');
  const link = join(directory, 'to-target');
  writeFileSync(target, 'old', { mode: 0o600 });
  symlinkSync(target, link);
  const broken = function* (): Generator<string> {
    yield 'half';
    throw new Error('no more');
  };
  assert.throws(() => writeOutput('--out', link, broken()), /^Error: no more$/);
  assert.equal(readFileSync(target, 'utf8'), 'old');
  writeOutput('--out', link, ['new ', new Uint8Array([0xff]), 'ü']);
  assert.deepEqual(readFileSync(target), Buffer.concat([Buffer.from('new '), Buffer.from([0xff]), Buffer.from('ü')]));
  assert.equal(statSync(target).mode & 0o777, 0o600);
  assert.ok(readdirSync(directory).every((name) => !name.endsWith('.partial')));
});

test('writes to pipes and devices without replacing them', () => {
  const pipe = join(directory, 'pipe');
  execFileSync('mkfifo', [pipe]);
  const reader = openSync(pipe, 'r+');
  writeOutput('--out', pipe, ['text']);
  const bytes = Buffer.alloc(10);
  assert.equal(bytes.toString('utf8', 0, readSync(reader, bytes)), 'text');
  closeSync(reader);
  assert.ok(statSync(pipe).isFIFO());
});
