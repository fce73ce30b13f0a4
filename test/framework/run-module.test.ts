/** runJob end to end over real connections and HTTP, against a cluster in this process. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { FinishedModule, ModuleOutcome } from '../../src/framework/modules/shell/module-outcome.js';
import { runModule, type RunModuleOptions } from '../../src/framework/modules/shell/run-module.js';
import type { PiResult } from '../../src/modules/pi.js';
import { programArguments } from '../base/child-program.js';
import { whyNoUws } from '../platform/transport/uws-here.js';
import { until } from '../wait.js';
import { type ClusterOptions, startInProcessCluster } from './in-process-cluster.js';

const NOVEL = fileURLToPath(new URL('../../data/anna-karenina.txt', import.meta.url));
const directory = mkdtempSync(join(tmpdir(), 'mete-test-'));
after(() => rmSync(directory, { recursive: true, force: true }));

async function onCluster(
  options: Omit<RunModuleOptions, 'masters'>,
  cluster: ClusterOptions = {},
): Promise<{ outcome: ModuleOutcome; calls: string[]; tasks: number; agents: number }> {
  const pocket = await startInProcessCluster(cluster);
  try {
    const outcome = await runModule({ masters: [pocket.address], ...options });
    await until(() => pocket.calls.includes('TEARDOWN'));
    return { outcome, calls: pocket.calls, tasks: pocket.tasks.length, agents: pocket.agents.size };
  } finally {
    await pocket.close();
  }
}

function finished(outcome: ModuleOutcome): FinishedModule {
  assert.equal(outcome.status, 'finished', JSON.stringify(outcome));
  return outcome;
}

function printed(outcome: ModuleOutcome): string {
  return [...finished(outcome).print()].map((part) => Buffer.from(part as Uint8Array).toString('latin1')).join('');
}

/** `word<TAB>count`, computed by a naive program. */
function naive(text: string, copies: number): string {
  const counts = new Map<string, number>();
  for (const word of text.split(/[ \t\n\v\f\r]+/)) {
    if (word !== '') counts.set(word, (counts.get(word) ?? 0) + copies);
  }
  const sorted = [...counts].sort(([a, n], [b, m]) => (n !== m ? m - n : a < b ? -1 : 1));
  return sorted.map(([word, count]) => `${word}\t${count}\n`).join('');
}

test('pi: twenty tasks on two agents, the estimate of its seed, and a teardown', async () => {
  const options = { tasks: '20', points: 10_000, seed: 5 };
  const { outcome, calls, tasks, agents } = await onCluster({ module: 'pi', options });
  const result = finished(outcome).result as PiResult;
  assert.equal(tasks, 20);
  assert.equal(agents, 2);
  assert.equal(result.points, 200_000);
  assert.ok(Math.abs(result.estimate - Math.PI) < 5 * result.standardError);
  const again = finished((await onCluster({ module: 'pi', options }, { agents: 1, cpus: 1 })).outcome)
    .result as PiResult;
  assert.equal(again.inside, result.inside);
  assert.ok(calls.includes('TEARDOWN'));
  assert.ok(calls.includes('SUPPRESS'));
});

for (const [transport, skip] of [
  ['ws', false],
  ['uws', await whyNoUws()],
] as const) {
  test(`word count of the novel in copies, code and text over HTTP (${transport})`, { skip }, async () => {
    const out = join(directory, `${transport}.tsv`);
    const job = { module: 'wordcount', inputs: [NOVEL], copies: 3, out, options: { top: 5 }, transport };
    const { outcome, tasks } = await onCluster(job, { transport });
    finished(outcome);
    const expected = naive(readFileSync(NOVEL, 'latin1'), 3);
    assert.equal(readFileSync(out, 'latin1'), expected);
    assert.equal(printed(outcome), expected.split('\n').slice(0, 5).join('\n') + '\n');
    assert.ok(tasks > 2);
    assert.deepEqual(
      readdirSync(directory).filter((name) => name.endsWith('.partial')),
      [],
    );
  });
}

const hasIPv6 = Object.values(networkInterfaces())
  .flat()
  .some((own) => own?.address === '::1');

test('agents reach the module over IPv6', { skip: !hasIPv6 && 'this machine has no ::1' }, async () => {
  // ::1, written as an address that is not recognized as that of this machine.
  const advertisedHost = '0:0:0:0:0:0:0:1';
  const { outcome } = await onCluster({ module: 'pi', options: { tasks: 2, points: 10 }, advertisedHost });
  assert.equal((finished(outcome).result as PiResult).points, 20);
});

test('failed tasks and corrupted results are retried; the counts are correct', async () => {
  const cluster = { fails: (n: number) => n === 2, corrupts: (n: number) => n === 3 };
  const out = join(directory, 'troubled.tsv');
  const { outcome } = await onCluster({ module: 'wordcount', inputs: [NOVEL], copies: 2, out }, cluster);
  assert.equal(readFileSync(out, 'latin1'), naive(readFileSync(NOVEL, 'latin1'), 2));
  assert.ok(finished(outcome).stats.failed >= 1);
});

test('a module survives a disconnect', async () => {
  const pocket = await startInProcessCluster({ cpus: 1 });
  try {
    const timer = setInterval(() => {
      if (pocket.tasks.length > 2) {
        clearInterval(timer);
        pocket.breakLink();
      }
    }, 1);
    const out = join(directory, 'link.tsv');
    const masters = [pocket.address];
    const outcome = await runModule({ module: 'wordcount', inputs: [NOVEL], copies: 30, out, masters });
    finished(outcome);
    assert.equal(readFileSync(out, 'latin1'), naive(readFileSync(NOVEL, 'latin1'), 30));
    assert.ok(pocket.calls.filter((call) => call === 'SUBSCRIBE').length >= 2);
  } finally {
    await pocket.close();
  }
});

test('a failed module has reasons; an aborted one is cancelled and torn down', async () => {
  const failed = await onCluster({ module: 'pi', options: { tasks: 1, points: 10 } }, { fails: () => true });
  assert.equal(failed.outcome.status, 'failed');
  assert.match(failed.outcome.status === 'failed' ? failed.outcome.reasons[0]! : '', /TASK_FAILED, bad luck/);
  const abort = new AbortController();
  const cancelled = await onCluster({ module: 'pi', signal: abort.signal }, { hangs: () => abort.abort() });
  assert.equal(cancelled.outcome.status, 'cancelled');
  assert.ok(cancelled.calls.includes('TEARDOWN'));
});

test('without a master the module fails as unavailable', async () => {
  const outcome = await runModule({ module: 'pi', masters: ['127.0.0.1:9'], masterTimeoutMs: 300 });
  assert.ok(outcome.status === 'failed' && outcome.unavailable);
  assert.match(outcome.status === 'failed' ? outcome.reasons[0]! : '', /no master at 127\.0\.0\.1:9/);
});

test('a module that ends before the election servers respond leaves no connection', async () => {
  const program = programArguments(new URL('./idle-module.ts', import.meta.url));
  // An open connection would keep the process alive.
  const { stdout } = await promisify(execFile)(process.execPath, program, { timeout: 60_000 });
  assert.equal(stdout, 'finished\n');
});

test('errors before the first launch name the invalid field', async () => {
  const masters = ['127.0.0.1:9'];
  const wrong: [Omit<RunModuleOptions, 'masters'>, RegExp][] = [
    [{ module: 'no-such-job' }, /module "no-such-job": no such module or file.*pi, wordcount/],
    [{ module: 'wordcount' }, /input undefined: it is missing/],
    [{ module: 'wordcount', inputs: [join(directory, 'nothing')] }, /no such file or directory/],
    [{ module: 'wordcount', inputs: [join(directory, '*.nothing')] }, /no file matches/],
    [{ module: 'pi', options: { tasks: 'many' } }, /--tasks "many"/],
    [{ module: 'pi', options: { taskz: 1 } }, /--taskz 1: unknown option of this module/],
  ];
  for (const [options, message] of wrong) {
    await assert.rejects(runModule({ ...options, masters }), { name: 'MeteError', message });
  }
  await assert.rejects(runModule({ module: 'pi', masters: ['nowhere:x'] }), /master "nowhere:x": it is not an address/);
  writeFileSync(join(directory, 'broken.mjs'), 'export const name = ;');
  const broken = { module: join(directory, 'broken.mjs'), masters };
  await assert.rejects(runModule(broken), /cannot be bundled: .*broken\.mjs:1: Unexpected ";"/);
  writeFileSync(join(directory, 'poor.mjs'), "export const name = 'poor'; export const needs = { cpus: 1, memMb: 1 };");
  await assert.rejects(runModule({ module: join(directory, 'poor.mjs'), masters }), /module export split undefined/);
  writeFileSync(join(directory, 'throws.mjs'), "throw new Error('at once');");
  const throwing = runModule({ module: join(directory, 'throws.mjs'), masters });
  await assert.rejects(throwing, /import failed: Error: at once\n {4}at .*throws\.mjs:1/);
});

test('the name of the framework and the attempts of a piece are options', async () => {
  const pocket = await startInProcessCluster({ fails: () => true });
  try {
    const options = { tasks: 1, points: 10 };
    const outcome = await runModule({
      module: 'pi',
      masters: [pocket.address],
      options,
      name: 'my pi',
      maxAttempts: 5,
    });
    assert.match(outcome.status === 'failed' ? outcome.reasons.join('\n') : '', /^5 times, last task 1\.5 on /);
    assert.equal(pocket.frameworkName, 'my pi');
  } finally {
    await pocket.close();
  }
});

test('a module does not run if its result would overwrite its input or its code', async () => {
  const job = join(directory, 'own.mjs');
  const input = join(directory, 'own.txt');
  writeFileSync(
    job,
    `export const name = 'own', needs = { cpus: 1, memMb: 1 }, run = () => 1, merge = () => 1;
    export const split = () => ({ units: 1, unit: 'pieces', piece: () => 0 });`,
  );
  writeFileSync(input, 'text');
  for (const out of [job, input]) {
    const running = runModule({ module: job, inputs: [input], out, masters: ['127.0.0.1:9'] });
    await assert.rejects(running, { code: 'INVALID_ARGUMENT', field: 'out', message: /would overwrite an input file/ });
  }
  assert.equal(readFileSync(input, 'utf8'), 'text');
});
