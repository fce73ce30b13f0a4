/** Tables for terminals and scripts: widths, alignment, control characters. */
import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../property.js';
import { cutNames, fitWidths, formatTable, printableCell, printTable } from '../../../src/clients/cli/table.js';

const HEAD = ['ID', 'NAME', 'CPUS'];
const ROWS = [
  ['a-0', 'a long name that goes on and on', '1.5'],
  ['a-1', 'short', '12'],
];

test('prints tab-separated lines if the output is not a terminal', () => {
  const text = printTable(HEAD, ROWS, { isTerminal: false, columns: 20 });
  assert.equal(text, 'ID\tNAME\tCPUS\na-0\ta long name that goes on and on\t1.5\na-1\tshort\t12');
  assert.equal(printTable(HEAD, [['a']], { isTerminal: false, columns: 20 }), 'ID\tNAME\tCPUS\na\t\t');
  assert.equal(printTable(HEAD, [], { isTerminal: false, columns: 20 }), 'ID\tNAME\tCPUS');
});

test('fits the terminal width and right-aligns numbers', () => {
  assert.equal(
    printTable(HEAD, ROWS, { isTerminal: true, columns: 80 }),
    [
      'ID   NAME                             CPUS',
      'a-0  a long name that goes on and on   1.5',
      'a-1  short                              12',
    ].join('\n'),
  );
  assert.equal(
    printTable(HEAD, ROWS, { isTerminal: true, columns: 24 }),
    ['ID   NAME           CPUS', 'a-0  a long name …   1.5', 'a-1  short            12'].join('\n'),
  );
  assert.equal(printTable(HEAD, [], { isTerminal: true, columns: 24 }), 'ID  NAME  CPUS');
});

test('removes control characters from cells', () => {
  assert.equal(printableCell('a\x1b[2J\tb\nc\u202ed\u0085'), 'a [2J b c d ');
  const rows = [['x\ny', 'a\tb', '\x07']];
  for (const isTerminal of [true, false]) {
    const text = printTable(HEAD, rows, { isTerminal, columns: 80 });
    assert.equal(text.split('\n').length, 2);
    assert.ok(!text.includes('\x07'));
  }
});

test('cuts ids where they still differ', () => {
  assert.deepEqual(cutNames(['web-frontend-1', 'web-frontend-2', 'db'], 8), ['…ntend-1', '…ntend-2', 'db']);
  assert.deepEqual(cutNames(['1-web-frontend', '2-web-frontend'], 8), ['1-web-f…', '2-web-f…']);
  assert.deepEqual(cutNames(['a-web-x-1', 'b-web-x-1', 'a-web-x-2'], 6), ['a-…x-1', 'b-…x-1', 'a-…x-2']);
  const rows = [['spark-2026-12-20-executor-1'], ['spark-2026-12-20-executor-2']];
  assert.equal(printTable(['ID'], rows, { isTerminal: true, columns: 12 }), 'ID\n…-executor-1\n…-executor-2');
});

test('leaves out empty columns of a table that is too wide', () => {
  const rows = [['a-0', 'a long name that goes on', '']];
  assert.equal(printTable(HEAD, rows, { isTerminal: true, columns: 29 }), 'ID   NAME\na-0  a long name that goes on');
  assert.match(printTable(HEAD, rows, { isTerminal: true, columns: 80 }), /^ID   NAME +CPUS$/m);
});

test('quotes quotation marks for spreadsheets, which would join cells', () => {
  const rows = [['"a', 'b', '"=1+1"']];
  const tsv = printTable(HEAD, rows, { isTerminal: false, isTsv: true, columns: 80 });
  assert.equal(tsv, 'ID\tNAME\tCPUS\n"""a"\tb\t"""=1+1"""');
  assert.match(printTable(HEAD, rows, { isTerminal: false, columns: 80 }), /^"a\tb\t"=1\+1"$/m);
});

test('disables formulas for spreadsheets, and only there', () => {
  const rows = [
    ['=1+1', '-5', '@SUM(A1)'],
    ['+x', '-', '1.5'],
  ];
  const tsv = printTable(HEAD, rows, { isTerminal: false, isTsv: true, columns: 80 });
  assert.equal(tsv, "ID\tNAME\tCPUS\n'=1+1\t-5\t'@SUM(A1)\n'+x\t-\t1.5");
  assert.match(printTable(HEAD, rows, { isTerminal: false, columns: 80 }), /^=1\+1\t/m);
});

test('shrinks the widest columns to a minimum width', async () => {
  assert.deepEqual(fitWidths([3, 10], 80), [3, 10]);
  assert.deepEqual(fitWidths([3, 30, 20], 47), [3, 20, 20]);
  assert.deepEqual(fitWidths([3, 30, 20], 10), [3, 6, 6]);
  await fc.assert(
    fc.property(fc.array(fc.nat(200), { minLength: 1, maxLength: 8 }), fc.nat(300), (widths, columns) => {
      const fitted = fitWidths(widths, columns);
      const total = fitted.reduce((sum, width) => sum + width, 0) + 2 * (widths.length - 1);
      const least = widths.reduce((sum, width) => sum + Math.min(width, 6), 0) + 2 * (widths.length - 1);
      assert.ok(total <= Math.max(columns, least));
      fitted.forEach((width, i) => assert.ok(width <= widths[i]! && width >= Math.min(widths[i]!, 6)));
    }),
  );
});

test('pads columns of plain tables', () => {
  assert.equal(
    formatTable(
      ['a', 'n'],
      [
        ['xyz', '1'],
        ['y', '10'],
      ],
    ),
    'a     n\n---  --\nxyz   1\ny    10',
  );
});

test('columns are aligned if names have wide characters, and cut to their width', () => {
  const rows = [
    ['日本語の仕事', '1'],
    ['web', '2'],
    ['🚀🚀', '3'],
  ];
  assert.equal(
    printTable(['ID', 'CPUS'], rows, { isTerminal: true, columns: 80 }),
    ['ID            CPUS', '日本語の仕事     1', 'web              2', '🚀🚀             3'].join('\n'),
  );
  assert.deepEqual(cutNames(['日本語の仕事', '日本語の天気'], 7), ['…の仕事', '…の天気']);
});
