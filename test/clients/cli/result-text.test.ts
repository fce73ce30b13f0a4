/** Results on a terminal and in a pipe. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import stringWidth from 'string-width';
import { factLines, PIPE, printAnswer, resultTable } from '../../../src/clients/cli/result-text.js';
import fc from '../../property.js';

const terminalOf = (columns: number) => ({ isTerminal: true, columns });

test('a table that is too wide continues below, with its first column again', () => {
  const table = [['policy', 'makespan', 'fairness', 'offers'], [['drf', '60 min', '0.537', '14860']]];
  assert.deepEqual(resultTable(...table, terminalOf(26)).split('\n'), [
    'policy  makespan  fairness',
    '------  --------  --------',
    'drf       60 min     0.537',
    '',
    'policy  offers',
    '------  ------',
    'drf      14860',
  ]);
  assert.equal(resultTable(...table, PIPE).split('\n').length, 3);
});

test('any table fits 80 columns, and loses no letter of a cell', async () => {
  const cell = fc.string({ unit: fc.constantFrom('x', 'x', '表', ' '), maxLength: 120, size: 'max' });
  await fc.assert(
    fc.property(fc.array(fc.tuple(cell, cell), { minLength: 1, maxLength: 9 }), (columns) => {
      const text = resultTable(
        ['name', ...columns.map(([title]) => title)],
        [['a', ...columns.map(([, value]) => value)]],
        terminalOf(80),
      );
      for (const line of text.split('\n')) assert.ok(stringWidth(line) <= 80, line);
      assert.equal(text.replace(/[^x表]/g, '').length, columns.flat().join('').replaceAll(' ', '').length);
    }),
  );
});

test('a long fact is wrapped only on a terminal', () => {
  const facts = [['why', 'word '.repeat(20).trim()]];
  assert.match(factLines(facts, terminalOf(80)), /^why {2}word.*\n {5}word/);
  assert.doesNotMatch(factLines(facts, PIPE), /\n/);
});

test('the answer stays out of a pipe, and its control characters out of a terminal', () => {
  const printed = (terminal): string[] => {
    const lines: string[] = [];
    printAnswer('a\x1bb won.', {
      terminal,
      out: (text) => lines.push(`out ${text}`),
      err: (text) => lines.push(`err ${text}`),
    });
    return lines;
  };
  assert.deepEqual(printed(terminalOf(80)), ['out a b won.\n']);
  assert.deepEqual(printed(PIPE), ['err a b won.']);
});
