/** Numbers in the formats of all locales, and ambiguous ones. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../property.js';
import { type DecimalSign, type NumberError, readNumber } from '../../../src/sim/workloads/model/trace-number.js';

const read = (text: string, decimal: DecimalSign | null = null): number | NumberError =>
  readNumber(text, { decimal, assumed: null });

test('the decimal separator is detected, given, or ambiguous', () => {
  const rows: readonly (readonly [text: string, value: number | NumberError])[] = [
    ['0', 0],
    ['12', 12],
    ['1.5', 1.5],
    ['1,5', 1.5],
    ['0.125', 0.125],
    ['0,125', 0.125],
    ['.5', 0.5],
    ['5.', 5],
    ['1.234,5', 1234.5],
    ['1,234.5', 1234.5],
    ['1.234.567', 1_234_567],
    ['1,234,567', 1_234_567],
    ['1 234,5', 1234.5],
    ["1'234.5", 1234.5],
    ['1\u00a0234', 1234],
    ['1e-3', 0.001],
    ['1,5E3', 1500],
    ['1.234', 'ambiguous'],
    ['12,345', 'ambiguous'],
    ['', 'none'],
    [',', 'none'],
    ['-1', 'none'],
    ['1.2.3', 'none'],
    ['1,23,4', 'none'],
    ['x', 'none'],
    ['1 2', 'none'],
    ['Infinity', 'none'],
    ['NaN', 'none'],
  ];
  for (const [text, value] of rows) assert.equal(read(text), value, text);
  assert.equal(read('1.234', '.'), 1.234);
  assert.equal(read('1.234', ','), 1234);
  assert.equal(read('1.5', ','), 'mixed');
});

test('numbers in any format are read correctly once the decimal separator is known', async () => {
  const styles = fc.constantFrom(['.', ','], [',', '.'], [',', ' '], ['.', ''], [',', '']);
  await fc.assert(
    fc.property(fc.nat(1e9), fc.nat(999), styles, (whole, thousandths, [decimal = '.', group = '']) => {
      const grouped = String(whole).replace(/(?<=\d)(?=(\d{3})+$)/g, group);
      const fraction = String(thousandths).padStart(3, '0');
      const text = `${grouped}${decimal}${fraction}`;
      assert.equal(read(text, decimal), Number(`${whole}.${fraction}`), text);
      assert.equal(read(grouped, decimal), whole, grouped);
    }),
    { seed: 3 },
  );
});
