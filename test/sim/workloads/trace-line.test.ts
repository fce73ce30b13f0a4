/** Lines of traces: quoted cells, and values that mean unknown. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../property.js';
import { TRACE_FORMATS } from '../../../src/sim/workloads/model/trace-formats.js';
import { cellsOf, hasOpenQuote, publishedHeader } from '../../../src/sim/workloads/model/trace-line.js';
import type { TraceTasks } from '../../../src/sim/workloads/model/trace-reader.js';

test('cells may be quoted and empty', () => {
  assert.deepEqual(cellsOf('a,"b, ""c""",,d', ','), ['a', 'b, "c"', '', 'd']);
  assert.deepEqual(cellsOf(',"a, b",3', ','), ['', 'a, b', '3']);
  assert.deepEqual(cellsOf('"a"\t\t', '\t'), ['a', '', '']);
  assert.deepEqual(cellsOf('5" disk,b', ','), ['5" disk', 'b']);
});

test('printed CSV cells are read back, and only line breaks inside a cell continue a row', async () => {
  const cell = fc.array(fc.constantFrom(...'ab1 ,;\t"\n李')).map((letters) => letters.join(''));
  const print = (text: string): string => (/^\w*$/.test(text) ? text : `"${text.replaceAll('"', '""')}"`);
  await fc.assert(
    fc.property(fc.array(cell, { minLength: 1 }), fc.constantFrom(',', ';', '\t'), (cells, separator) => {
      const row = cells.map(print).join(separator);
      assert.deepEqual(cellsOf(row, separator), cells);
      assert.equal(hasOpenQuote(row), false, row);
      assert.equal(hasOpenQuote(`${row}${separator}"a${separator}b`), true);
    }),
    { seed: 5 },
  );
});

test('second 101 of a trace is a time, 101 % of a machine means unknown', () => {
  const { columns, reader } = TRACE_FORMATS['alibaba-2018'];
  const given: TraceTasks[] = [];
  const context = { machine: { cpus: 10, mem: 1000 }, addTasks: (tasks: TraceTasks) => given.push(tasks) };
  const trace = reader({ ...context, skip: assert.fail, note: assert.fail, createOrderedRows: () => assert.fail() });
  const head = publishedHeader('batch_task.csv', columns);
  const lines = ['t,1,j,1,Terminated,101,200,100,101', 't,1,j,1,Terminated,-5,101,100,50'];
  lines.forEach((line, at) => trace.line({ head, number: at + 1, cells: line.split(',') }));
  trace.end();
  assert.deepEqual(
    given.map(({ submitMs, lengthMs, mem }) => [submitMs, lengthMs, mem]),
    [
      [101_000, 99_000, 0],
      [0, 101_000, 500],
    ],
  );
});
