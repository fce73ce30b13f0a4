/** Errors in the definition of a job name the invalid field. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { definitionOf, readOptions } from '../../src/modules/check-module.js';
import pi from '../../src/modules/pi.js';
import wordcount from '../../src/modules/wordcount.js';

const GOOD = {
  name: 'sum',
  needs: { cpus: 1, memMb: 32 },
  split: () => ({ units: 1, unit: 'items', piece: () => 0 }),
  run: () => 1,
  merge: (a: number, b: number) => a + b,
};

test('a module is the default export of its file, or its named exports', () => {
  assert.equal(definitionOf({ default: GOOD }, 'job.js').name, 'sum');
  assert.equal(definitionOf(GOOD, 'job.js').name, 'sum');
  for (const job of [pi, wordcount]) assert.equal(definitionOf({ default: job }, 'x').name, job.name);
});

test('errors name the missing or invalid export', () => {
  const cases: [object, RegExp][] = [
    [{ ...GOOD, split: undefined }, /module export split undefined: missing in job\.js; export split/],
    [{ ...GOOD, run: 3 }, /module export run 3: it is not a function/],
    [{ ...GOOD, merge: undefined }, /module export merge/],
    [{ ...GOOD, finish: 'later' }, /module export finish/],
    [{ ...GOOD, name: 'a b' }, /module export name "a b"/],
    [{ ...GOOD, name: undefined }, /module export name/],
    [{ ...GOOD, needs: { cpus: 1 } }, /module export needs\.memMb/],
    [{ ...GOOD, needs: undefined }, /module export needs\.cpus/],
    [{ ...GOOD, options: { depth: { type: 'integer', default: 1.5 } } }, /module export options\.depth/],
    [{ default: 7 }, /module export default 7: it is not a module/],
  ];
  for (const [exports, message] of cases) {
    assert.throws(() => definitionOf(exports, 'job.js'), { code: 'INVALID_ARGUMENT', message });
  }
});

test('options: strings are converted, defaults fill the rest, invalid ones are errors', () => {
  const table = {
    tasks: { type: 'integer', default: 20, min: 1, max: 100, about: '' },
    share: { type: 'number', default: 0.5, about: '' },
    title: { type: 'text', default: '', about: '' },
    ignoreCase: { type: 'flag', default: false, about: '' },
  } as const;
  const given = { tasks: '1_0', title: 'x', ignoreCase: true };
  assert.deepEqual(readOptions(table, given), { tasks: 10, share: 0.5, title: 'x', ignoreCase: true });
  assert.deepEqual(readOptions(table, { share: '1e-3' })['share'], 0.001);
  const wrong: [object, RegExp][] = [
    [{ tasks: 'many' }, /--tasks "many".*whole number from 1 to 100/],
    [{ tasks: '' }, /--tasks/],
    [{ tasks: 101 }, /--tasks 101/],
    [{ tasks: 1.5 }, /--tasks 1\.5/],
    [{ ignoreCase: 'perhaps' }, /--ignore-case/],
    [{ title: 3 }, /--title 3/],
    [{ depth: 1 }, /--depth 1: unknown option of this module; use --tasks, --share, --title, --ignore-case/],
  ];
  for (const [values, message] of wrong) {
    assert.throws(() => readOptions(table, values as Record<string, unknown>), { code: 'INVALID_ARGUMENT', message });
  }
  assert.throws(() => readOptions({}, { toString: 1 }), { message: /--to-string/ });
});
