/** Lines of ranges: each line is read once, however a text is split. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../property.js';
import { byteWork, rangesOf } from '../../src/modules/byte-work.js';
import { linesOf } from '../../src/modules/lines.js';
import { contextOver, inputFiles } from './in-memory.js';

test('a long line that ends far behind its range takes few reads', () => {
  const text = Buffer.from(`${'long '.repeat(1 << 20)}\nshort\n`);
  const context = contextOver([text], {}, 1 << 18);
  let reads = 0;
  const counting = (...range: Parameters<typeof context.read>): Iterable<Uint8Array> => {
    reads++;
    return context.read(...range);
  };
  const lines = [...linesOf({ read: counting }, { input: 0, from: 0, to: 100 })];
  assert.deepEqual(lines, ['long '.repeat(1 << 20)]);
  assert.ok(reads < 20, `${reads} reads`);
});

function naive(text: string): string[] {
  const lines = text.split('\n').map((line) => line.replace(/\r$/, ''));
  if (lines.at(-1) === '' && !text.endsWith('\r')) lines.pop();
  return lines;
}

test('each line is read once, in order, for any split points and chunk sizes', async () => {
  const part = fc.constantFrom('a', 'bc', '\n', '\n', '\r\n', 'ä');
  const text = fc.array(part, { maxLength: 40 }).map((parts) => parts.join(''));
  const places = fc.array(fc.nat(80), { maxLength: 6 });
  await fc.assert(
    fc.property(text, places, fc.integer({ min: 1, max: 9 }), (whole, cuts, chunkBytes) => {
      const bytes = Buffer.from(whole);
      const ends = [0, ...cuts.filter((cut) => cut < bytes.length).sort((a, b) => a - b), bytes.length];
      const context = contextOver([bytes], {}, chunkBytes);
      const lines = ends.slice(1).flatMap((to, i) => {
        const from = ends[i]!;
        return from < to ? [...linesOf(context, { input: 0, from, to })] : [];
      });
      assert.deepEqual(lines, naive(whole));
    }),
    { numRuns: 500 },
  );
});

test('files in UTF-16 have the same lines, for any split points and chunk sizes', async () => {
  // The bytes of \u0a0a and \u010a contain those of line ends.
  const part = fc.constantFrom('a', 'bc', '\n', '\n', '\r\n', '\u0a0a', '\u010a', '\ud83d\ude00');
  const text = fc.array(part, { minLength: 1, maxLength: 40 }).map((parts) => parts.join(''));
  const places = fc.array(fc.nat(160), { maxLength: 6 });
  await fc.assert(
    fc.property(text, places, fc.integer({ min: 1, max: 9 }), fc.boolean(), (whole, cuts, chunkBytes, isBig) => {
      const little = Buffer.from(`\ufeff${whole}`, 'utf16le');
      const [encoding, bytes] = isBig ? (['utf-16be', little.swap16()] as const) : (['utf-16le', little] as const);
      const work = byteWork(inputFiles([bytes]).map((input) => ({ ...input, encoding })));
      const ends = [0, ...cuts.filter((cut) => cut < bytes.length).sort((a, b) => a - b), bytes.length];
      const ranges = ends.slice(1).flatMap((to, i) => rangesOf(work.piece(ends[i]!, to)));
      const context = contextOver([bytes], {}, chunkBytes);
      assert.deepEqual(
        ranges.flatMap((range) => [...linesOf(context, range)]),
        naive(whole),
      );
    }),
    { numRuns: 500 },
  );
});
