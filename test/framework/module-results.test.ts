/** Return values of merge, finish and format: the correct result, or a failed job that names the location. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import type { ModuleOutcome } from '../../src/framework/modules/shell/module-outcome.js';
import { runModule } from '../../src/framework/modules/shell/run-module.js';
import { until } from '../wait.js';
import { type InProcessCluster, startInProcessCluster } from './in-process-cluster.js';

const directory = mkdtempSync(join(tmpdir(), 'mete-results-'));
after(() => rmSync(directory, { recursive: true, force: true }));

let jobs = 0;

/** Runs a job of six pieces, each with the part `{ count: 1 }` unless `parts` overrides it. */
async function outcomeOf(parts: string, out?: string): Promise<ModuleOutcome> {
  const job = join(directory, `job-${jobs++}.mjs`);
  const rest = `export const name = 'count', needs = { cpus: 0.5, memMb: 64 };
    export const split = () => ({ units: 6, unit: 'pieces', exact: true, stepUnits: 1, piece: (from) => from });`;
  writeFileSync(job, `${rest}\n${parts}`);
  const cluster: InProcessCluster = await startInProcessCluster();
  try {
    return await runModule({ module: job, masters: [cluster.address], ...(out === undefined ? {} : { out }) });
  } finally {
    await cluster.close();
  }
}

function textOf(outcome: ModuleOutcome): string {
  assert.equal(outcome.status, 'finished', JSON.stringify(outcome));
  return outcome.status === 'finished' ? [...outcome.print()].join('') : '';
}

function reasonsOf(outcome: ModuleOutcome): string {
  assert.equal(outcome.status, 'failed', JSON.stringify(outcome));
  return outcome.status === 'failed' ? outcome.reasons.join('\n') : '';
}

test('an error in the piece of a module fails it, and names the source file and line', async () => {
  const split = `export const name = 'count', needs = { cpus: 0.5, memMb: 64 }, run = () => 1, merge = () => 1;
    export const split = () => ({ units: 6, unit: 'pieces', piece: (from) => from.nothing.more });`;
  const job = join(directory, 'piece.mjs');
  writeFileSync(job, split);
  const cluster = await startInProcessCluster();
  try {
    const reasons = reasonsOf(await runModule({ module: job, masters: [cluster.address] }));
    assert.match(reasons, /^TypeError: Cannot read properties of undefined[^]*\n {4}at \S*piece \(.*piece\.mjs:2\)$/);
    await until(() => cluster.calls.includes('TEARDOWN'));
  } finally {
    await cluster.close();
  }
});

const RUN = 'export const run = () => ({ count: 1 });';
const ADD = 'sum.count += part.count;';

test('a merge that returns undefined fails the module with a hint', async () => {
  const forgetful = `${RUN} export const merge = (sum, part) => { ${ADD} };`;
  for (const start of ['', 'export const start = () => ({ count: 0 });']) {
    const expected = /merge of the module .*returned undefined.*`return sum;`/;
    assert.match(reasonsOf(await outcomeOf(forgetful + start)), expected);
  }
});

test('start, merge and finish that are async are awaited', async () => {
  const asynchronous = `${RUN} export const start = async () => ({ count: 0 });
    export const merge = async (sum, part) => { await null; ${ADD} return sum; };
    export const finish = async (sum) => sum.count;`;
  assert.equal(textOf(await outcomeOf(asynchronous)), '6\n');
});

test('a result that JSON cannot represent fails the module with its path', async () => {
  const merge = `${RUN} export const merge = (sum, part) => { ${ADD} return sum; };`;
  const lazy = `${merge} export const finish = (sum) => ({ counts: [() => sum.count] });`;
  assert.match(reasonsOf(await outcomeOf(lazy)), /result\.counts\[0\] .*it cannot be printed/);
});

test('keys such as __proto__ are counted, printed and written like any other', async () => {
  const out = join(directory, 'keys.json');
  const words = `export const run = () => JSON.parse('{"__proto__": 1, "toJSON": 1, "constructor": 1}');
    export const start = () => new Map();
    export const merge = (sum, part) => {
      for (const [word, n] of Object.entries(part)) sum.set(word, (sum.get(word) ?? 0) + n);
      return sum;
    };`;
  const outcome = await outcomeOf(words, out);
  const expected = '{"__proto__":6,"toJSON":6,"constructor":6}';
  assert.equal(textOf(outcome).replace(/\s/g, ''), expected);
  assert.equal(readFileSync(out, 'utf8').replace(/\s/g, ''), expected);
});

test('a Map is printed as pairs if its keys collide as strings', async () => {
  const merge = 'export const merge = (sum) => sum;';
  const printed = async (run: string): Promise<unknown> => JSON.parse(textOf(await outcomeOf(`${run} ${merge}`)));
  assert.deepEqual(await printed('export const run = () => new Map([[1, 2]]);'), { 1: 2 });
  assert.deepEqual(await printed("export const run = () => new Map([[1, 'a'], ['1', 'b']]);"), [
    [1, 'a'],
    ['1', 'b'],
  ]);
});

test('errors name the source file and line, not those of the bundle, once with a count', async () => {
  const throwing = `${RUN.replace('({ count: 1 })', '{\n  return null.count;\n}')}
    export const merge = (sum) => sum;`;
  const reasons = reasonsOf(await outcomeOf(throwing));
  assert.match(reasons, /^3 times, last task \S+ on \S+: TASK_FAILED, TypeError: Cannot read properties of null/);
  assert.match(reasons, /\n {4}at \S*run \(.*job-\d+\.mjs:4\)$/);
  const merging = `${RUN}\nexport const merge = (sum, part) => sum.nothing.count;`;
  const expected = /merge of the module threw: TypeError: .*\n {4}at .*job-\d+\.mjs:4/;
  assert.match(reasonsOf(await outcomeOf(merging)), expected);
});

test('an error in start fails the module before it launches tasks', async () => {
  const merge = `${RUN} export const merge = (sum) => sum;`;
  for (const start of ['() =>', 'async () =>']) {
    const outcome = await outcomeOf(`${merge}\nexport const start = ${start} null.count;`);
    const expected = /^start of the module threw: TypeError: [^]*\n {4}at \S*start \(.*job-\d+\.mjs:4\)$/;
    assert.match(reasonsOf(outcome), expected);
    assert.equal(outcome.stats.launched, 0);
  }
});

test('errors in split and format name the source file and line, too', async () => {
  const merge = `${RUN} export const merge = (sum) => sum;`;
  const job = join(directory, 'split.mjs');
  const message = 'a long message '.repeat(10);
  writeFileSync(
    job,
    `export const name = 'count', needs = { cpus: 0.5, memMb: 64 };
    ${merge}
    export const split = () => { throw new Error('${message}'); };`,
  );
  const place = (file: string): RegExp => new RegExp(`it threw \\w*Error: [^]*\\n {4}at .*${file}.*; fix the module$`);
  const running = runModule({ module: job, masters: ['127.0.0.1:9'] });
  await assert.rejects(running, { name: 'MeteError', message: place('split.mjs:3') });
  for (const format of ['() =>', 'function* () { yield "begin";']) {
    const end = format.endsWith('=>') ? '' : '}';
    const outcome = await outcomeOf(`${merge}\nexport const format = ${format} null.count;${end}`);
    assert.throws(() => textOf(outcome), { name: 'MeteError', message: place('job-\\d+.mjs:4') });
  }
});
