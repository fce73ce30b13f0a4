/** Tar archives: those of GNU tar, long names, large numbers, archives without an end, and random bytes. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { closeSync, ftruncateSync, mkdtempSync, openSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import fc from '../../property.js';
import { tarEntries } from '../../../src/containers/archive/tar-entries.js';
import {
  EMPTY_HEADER,
  formatTarHeader,
  parseTarHeader,
  type TarHeader,
} from '../../../src/containers/archive/tar-header.js';
import { tarOf, type TarItem } from './make-tar.js';

/** Splits bytes into chunks. */
async function* chunksOf(bytes: Buffer, size: number): AsyncGenerator<Buffer> {
  await Promise.resolve();
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

async function read(bytes: Buffer, chunkSize = 700): Promise<(TarHeader & { readonly content: string })[]> {
  const found = [];
  for await (const { header, content } of tarEntries(chunksOf(bytes, chunkSize))) {
    const parts: Buffer[] = [];
    for await (const part of content()) parts.push(part);
    found.push({ ...header, content: Buffer.concat(parts).toString('latin1') });
  }
  return found;
}

const text = (from: string, maxLength: number): fc.Arbitrary<string> =>
  fc.string({ unit: fc.constantFrom(...from), minLength: 1, maxLength });

const ITEM: fc.Arbitrary<TarItem> = fc.record({
  // A name that ends with a slash is a directory.
  name: text('ab/é.', 300).map((name) => `${name}z`),
  content: text('xy\n\0', 1500),
  mode: fc.nat(0o7777),
  uid: fc.nat(2 ** 31),
  gid: fc.constantFrom(0, 0o7777777, 0o10000000),
  mtime: fc.integer({ min: -(2 ** 40), max: 2 ** 40 }),
  attributes: fc.dictionary(text('user.', 9), text('v=\n\0', 99)).map((values) => new Map(Object.entries(values))),
});

test('entries are read as they were written, whatever the sizes of names, numbers and chunks', async () => {
  const items = fc.array(ITEM, { maxLength: 5 });
  const property = fc.property(items, fc.integer({ min: 1, max: 2000 }), async (written, chunkSize) => {
    const found = await read(tarOf(written), chunkSize);
    const expected = written.map(({ content = '', ...item }) => {
      const bytes = Buffer.from(content);
      return { ...EMPTY_HEADER, ...item, size: bytes.length, content: bytes.toString('latin1') };
    });
    assert.deepEqual(found, expected);
  });
  await fc.assert(property, { numRuns: 60 });
});

test('GNU tar and this reader agree about an archive', async () => {
  const items = [
    { name: 'directory/', type: 'directory' as const },
    { name: `directory/${'long'.repeat(40)}`, content: 'text' },
    { name: 'link', type: 'symlink' as const, linkName: '../'.repeat(50) },
    { name: 'large-id', uid: 3_000_000, gid: 4_000_000 },
  ];
  const input = tarOf(items);
  const list = execFileSync('tar', ['-t', '--numeric-owner', '-v', '-f', '-'], { input, encoding: 'utf8' });
  assert.equal(list.trim().split('\n').length, items.length);
  assert.match(list, /3000000\/4000000 .* large-id/);
  assert.match(list, /(long){40}/);
  const own = 'test/containers/archive/tar.test.ts';
  const made = execFileSync('tar', ['-c', '--format=gnu', '-f', '-', own], { maxBuffer: 2 ** 24 });
  assert.deepEqual(
    (await read(made)).map(({ name, type }) => [name, type]),
    [[own, 'file']],
  );
});

test('an archive may end without closing blocks and without padding', async () => {
  const bytes = tarOf(
    [
      { name: 'a', content: 'abc' },
      { name: 'b', content: 'de' },
    ],
    0,
  );
  for (const end of [bytes.length, bytes.length - 510]) {
    assert.deepEqual(
      (await read(bytes.subarray(0, end))).map(({ content }) => content),
      ['abc', 'de'],
    );
  }
  await assert.rejects(read(bytes.subarray(0, -511)), /the archive is truncated/);
  await assert.rejects(read(bytes.subarray(0, 1500)), /the archive is truncated/);
});

test('long extended headers are rejected, global ones are skipped', async () => {
  const extended = { name: 'x', type: 'extended', content: `600000 a=${'b'.repeat(599_990)}\n` } as const;
  await assert.rejects(read(tarOf([extended, extended, { name: 'a' }])), /has more than 1048576 bytes/);
  const global = { name: 'g', type: 'global', content: '17 comment=hello\n' } as const;
  assert.deepEqual(
    (await read(tarOf([global, { name: 'a' }]))).map(({ name }) => name),
    ['a'],
  );
});

test('sizes may be binary numbers', () => {
  const block = formatTarHeader({ ...EMPTY_HEADER, name: 'a' });
  block.write('\x80\0\0\0\0\0\0\x02\0\0\0\x03', 124, 'latin1');
  assert.equal(parseTarHeader(block), null, 'the checksum is wrong');
  let sum = 8 * 32;
  for (const [i, byte] of block.entries()) if (i < 148 || i >= 156) sum += byte;
  block.write(sum.toString(8).padStart(7, '0'), 148);
  assert.equal(parseTarHeader(block)?.size, 2 ** 33 + 3);
});

test('damaged archives end with an error or with fewer entries, never with an exception of another kind', async () => {
  const attributes = new Map([['user.a', 'b']]);
  const valid = tarOf([{ name: 'x'.repeat(120), content: 'abc', attributes }, { name: 'b' }]);
  const damage = fc.array(fc.tuple(fc.nat(valid.length - 1), fc.nat(255)), { minLength: 1, maxLength: 8 });
  const property = fc.property(damage, async (changes) => {
    const bytes = Buffer.from(valid);
    for (const [at, value] of changes) bytes[at] = value;
    await read(bytes).catch((error: unknown) => assert.equal((error as Error).constructor, Error, String(error)));
  });
  await fc.assert(property, { numRuns: 300 });
});

/** GNU tar's formats for sparse files, by the options that choose them. */
const SPARSE_FORMATS = [
  ['--format=gnu'],
  ['--format=pax', '--sparse-version=0.0'],
  ['--format=pax', '--sparse-version=0.1'],
  ['--format=pax', '--sparse-version=1.0'],
];

for (const options of SPARSE_FORMATS) {
  test(`sparse files are read whole: ${options.join(' ')}`, async (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'mete-tar-'));
    t.after(() => rmSync(folder, { recursive: true, force: true }));
    const sizes = { holes: 40 * 8192, empty: 300_000, end: 100_000 };
    for (const [name, size] of Object.entries(sizes)) {
      const file = openSync(join(folder, name), 'w');
      ftruncateSync(file, size);
      // More fragments than the header of the old format has places for.
      for (let i = 0; name === 'holes' && i < 40; i += 1) writeSync(file, `part ${i}`, i * 8192);
      if (name === 'end') writeSync(file, 'end', size - 3);
      closeSync(file);
    }
    const args = ['-c', '--sparse', '--hole-detection=raw', ...options, '-C', folder, '-f', '-', ...Object.keys(sizes)];
    const found = await read(execFileSync('tar', args, { maxBuffer: 2 ** 24 }));
    assert.deepEqual(
      found.map(({ name }) => name),
      Object.keys(sizes),
    );
    for (const { name, size, fragments, content } of found) {
      assert.notEqual(fragments, undefined, `${name} is stored without its holes`);
      assert.equal(size, sizes[name as keyof typeof sizes]);
      assert.equal(content, readFileSync(join(folder, name), 'latin1'));
    }
  });
}

test('invalid maps of sparse files are rejected', async () => {
  const records = (map: string): string => {
    const record = ` GNU.sparse.map=${map}\n`;
    return `22 GNU.sparse.size=10\n${record.length + 2}${record}`;
  };
  for (const map of ['8,3', '5,1,4,1', '1', '0,-1', 'x,1', '0,9999999999999999']) {
    const extended = { name: 'x', type: 'extended', content: records(map) } as const;
    await assert.rejects(read(tarOf([extended, { name: 'a', content: 'x' }])), /sparse file is malformed/, map);
  }
  const extended = { name: 'x', type: 'extended', content: records('2,1') } as const;
  assert.deepEqual((await read(tarOf([extended, { name: 'a', content: 'x' }])))[0]?.content, '\0\0x\0\0\0\0\0\0\0');
  await assert.rejects(read(tarOf([extended, { name: 'a', content: 'xy' }])), /corrupted/);
});
