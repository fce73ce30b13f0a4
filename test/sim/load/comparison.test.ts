/** Reports of a growing rate, and comparison of load tests. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { comparisonText, resultText } from '../../../src/clients/cli/load/output.js';
import { reportGate } from '../../../src/clients/cli/regression-gate.js';
import { loadAnswer } from '../../../src/sim/load/answer.js';
import { comparisonAnswer, gateReservations } from '../../../src/sim/load/comparison-answer.js';
import { comparisonReport } from '../../../src/sim/load/comparison-report.js';
import { loadReport } from '../../../src/sim/load/load-report.js';
import { reportPage } from '../../../src/sim/report/page.js';
import type { Row } from '../../../src/sim/load/figures.js';
import { noCounts } from '../../../src/sim/load/measures.js';
import { PROFILES } from '../../../src/sim/load/profiles.js';
import { compareWithFirst } from '../../../src/sim/load/regressions.js';
import { type LoadResult, resultOf, type Step } from '../../../src/sim/load/result.js';
import { findScenario } from '../../../src/sim/load/scenarios.js';
import type { Outcome, Verdict } from '../../../src/sim/load/verdict.js';
import { sideOf } from '../report/sides.js';

const sidesOf = (...sides) => sides.map((results, at) => sideOf('abc'[at], results));

const CALM: Row = { masterCpus: 0.4, generatorCpus: 0.2, clusterUse: 0.3, machineUse: 0.5, 'offerLatencyMs.p99': 5 };

function step(rate: number, figures: Row): Step {
  return { rate, figures: { submittedPerSecond: rate, launchesPerSecond: rate, ...CALM, ...figures } };
}

function result(more: Partial<LoadResult> = {}): LoadResult {
  return {
    ...resultOf(
      {
        rows: [],
        steady: { endsPerSecond: 10 },
        latencies: {},
        marks: [],
        counts: noCounts(),
        memory: { bytesPerAgent: 15_000, bytesPerTask: null },
        isCut: false,
        problems: [],
      },
      {
        program: '0.1.0',
        startedAt: '2026',
        api: 'native',
        processes: 1,
        machine: { cpus: 2, model: 'C', node: 'v20', load: 0 },
        master: { address: 'm:1', isOwn: true, engine: 'native' },
        setup: { scenario: 'steady', parameters: findScenario('steady').parameters, seed: 1 },
      },
    ),
    ...more,
  };
}

function ramp(isReached: boolean, ...steps: Step[]): LoadResult {
  return result({ objective: { text: 'offerLatencyMs.p99 > 100', isReached, steps } });
}

test('a growing rate reports the sustained rate, the rate that reached the objective, and the bottleneck', () => {
  const resultWith = (last: Row): string => resultText(ramp(true, step(1000, {}), step(2000, last)));
  const text = resultWith({ masterCpus: 0.97, 'offerLatencyMs.p99': 250 });
  assert.match(text, /^sustained rate +1,000 tasks\/s$/m);
  assert.match(text, /^objective +offerLatencyMs\.p99 > 100: reached at 2,000 tasks\/s$/m);
  assert.match(text, /^first failure +2,000 tasks\/s: .*; master CPU 97 %, generator CPU 20 %, cluster 30 %/m);
  assert.match(text, /^ +2,000 .* 250 ms /m, 'each step has a line');
  const { masterCpus: _, ...silent } = CALM;
  const last = { rate: 2000, figures: silent };
  assert.match(resultText(ramp(true, step(1000, {}), last)), /^first failure .*master CPU unknown/m);
});

const verdictOf = (outcome: Outcome): Verdict => ({ outcome, backlog: { first: 10, last: 900 } });

test('only a step that was held is a sustained rate', () => {
  const judged = (rate: number, outcome: Outcome): Step => ({ ...step(rate, {}), verdict: verdictOf(outcome) });
  const text = resultText(ramp(true, judged(100, 'held'), judged(150, 'inconclusive'), judged(225, 'cluster')));
  assert.match(text, /^sustained rate +100 tasks\/s$/m);
  assert.match(text, /^objective .*: not reached up to 225 tasks\/s$/m);
  assert.match(text, /^first failure +225 tasks\/s: limited by the cluster's size/m);
});

test('the summary and the comparison name the verdict, and mark lower bounds', () => {
  const steady = { 'taskLatencyMs.p50': 2000, 'taskLatencyMs.p99': 5000 };
  const overloaded = result({ steady, verdict: verdictOf('generator'), unfinishedTasks: 7 });
  const text = resultText(overloaded);
  assert.match(text, /^verdict +limited by the load generator\nbacklog +from 10 to 900 tasks$/m);
  assert.match(text, /^task latency p50, p99 +at least 2 s, 5 s$/m);
  assert.match(resultText(result({ steady })), /^task latency p50, p99 +2 s, 5 s$/m);
  assert.match(comparisonText(sidesOf(result(), overloaded)), /^b: The test was limited by.*\nb: 7 tasks did not end/);
});

test('an objective that is never reached, or at once, has no sustained rate before it', () => {
  const unreached = resultText(ramp(false, step(1000, {})));
  assert.match(unreached, /^sustained rate +1,000 [^]*: not reached up to 1,000 tasks\/s$/m);
  assert.match(resultText(ramp(true, step(1000, {}))), /^sustained rate +none$/m);
  assert.match(resultText(ramp(false)), /the test ended during the first step/);
});

test('failures and different settings are reported before the figures of load tests', () => {
  const { setup } = result();
  const other = result({
    api: 'json',
    problems: ['5 tasks are still waiting for an offer'],
    setup: { ...setup, parameters: { ...setup.parameters, agents: 7 } },
  });
  const lines = comparisonText(sidesOf(result(), other, result({ isCut: true }))).split('\n');
  assert.deepEqual(lines.slice(0, 3), [
    'b: The check at the end failed: 5 tasks are still waiting for an offer.',
    'c: The test was interrupted.',
    '',
  ]);
  const rows = lines.map((line) => line.trim().split(/ {2,}/));
  assert.deepEqual(rows.slice(5, 7), [
    ['agents', '100', '7', '100'],
    ['api', 'native', 'json', 'native'],
  ]);
  assert.deepEqual(rows.at(-1), ['bytesPerAgent', '15 kB', '15 kB (1.00×)', '15 kB (1.00×)']);
});

test('sustained rates are compared', () => {
  const text = comparisonText(sidesOf(ramp(true, step(1000, {}), step(2000, {})), ramp(false, step(1500, {}))));
  assert.match(text, /^heldRate +1,000 tasks\/s +1,500 tasks\/s \(1\.50×\)$/m);
  assert.doesNotMatch(text, /^setting /m);
});

test('the summary says what ran, and claims nothing that was not observed', () => {
  assert.match(resultText(result()), /^scenario +steady, 100 agents\nrequested rate +1,000 tasks\/s\nduration /m);
  assert.match(resultText(ramp(false, { rate: 1000, figures: {} })), /^objective .*: no samples$/m);

  const steps = [
    { ...step(100, {}), verdict: { ...verdictOf('held'), rate: 80 } },
    { ...step(1024, {}), verdict: verdictOf('inconclusive') },
  ];
  assert.match(resultText(ramp(false, ...steps)), /^sustained rate +80 .*\n.*not reached up to 80 tasks/m);
  assert.doesNotMatch(resultText(result({ unfinishedTasks: 7 })), /unfinished/);
});

const withP99 = (ms: number, more = {}) =>
  result({ steady: { 'taskLatencyMs.p99': ms, ...more }, verdict: verdictOf('held') });
const usual = withP99(10);
const withSetup = (more) => ({ ...usual, setup: { ...usual.setup, ...more } });
const withParameters = (more) => withSetup({ parameters: { ...usual.setup.parameters, ...more } });

/** The exit code and the last line. */
function gate(later, baseline = usual): string {
  const lines: string[] = [];
  const code = reportGate(compareWithFirst(sidesOf(baseline, later)), 0.2, (line) => lines.push(line));
  return `${code} ${lines.at(-1)}`;
}

test('a threshold judges the figures of whole runs, so calm seconds do not excuse pauses', () => {
  const rows = [9, 2000, 8, 9, 10].map((ms) => ({ phase: 'steady', figures: { 'taskLatencyMs.p99': ms } }));
  assert.match(gate({ ...withP99(200), rows }), /^1 FAILED: b: taskLatencyMs.p99/);
  assert.match(gate(withP99(15)), /^75 inconclusive/);
  assert.match(gate(withP99(40, { machineUse: 1 })), /^75/);
  assert.match(gate(withP99(40, { machineUse: 0.5, masterCpus: 1 })), /^1/);
  assert.match(gate({ ...usual, isCut: true }), /^1 .*interrupted/);

  const runs = (factor: number) => [9.5, 10, 10.5].map((ms) => withP99(factor * ms));
  assert.equal(gate(runs(1.5), runs(1)), '1 FAILED: b: taskLatencyMs.p99 is 50% worse on average');
  assert.match(comparisonText(sidesOf(runs(1), runs(1.5))), /b \(median of 3\)\n[^]*p99 +10 ms +15 ms/);

  const held = (rate: number) => [0.99, 1, 1.01].map((noise) => ramp(false, step(noise * rate, {})));
  assert.equal(gate(held(700), held(1000)), '1 FAILED: b: heldRate is 30% worse on average');
  assert.match(gate(held(2000), held(1000)), /^0 passed/);
});

test('a flag with its default value does not change the workload', () => {
  const { jobTasks, lengthMs, need } = PROFILES['batch'];
  const ofProfile = { jobTasks, taskLengthMs: lengthMs, taskCpus: need.cpus, taskMem: need.mem };
  const others = { racks: 10, demand: false, acknowledgeStarts: true, gangs: 0, priorities: 1, taskLabels: 0 };
  assert.match(gate(withParameters({ ...ofProfile, ...others })), /^0 passed/);

  const mix = 'batch:1,service:1';
  assert.match(gate(withParameters({ mix, taskLengthMs: lengthMs }), withParameters({ mix })), /^1 .*in taskLengthMs/);
});

test('tests of different workloads do not pass, but the master may differ', () => {
  for (const name of [...Object.keys(usual.setup.parameters), 'taskLengthMs']) {
    assert.equal(gate(withParameters({ [name]: 7 })), `1 FAILED: b differs from a in ${name}`);
  }
  assert.match(gate(withSetup({ scenario: 'churn' })), /^1 .*in scenario/);
  assert.match(gate(withSetup({ seed: 2 })), /^1 .*in seed/);
  assert.match(gate(usual, [usual, { ...usual, api: 'json' }]), /^1 .*in api/);

  const traced = (file: string) => withSetup({ trace: { files: [file], frameworks: 1, speedUp: 1 } });
  assert.match(gate(traced('june.csv'), traced('may.csv')), /^1 .*in files/);
  assert.match(gate(traced('new/may.csv'), traced('old/may.csv')), /^0/);

  const detected = { ...traced('may.csv'), traceDigest: 'a' };
  const explicit = withSetup({ trace: { ...detected.setup.trace, dates: 'dmy' } });
  assert.match(gate({ ...explicit, traceDigest: 'a' }, detected), /^0/);
  assert.match(gate({ ...explicit, traceDigest: 'b' }, detected), /^1 .*in dates/);
  assert.match(gate({ ...detected, traceDigest: 'b' }, detected), /^1 .*in the tasks of the trace/);
  assert.match(gate(traced('may.csv'), detected), /^0/);

  const groups = () => withParameters({ agents: ['2*cpus:1'] });
  assert.match(gate(groups(), groups()), /^0/);
  assert.match(gate([usual, withSetup({ seed: 2 })], [withSetup({ seed: 2 }), usual]), /^0/);
  assert.match(gate(withParameters({ masterFlag: ['role-sorter=hdrf'] })), /^0/);
});

test('a missed rate does not pass, even if the baseline has missed it, too', () => {
  const missed = { ...usual, verdict: verdictOf('master') };
  assert.match(gate(missed), /^1 .*limited by the master/);
  assert.match(gate(missed, missed), /^1 .*limited by the master/);
  assert.match(gate(ramp(true, step(10, {})), ramp(true, step(10, {}))), /^1 .*held no rate/);
  assert.match(gate({ ...usual, verdict: verdictOf('machine') }), /^75/);
  assert.match(gate([missed, usual, usual]), /^75/);
  assert.match(gate([missed, usual, usual, usual, usual]), /^0/);

  const queued = { ...withParameters({ rate: 0, fill: 2 }), verdict: verdictOf('cluster') };
  assert.match(gate(queued, queued), /^0/);
});

test('a backlog during an outage is not presented as the limit of the master', () => {
  const verdict: Verdict = { outcome: 'master', backlog: { first: 0, last: 200 } };
  const events = [{ atMs: 15_000, text: 'connections to the master lost' }];
  assert.match(resultText(result({ verdict, events })), /^verdict +limited by the master, which was away;/m);
  assert.match(resultText(result({ verdict })), /^verdict +limited by the master$/m);
});

const TERMINAL = { isTerminal: true, columns: 80 };

test('the answer of a test names its rate and its latency, and says so if only the rate is good', () => {
  const timed = (p99: number, outcome: Outcome = 'held', more = {}) => {
    const steady = { launchesPerSecond: 200, 'taskLatencyMs.p50': 4, 'taskLatencyMs.p99': p99 };
    return loadAnswer(result({ steady, verdict: verdictOf(outcome), ...more }));
  };

  assert.equal(
    timed(9),
    'The master held 1,000 tasks a second on 100 agents. A task was delayed by 4 ms in the median, and by 9 ms at p99.',
  );
  assert.match(timed(2500), /^The master held 1,000 .*, but some tasks waited long\. .* 2\.5 s at p99\.$/);
  assert.match(timed(2500, 'cluster'), /^The test fell behind its rate of 1,000 .*cluster's size: 200 tasks a second/);
  assert.match(timed(9, 'held', { isCut: true }), /^The test was interrupted\. The master held/);
  assert.match(
    timed(9, 'held', { problems: ['5 tasks are left'] }),
    /^The check at the end failed: 5 tasks are left\./,
  );
  assert.match(
    timed(9, 'held', { verdict: { ...verdictOf('inconclusive'), lacks: 'tasks' } }),
    /^No verdict: fewer than/,
  );

  const marks = [
    { atMs: 1000, text: 'master killed' },
    { atMs: 3500, text: 'all agents have reconnected' },
  ];
  assert.match(timed(9, 'held', { marks }), /was killed: all agents have reconnected after 2\.5 s\.$/);
});

test('a test without a verdict advises only flags that would change it', () => {
  const advice = (lacks, parameters, submitted = 2000) => {
    const verdict = { ...verdictOf('inconclusive'), lacks };
    const counts = { ...noCounts(), submitted };
    return loadAnswer({ ...withParameters(parameters), counts, verdict }).split('; ')[1];
  };
  assert.equal(advice('batches', { tasks: 2000, jobTasks: 1 }), 'raise --tasks, or lower --warm-up.');
  assert.equal(advice('batches', { tasks: 2000, rate: 1000, warmUpMs: 3000 }), 'raise --tasks, or lower --warm-up.');
  assert.equal(advice('tasks', { tasks: 2000, warmUpMs: 0 }), 'raise --tasks.');
  assert.equal(advice('batches', { tasks: 9000, warmUpMs: 0 }), 'raise --duration, or lower --job-tasks.');
});

test('a rate that the generator has limited, and latencies without the unfinished tasks, are lower bounds', () => {
  const limited = { ...step(2000, {}), verdict: verdictOf('generator') };
  assert.match(loadAnswer(ramp(true, step(1000, {}), limited)), /^The master held at least 1,000 tasks a second/);
  assert.match(comparisonAnswer(sidesOf(usual, { ...usual, unfinishedTasks: 5 })), /of b did not end, .* lower bounds/);
});

test('a growing rate answers with the highest rate and what ended it, and fits a terminal', () => {
  const grown = ramp(true, step(1000, {}), step(2000, { 'offerLatencyMs.p99': 250 }));
  const answer =
    'The master held up to 1,000 tasks a second on 100 agents. At 2,000 tasks a second, offer latency p99 was 250 ms, and its limit is 100 ms.';
  assert.equal(loadAnswer(grown), answer);
  assert.equal(loadReport(grown).chart.title, 'Offer latency by rate');
  for (const line of resultText(grown, TERMINAL).split('\n')) assert.ok(line.length <= 80, line);
});

test('a comparison shows people names, what only one side has, and no color for single runs', () => {
  const single = sidesOf(withP99(10, { masterTaskMs: 1 }), withP99(20, { masterTaskMs: 1, jobsPerSecond: 5 }));
  assert.match(
    comparisonAnswer(single),
    /^One run cannot tell b from a\. .*task latency p99 \(2\.00×: 20 ms instead of 10 ms\)/,
  );
  assert.match(comparisonText(single, TERMINAL), /^master CPU time per task +1 ms[^]*^Only b has: jobs accepted\.$/m);
  assert.doesNotMatch(reportPage(comparisonReport(single, '')), /masterTaskMs|<td class="(good|bad)"/);

  const runs = (factor: number) => [9.5, 10, 10.5].map((ms) => withP99(factor * ms));
  const several = sidesOf(runs(1), runs(2));
  assert.equal(
    comparisonAnswer(several),
    'b is worse than a in task latency p99 (2.00×: 20 ms instead of 10 ms). The tests had 100 agents.',
  );
  assert.match(reportPage(comparisonReport(several, '')), /<td class="bad">2\.00×, worse/);
});

const thrice = (one: LoadResult) => [one, one, one];
const answerOf = (before: LoadResult, after: LoadResult) => comparisonAnswer(sidesOf(thrice(before), thrice(after)));

test('a lower bound neither wins nor gets a factor', () => {
  const cut = (ms: number) => ({ ...withP99(ms), unfinishedTasks: 5 });
  assert.match(answerOf(usual, cut(4)), /^b cannot be compared with a, where b has only lower bounds\./);
  assert.match(answerOf(usual, cut(40)), /^b is worse than a in task latency p99 \(at least 40 ms instead of 10 ms\)/);
  assert.match(answerOf(usual, { ...cut(4), problems: ['5 tasks are left'] }), /^A test of b has failed.*lower bounds/);

  const limited = ramp(true, step(2000, {}), step(4000, { 'offerLatencyMs.p99': 250 }));
  assert.match(answerOf(limited, ramp(false, step(1000, {}))), /^b cannot be compared with a/);
});

test('a slower recovery is in the answer, and the gate says that it does not judge it', () => {
  const marksOf = (ms: number) => [
    { atMs: 1000, text: 'master killed' },
    { atMs: 1000 + ms, text: 'all agents have reconnected' },
  ];
  const [fast, slow] = [1000, 4000].map((ms) => ({ ...usual, marks: marksOf(ms) }));

  assert.match(answerOf(fast, slow), /^b is worse than a in time to recover \(4\.00×: 4 s instead of 1 s\)/);
  assert.match(gate(thrice(slow), thrice(fast)), /^0 passed/);
  assert.deepEqual(gateReservations(sidesOf(fast, slow)), ['The gate does not judge the time to recover.']);
});

test('an answer says what is equal, and names a change in memory', () => {
  assert.match(
    answerOf(withP99(10, { masterRssBytes: 1e8 }), withP99(10, { masterRssBytes: 3e8 })),
    /^b is equal to a within 10% in task latency p99\. The master of b took 300 MB of memory instead of 100 MB\./,
  );
});

test('single runs on a loaded machine decide nothing', () => {
  const loaded = sidesOf(withP99(10, { machineUse: 1 }), withP99(60, { machineUse: 1 }));
  assert.match(comparisonAnswer(loaded), /^One run cannot tell b from a\..* loaded the machine on both sides/);
});

test('an answer names what was varied', () => {
  assert.match(answerOf(usual, withParameters({ agents: 7 })), /The workloads differ: agents \(100 in a, 7 in b\)\.$/);
  assert.match(
    answerOf(usual, { ...usual, master: { ...usual.master, address: 'm:2', engine: 'typescript' } }),
    /The tests had 100 agents\. The settings differ: engine \(native in a, typescript in b\)\.$/,
  );
});

test('an answer and a gate name the runs that are far from the others', () => {
  const sides = sidesOf(Array(10).fill(withP99(10)), [...Array(8).fill(withP99(10)), withP99(500), withP99(500)]);
  const named = '2 of 10 runs of b are far from the median of 10 ms in task latency p99: 500 ms in b, 500 ms in b.';
  assert.match(comparisonAnswer(sides), /^Apart from outliers, b is equal to a/);
  assert.ok(comparisonAnswer(sides).includes(named));
  assert.deepEqual(gateReservations(sides), [named]);
});
