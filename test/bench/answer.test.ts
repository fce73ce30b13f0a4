/** The sentences with which benchmarks begin, and their line of progress. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { caseAnswer, overallAnswer } from '../../bench/harness/answer.js';
import { remainingMs } from '../../bench/harness/progress.js';
import { reportHtml } from '../../bench/harness/report-html.js';
import { casesIn, figuresOf } from '../../bench/harness/rows.js';
import { estimate, gainOf, gainText } from '../../bench/harness/spread.js';
import { BUSY_WARNING } from '../../bench/harness/watched-runner.js';
import { PROBLEMS } from '../../bench/problems.js';
import { recordOf, runOf, textOf, toy } from './fixtures.js';

const both = (name: string, native: number[], typescript: number[]) => [
  runOf('native', name, native),
  runOf('typescript', name, typescript),
];
const answerOf = (native: number[], typescript: number[]) =>
  caseAnswer(figuresOf(toy, both('small', native, typescript)));

test('equal contenders are said to be so only apart from processes that are far slower', () => {
  const processes = (...times: number[]) => estimate(times.map((ms) => [ms, ms, ms]));
  const gain = gainOf(processes(10, 10, 10, 10, 500), processes(10, 10, 10, 10, 10));
  assert.equal(gainText(gain), 'equal within 10%, except 1 run');
});

test('an answer names the faster contender, but only beyond the noise', () => {
  assert.equal(
    answerOf([9, 10, 11], [30, 31, 32]),
    'C++ is 3.1 times as fast as TypeScript at 2 things: counting takes 10 ms instead of 31 ms. Both made the same offers.',
  );
  assert.match(
    answerOf([19, 20, 21], [9, 10, 11]),
    /^TypeScript is 2 times as fast as C\+\+ at 2 things: counting takes 10 ms/,
  );
  assert.match(answerOf([9, 10, 11], [40, 90, 200]), /the factor is rough/);
  assert.match(
    answerOf([9, 10, 30], [9, 20, 30]),
    /^At 2 things, counting takes 10 ms with C\+\+ .*\. More runs are needed/,
  );
  assert.match(answerOf([9.9, 10, 10.1], [10, 10.1, 10.2]), /\. That is equal within 10%\./);
  assert.match(
    answerOf([10], [90]),
    /^At 2 things, counting takes 10 ms with C\+\+ and 90 ms with TypeScript\. That may be noise/,
  );
});

test('several cases get one answer, which counts those without a clear difference', () => {
  const runs = [...both('a', [1, 1, 1], [2, 2, 2]), ...both('b', [1, 1, 1], [4, 4, 4]), ...both('c', [1], [9])];
  const record = recordOf(runs);
  assert.equal(
    overallAnswer(casesIn(record, [toy]), record, false),
    'C++ is 2 to 4 times as fast as TypeScript in 2 of 3 compared cases, at 2 things. In 1, the samples are too few to tell.',
  );
});

const flagged = (runs, flags) =>
  runs.map((run) => ({ ...run, measurements: run.measurements.map((one) => ({ ...one, ...flags })) }));
const sized = (runs, size) => runs.map((run) => ({ ...run, size }));
const summaryOf = (runs) => overallAnswer(casesIn(recordOf(runs), [toy]), recordOf(runs), false);

test('cold times give no factor in an answer, and tables say that theirs is cold', () => {
  const cold = flagged(both('small', [1, 1, 1], [25, 25, 25]), { isCold: true });
  assert.match(summaryOf(cold), /1 ms with C\+\+ and 25 ms with TypeScript\. The times are cold.* --warm-ups 6/);
  assert.match(
    summaryOf([...cold, ...both('large', [1, 1, 1], [3, 3, 3])]),
    /^C\+\+ is 3 times as fast as TypeScript in the 1 warm case, at 2 things\. The times are cold.* in 1 more/,
  );
  for (const text of [textOf(toy, recordOf(cold), false), reportHtml(recordOf(cold), [toy])]) {
    assert.match(text, /25× as fast, cold/);
    assert.doesNotMatch(text, /times as fast/);
  }
});

test('an answer says if the load of the machine causes its doubt, or if a time is a lower bound', () => {
  const busy = both('small', [9, 10, 30], [9, 20, 30]).map((run) => ({ ...run, warnings: [BUSY_WARNING] }));
  assert.match(summaryOf(busy), /Other programs loaded the machine/);

  const [native, typescript] = both('small', [1, 1, 1], [2, 2, 2]);
  assert.match(
    summaryOf([native, ...flagged([typescript], { isLowerBound: true })]),
    /with TypeScript are lower bounds/,
  );
});

test('a sweep is answered with what it varies, and sorters are compared with the same engine', () => {
  const small = sized(both('custom-1', [1, 1, 1], [2, 2, 2]), { things: 10, sorter: 'drf' });
  const large = sized(both('custom-2', [9, 9, 9], [18, 18, 18]), { things: 100, sorter: 'drf' });
  const mine = sized([runOf('typescript', 'custom-3', [90, 90, 90])], { things: 100, sorter: 'mine.mjs' });

  assert.equal(
    summaryOf([...small, ...large]),
    'With C++ at sorter drf, counting takes 1 ms with 10 things, and 9 ms with 100 things (9× as slow). ' +
      'C++ is 2 times as fast as TypeScript in all 2 compared cases, at 10 to 100 things.',
  );
  assert.match(
    summaryOf([...small, ...large, ...mine]),
    /^With TypeScript at 100 things, counting takes 18 ms with sorter drf, and 90 ms with sorter mine.mjs \(5× as slow\)/,
  );
  assert.match(reportHtml(recordOf([...large, ...mine]), [toy]).split('</header>')[0], /<svg[^]*>sorter mine.mjs</);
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
