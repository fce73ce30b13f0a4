/** The check of depth and count, against a walk of the parsed value. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { exceededJsonLimit, MAX_KEYS, maxStoredValues } from '../../src/base/parse-limits.js';
import { parseYaml } from '../../src/platform/settings/yaml-text.js';
import { decodeFrame } from '../../src/protocol/codec/codec.js';
import fc from '../property.js';

const isNested = (value) => typeof value === 'object' && value !== null;
const depthOf = (value) => (isNested(value) ? 1 + Math.max(0, ...Object.values(value).map(depthOf)) : 0);

function countOf(value) {
  if (!isNested(value)) return 0;
  const items = Object.values(value);
  return items.reduce<number>((sum, item) => sum + countOf(item), Math.max(1, items.length));
}

const nested = (levels: number, text = ''): string => `${'['.repeat(levels)}${text}${']'.repeat(levels)}`;

test('finds the exact depth and count, whatever the strings contain', async () => {
  const marks = fc.string({ unit: fc.constantFrom(...'"\\[]{},é'), maxLength: 150, size: 'max' });

  await fc.assert(
    fc.property(fc.array(fc.oneof(fc.jsonValue(), marks)), fc.nat(2), (value, indent) => {
      const text = JSON.stringify(value, null, indent);

      assert.equal(exceededJsonLimit(text, countOf(value)), null);
      assert.equal(exceededJsonLimit(text, countOf(value) - 1), 'values');
      assert.equal(exceededJsonLimit(nested(200 - depthOf(value), text), Infinity), null);
      assert.equal(exceededJsonLimit(nested(201 - depthOf(value), text), Infinity), 'depth');
    }),
  );
});

function keyPathsOf(value): string[] {
  if (!isNested(value)) return [];
  const own = Array.isArray(value) ? [] : Object.keys(value).map((_, at, all) => JSON.stringify(all.slice(0, at + 1)));
  return [...own, ...Object.values(value).flatMap(keyPathsOf)];
}

test('a key counts once for all objects in which the same keys precede it', async () => {
  const marks = fc.string({ unit: fc.constantFrom(...'"\\{}:a'), maxLength: 2 });
  const objects = fc.array(fc.object({ key: marks, values: [marks], maxDepth: 2 }));

  await fc.assert(
    fc.property(objects, fc.nat(2), (some, indent) => {
      const value = { some, again: some };
      const text = JSON.stringify(value, null, indent);
      const keys = new Set(keyPathsOf(value)).size;

      assert.equal(exceededJsonLimit(text, Infinity, keys), null);
      assert.equal(exceededJsonLimit(text, Infinity, keys - 1), 'keys');
    }),
  );
});

test('a frame with a map of too many keys is refused', () => {
  const head = Buffer.from([0x92, 1, 0xdf, 0, 0, 0, 0]);
  head.writeUInt32BE(MAX_KEYS + 1, 3);
  const entries = Array.from({ length: MAX_KEYS + 1 }, (_, at) => `\xa6${100_000 + at}\0`).join('');

  assert.throws(() => decodeFrame(Buffer.concat([head, Buffer.from(entries, 'latin1')])), /200000 different keys/);
});

test('stored data may have any number of values, but no flood of brackets', () => {
  const limitOf = (text: string) => exceededJsonLimit(text, maxStoredValues(text));

  assert.equal(limitOf(`[${'0,'.repeat(3e6)}0]`), null);
  assert.equal(limitOf(`[${'{},'.repeat(1e6)}0]`), 'values');
});

test('YAML has the same depth, in each of its styles', () => {
  const styles = [
    (levels) => nested(levels, 'a'),
    (levels) => `${'- '.repeat(levels)}a`,
    (levels) => `${Array.from({ length: levels }, (_, i) => `${' '.repeat(i)}k:`).join('\n')} a`,
  ];

  for (const style of styles) {
    assert.equal(depthOf(parseYaml(style(200), { field: 'file' })), 200);
    assert.throws(() => parseYaml(style(201), { field: 'file' }), /nested more than 200 levels/);
  }
});

test('long YAML is valid wherever the check of its beginning cuts it', () => {
  const rest = `a: &x !!str "b\\n\n  c"\nd: |\n  e\nf: ${nested(190, "{ g: *x, 'h': i }")}\n`;
  const expected = parseYaml(rest, { field: 'file' });

  for (let cut = 0; cut < rest.length; cut += cut < 35 ? 3 : 47) {
    assert.deepEqual(parseYaml(`${'#'.repeat(65_535 - cut)}\n${rest}`, { field: 'file' }), expected);
  }
});
