/** The table of `mete sim what-if`. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { whatIfTable } from '../../../src/clients/cli/sim/what-if-table.js';

const amounts = (cpus: number): Float64Array => Float64Array.of(cpus, cpus * 4096, 0);
const nightly = { name: 'etl\u001b[2J', role: 'batch', now: amounts(120), offered: amounts(0), later: amounts(120) };
const before = [nightly];
const after = [
  { ...nightly, later: amounts(80) },
  { name: 'added', role: 'ads', now: amounts(0), offered: amounts(4), later: amounts(40) },
];

test('has one line for each framework in a pipe or a wide terminal, without control characters', () => {
  const piped = whatIfTable(before, after, 600_000, { isTerminal: false, columns: 80 });
  assert.deepEqual(piped.split('\n').at(-1)!.split(/ {2,}/), [
    'added',
    'ads',
    '–',
    '–',
    '–',
    '4 cpus, 16384 MB',
    '40 cpus, 163840 MB',
  ]);
  assert.ok(!piped.includes('\u001b'));
  assert.equal(whatIfTable(before, after, 600_000, { isTerminal: true, columns: 200 }), piped);
});

test('has a line for each amount in a terminal of 80 columns', () => {
  const lines = whatIfTable(before, after, 600_000, { isTerminal: true, columns: 80 }).split('\n');
  assert.ok(lines.every(({ length }) => length <= 80));
  assert.deepEqual(
    lines.slice(-4).map((line) => line.trim().split(/ {2,}/)),
    [
      ['added (ads)'],
      ['allocated', '–', '–'],
      ['offered', '–', '4 cpus, 16384 MB'],
      ['in 10 min', '–', '40 cpus, 163840 MB'],
    ],
  );
});
