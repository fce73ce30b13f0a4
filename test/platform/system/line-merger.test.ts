/** The merger of output: whole lines whatever the chunks, with bounded memory. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { LineMerger } from '../../../src/platform/system/line-merger.js';
import fc from '../../property.js';

const directory = mkdtempSync(join(tmpdir(), 'mete-lines-'));
after(() => rmSync(directory, { recursive: true }));

const bytesOf = (text: string): Buffer => Buffer.from(text, 'latin1');
const textOf = (pieces: Uint8Array[]): string => Buffer.concat(pieces).toString('latin1');
const linesOf = (text: string): string[] => text.match(/[^\n]*\n|[^\n]+/g) ?? [];

/** The bytes of buffers in use. The second collection waits until the first one has freed its buffers. */
function bufferBytes(): number {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc(); gc()');
  return process.memoryUsage().arrayBuffers;
}

test('writes the lines of each source whole and in order, at any chunk boundary and for a slow reader', async () => {
  // Line ends, bytes of a character of UTF-8, and others that are no text.
  const byte = fc.oneof(fc.constantFrom(10, 13, 0, 0xe2, 0x82, 0xac), fc.integer({ min: 0, max: 255 }));
  const chunk = fc.record({ from: fc.nat(3), bytes: fc.array(byte, { maxLength: 40 }), waits: fc.boolean() });
  const chunks = fc.array(chunk, { maxLength: 40, size: 'max' });

  const check = fc.property(chunks, fc.integer({ min: 1, max: 30 }), async (given, maxMemoryBytes) => {
    const pieces: Uint8Array[] = [];
    let isBusy = false;
    const write = (bytes: Uint8Array): void => {
      assert.equal(isBusy, false, 'the reader has taken the former piece');
      isBusy = true;
      pieces.push(bytes);
    };
    const drained = async (): Promise<void> => {
      await nextTurn();
      isBusy = false;
    };
    const merger = new LineMerger({ drained, warn: assert.fail, maxMemoryBytes, directory });
    const sources = [0, 1, 2, 3].map((from) => merger.open(write, `${from}:`));

    for (const { from, bytes, waits } of given) {
      const written = sources[from]!.write(Uint8Array.from(bytes));
      if (waits) await written;
    }
    await Promise.all(sources.map((source) => source.end()));

    const printed = linesOf(textOf(pieces));
    const expected = sources.flatMap((_, from) => {
      const text = textOf(given.filter((one) => one.from === from).map(({ bytes }) => Uint8Array.from(bytes)));
      return linesOf(text).map((line) => `${from}:${line.endsWith('\n') ? line : `${line}\n`}`);
    });
    assert.deepEqual(
      printed.sort((a, b) => a.charCodeAt(0) - b.charCodeAt(0)),
      expected,
    );
  });
  await fc.assert(check, { numRuns: 300 });
  assert.deepEqual(readdirSync(directory), []);
});

test('a line of 256 MiB arrives whole, is not kept in memory, and holds up no other source', async () => {
  const piece = Buffer.alloc(64 * 1024, 'a');
  const order: string[] = [];
  let bytes = 0;
  const merger = new LineMerger({ warn: assert.fail, directory });
  const long = merger.open((data) => {
    assert.ok(data.length <= 2 * piece.length);
    bytes += data.length;
    if (order.at(-1) !== 'long') order.push('long');
  });
  const short = merger.open((data) => order.push(textOf([data])));

  const before = bufferBytes();
  for (let i = 0; i < 4096; i++) await long.write(piece);
  assert.ok(bufferBytes() - before < 16 * 2 ** 20);

  await short.write(bytesOf('before\n'));
  await Promise.all([long.end(), short.write(bytesOf('after\n'))]);
  assert.deepEqual(order, ['before\n', 'long', 'after\n']);
  assert.equal(bytes, 2 ** 28 + 1);
});

test('without a temporary file a long line is split with a warning, and still not joined with another', async () => {
  const pieces: Uint8Array[] = [];
  const warnings: string[] = [];
  const warn = (text: string): void => void warnings.push(text);
  const merger = new LineMerger({ warn, maxMemoryBytes: 4, directory: join(directory, 'missing') });
  const [a, b] = [0, 1].map(() => merger.open((bytes) => pieces.push(bytes)));

  await a!.write(bytesOf('aaaaa'));
  await b!.write(bytesOf('b\n'));
  await a!.write(bytesOf('AAAAA'));
  assert.equal(textOf(pieces), 'aaaaa\nb\nAAAAA\n');
  assert.equal(warnings.length, 1);
  assert.match(warnings[0]!, /^long lines are split: ENOENT.*set TMPDIR/);
});
