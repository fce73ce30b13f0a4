/** `mete logs`: where the last lines of a file begin, and files that are rotated. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../../property.js';
import type { AgentFiles } from '../../../../src/clients/cli/tasks/agent-files.js';
import { offsetOfTail, positionSince } from '../../../../src/clients/cli/tasks/output-reader.js';

function filesWith(text: string): AgentFiles {
  const bytes = Buffer.from(text);
  return {
    list: () => Promise.resolve([]),
    size: () => Promise.resolve(bytes.length),
    read: (_path, { from, to }, onData) => Promise.resolve(onData(bytes.subarray(from, to))),
  };
}

async function tailOf(text: string, lines: number): Promise<string> {
  return text.slice(await offsetOfTail(filesWith(text), 'stdout', lines));
}

test('the last lines, with and without a final line end', async () => {
  assert.equal(await tailOf('a\nb\nc\n', 2), 'b\nc\n');
  assert.equal(await tailOf('a\nb\nc', 2), 'b\nc');
  assert.equal(await tailOf('a\nb\n', 5), 'a\nb\n');
  assert.equal(await tailOf('\n\n', 1), '\n');
  assert.equal(await tailOf('a\nb\n', 0), '');
  assert.equal(await tailOf('', 3), '');
});

test('lines longer than one read are complete', async () => {
  const lengths = fc.array(fc.nat(150_000), { maxLength: 5 });
  const text = lengths.map((all) => all.map((length) => 'x'.repeat(length)).join('\n'));
  await fc.assert(
    fc.property(text, fc.integer({ min: 1, max: 6 }), async (whole, lines) => {
      const isEnded = whole.endsWith('\n');
      const all = (isEnded ? whole.slice(0, -1) : whole).split('\n');
      assert.equal(await tailOf(whole, lines), all.slice(-lines).join('\n') + (isEnded ? '\n' : ''));
    }),
    { numRuns: 50 },
  );
});

test('--since leaves out rotated files that are older', async () => {
  const texts: Readonly<Record<string, readonly [text: string, mtime: number]>> = {
    'd/stdout.2': ['one\n', 100],
    'd/stdout.1': ['two\n', 200],
    'd/stdout': ['three\n', 300],
    'd/stdout.txt': ['x', 900],
  };
  const whole = 'one\ntwo\nthree\n';
  const entries = Object.entries(texts).map(([path, [text, mtime]]) => {
    return { path, nlink: 1, size: text.length, mtime, mode: '-rw-r--r--', uid: '0', gid: '0' };
  });
  const files: AgentFiles = {
    ...filesWith(whole),
    readLog: () => Promise.resolve(whole.length),
    list: () => Promise.resolve(entries),
  };
  const since = async (seconds: number): Promise<string> =>
    whole.slice(await positionSince(files, 'd', 'stdout', seconds * 1000));
  assert.equal(await since(50), whole);
  assert.equal(await since(200), 'two\nthree\n');
  assert.equal(await since(250), 'three\n');
  assert.equal(await since(400), '');
});
