/** The comparison with another version: what counts as a regression. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareRounds, comparisonTable, type Figures } from '../../bench/against/compare.js';

const rounds = (...times: number[]): Figures[] => times.map((ms) => new Map([['step', ms]]));

test('a regression is slower in every round, and clearly slower in the median', () => {
  const isRegression = (own: Figures[], other: Figures[]): unknown => compareRounds(own, other)[0]?.isRegression;
  assert.equal(isRegression(rounds(13, 14, 15), rounds(10, 11, 12)), true);
  assert.equal(isRegression(rounds(11, 14, 15), rounds(10, 11, 12)), false);
  assert.equal(isRegression(rounds(11, 11, 11), rounds(10, 10, 10)), false);
  assert.equal(isRegression(rounds(10, 11, 12), rounds(13, 14, 15)), false);
});

test('the table marks regressions, and shows figures that the other version lacks', () => {
  const table = comparisonTable(compareRounds([...rounds(20), new Map([['new', 5]])], rounds(10)), 'v1');
  assert.match(table, /^\| step \| 20.* \| 10.* \| 0\.50 REGRESSION \|$/m);
  assert.match(table, /^\| new \| 5.* \| – \| – \|$/m);
});
