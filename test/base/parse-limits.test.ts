/** The check of depth and count, against a walk of the parsed value. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { exceededJsonLimit, maxStoredValues } from '../../src/base/parse-limits.js';
import { parseYaml } from '../../src/platform/settings/yaml-text.js';
import fc from '../property.js';

const isNested = (value) => typeof value === 'object' && value !== null;
const depthOf = (value) => (isNested(value) ? 1 + Math.max(0, ...Object.values(value).map(depthOf)) : 0);

function countOf(value) {
  if (!isNested(value)) return 0;
  const items = Object.values(value);
  return items.reduce<number>((sum, item) => sum + countOf(item), Math.max(1, items.length));
}

const nested = (levels: number, text = ''): string => `${'['.repeat(levels)}${text}${']'.repeat(levels)}`;

test('finds the exact depth and count, whatever the strings contain', () => {
  const marks = fc.string({ unit: fc.constantFrom(...'"\\[]{},é'), maxLength: 150, size: 'max' });

  fc.assert(
    fc.property(fc.array(fc.oneof(fc.jsonValue(), marks)), fc.nat(2), (value, indent) => {
      const text = JSON.stringify(value, null, indent);

      assert.equal(exceededJsonLimit(text, countOf(value)), null);
      assert.equal(exceededJsonLimit(text, countOf(value) - 1), 'values');
      assert.equal(exceededJsonLimit(nested(200 - depthOf(value), text), Infinity), null);
      assert.equal(exceededJsonLimit(nested(201 - depthOf(value), text), Infinity), 'depth');
    }),
  );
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
