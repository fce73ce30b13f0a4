/** Files as one range of bytes: the pieces cover each byte once. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../property.js';
import { byteWork, rangesOf, WHOLE_FILE } from '../../src/modules/byte-work.js';
import { linesOf } from '../../src/modules/lines.js';
import { contextOver, inputFiles } from './in-memory.js';

const namesOf = (input: number, from: number, to: number): string[] =>
  Array.from({ length: to - from }, (_, k) => `${input}:${from + k}`);

test('pieces cover every byte of every file once, in order, wherever they are split', async () => {
  const sizes = fc.array(fc.integer({ min: 0, max: 20 }), { maxLength: 8 });
  await fc.assert(
    fc.property(sizes, fc.array(fc.nat(160), { maxLength: 6 }), (bytes, cuts) => {
      const work = byteWork(inputFiles(bytes.map((length) => new Uint8Array(length))));
      const ends = [0, ...cuts.filter((cut) => cut < work.units).sort((a, b) => a - b), work.units];
      const seen = ends.slice(1).flatMap((end, i) => {
        const ranges = rangesOf(work.piece(ends[i]!, end));
        assert.ok(ranges.every((range) => range.from < range.to));
        return ranges.flatMap(({ input, from, to }) => namesOf(input, from, to));
      });
      assert.deepEqual(
        seen,
        bytes.flatMap((length, input) => namesOf(input, 0, length)),
      );
    }),
  );
});

test('a piece lists the inputs it reads', () => {
  const work = byteWork(inputFiles([new Uint8Array(10), new Uint8Array(0), new Uint8Array(10), new Uint8Array(10)]));
  assert.deepEqual(work.inputsOf!(work.piece(5, 15)), [0, 2]);
  assert.deepEqual(work.inputsOf!(work.piece(20, 30)), [3]);
  assert.equal(work.units, 30);
});

test('a compressed file is never split', () => {
  const sizes = [10, 50, 10, 20];
  const kinds = [undefined, 'gzip', undefined, 'zstd'] as const;
  const inputs = inputFiles(sizes.map((size) => new Uint8Array(size))).map((input, i) => {
    const compression = kinds[i];
    return compression === undefined ? input : { ...input, compression };
  });
  const work = byteWork(inputs);
  const ends = [
    [0, 5],
    [0, 30],
    [10, 30],
    [10, 60],
    [60, 65],
    [60, 80],
    [70, 71],
  ].map(([from, to]) => work.boundary!(from!, to!));
  assert.deepEqual(ends, [5, 10, 60, 60, 65, 70, 90]);
  assert.deepEqual(rangesOf(work.piece(5, 60)), [
    { input: 0, from: 5, to: 10 },
    { input: 1, from: 0, to: WHOLE_FILE },
  ]);
  const raw = byteWork(inputs, { decompress: false });
  assert.equal(raw.boundary!(10, 30), 30);
  assert.deepEqual(rangesOf(raw.piece(10, 30)), [{ input: 1, from: 0, to: 20 }]);
  const [first] = inputs;
  assert.throws(() => byteWork([{ ...first!, compression: 'xz' }]), /input "input-0": xz compression is not supported/);
});

test('an archive is not read as text, but its bytes can be read', () => {
  const texts = [new Uint8Array(10), new Uint8Array(10)];
  const [text, other] = inputFiles(texts);
  const inputs = [text!, { ...other!, archive: 'zip' as const }];
  assert.throws(() => byteWork(inputs, { utf8: true }), /input "input-1": it is an archive, not text; unpack it/);
  const [first, second] = rangesOf(byteWork(inputs).piece(0, 20));
  const context = contextOver(texts, {}, 4);
  assert.equal([...context.read(second!.input, second!.from, second!.to)].length, 3);
  assert.equal([...linesOf(context, first!)].length, 1);
  assert.throws(() => [...linesOf(context, second!)], /input "input-1": it is an archive, not text/);
});

test('a piece has at most a thousand files', () => {
  const work = byteWork(inputFiles(Array.from({ length: 2500 }, () => new Uint8Array(2))));
  assert.equal(work.boundary!(0, 5000), 2000);
  assert.equal(work.boundary!(4000, 5000), 5000);
});
