/** The sentences with which benchmarks begin, and their line of progress. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { caseAnswer, overallAnswer } from '../../bench/harness/answer.js';
import { remainingMs } from '../../bench/harness/progress.js';
import { reportHtml } from '../../bench/harness/report-html.js';
import { casesIn, figuresOf } from '../../bench/harness/rows.js';
import { PROBLEMS } from '../../bench/problems.js';
import { recordOf, runOf, textOf, toy } from './fixtures.js';

const both = (name: string, native: number[], typescript: number[]) => [
  runOf('native', name, native),
  runOf('typescript', name, typescript),
];
const answerOf = (native: number[], typescript: number[]) =>
  caseAnswer(figuresOf(toy, both('small', native, typescript)));

test('an answer names the faster contender, but only beyond the noise', () => {
  assert.equal(
    answerOf([9, 10, 11], [30, 31, 32]),
    'C++ is 3.1 times as fast as TypeScript: counting takes 10 ms instead of 31 ms. Both made the same offers.',
  );
  assert.match(answerOf([19, 20, 21], [9, 10, 11]), /^TypeScript is 2 times as fast as C\+\+: counting takes 10 ms/);
  assert.match(answerOf([9, 10, 11], [20, 90, 200]), /the factor is rough/);
  assert.match(answerOf([9, 10, 30], [9, 20, 30]), /^No difference beyond the noise: counting takes 10 ms with C\+\+/);
  assert.match(answerOf([10], [90]), /^Counting takes 10 ms with C\+\+ and 90 ms with TypeScript\. That may be noise/);
});

test('several cases get one answer, which counts those without a clear difference', () => {
  const runs = [...both('a', [1, 1, 1], [2, 2, 2]), ...both('b', [1, 1, 1], [4, 4, 4]), ...both('c', [1], [9])];
  const record = recordOf(runs);
  assert.equal(
    overallAnswer(casesIn(record, [toy]), record, false),
    'C++ is 2 to 4 times as fast as TypeScript in 2 of 3 compared cases. In 1, the samples are too few to tell.',
  );
});

test('after Ctrl-C the finished cases stay valid, in the terminal and on the page', () => {
  const failures = [{ problem: 'toy', case: 'large', reason: 'interrupted by SIGINT' }];
  const record = { ...recordOf(both('small', [1, 1, 1], [2, 2, 2])), failures };

  for (const text of [textOf(toy, record, false), reportHtml(record, [toy])]) {
    assert.match(text, /C\+\+ is 2 times as fast[^]*interrupted by SIGINT in toy large; the finished cases are valid/);
    assert.doesNotMatch(text, /FAILED|invalid|case failed/);
  }
});

test('each problem names main steps and compared contenders that it has', () => {
  for (const { name, mainSteps, metrics, compared = [], contenders } of PROBLEMS) {
    assert.ok(Object.keys(mainSteps).length > 0, name);
    for (const step of Object.keys(mainSteps)) assert.ok(step in metrics, `${name}: ${step}`);
    for (const contender of compared) assert.ok(contender in contenders, `${name}: ${contender}`);
  }
});

test('the time left follows from finished steps of the same name, or else from all', () => {
  const finished = [
    { name: 'fast', ms: 1000 },
    { name: 'slow', ms: 5000 },
  ];
  assert.equal(remainingMs(['fast', 'slow', 'new'], finished, 400), 600 + 5000 + 3000);
  assert.equal(remainingMs(['fast', 'slow'], finished, 9000), 5000);
  assert.ok(Number.isNaN(remainingMs(['fast'], [], 400)));
});
