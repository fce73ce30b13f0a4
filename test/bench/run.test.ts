/** The benchmarks as a program: child processes, stored record, exit codes. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { type BenchRecord, recordFaults } from '../../bench/harness/record.js';
import { programArguments } from '../base/child-program.js';

const PROGRAM = programArguments(new URL('../../bench/run.ts', import.meta.url));

function bench(...args: string[]): { code: number | null; out: string; err: string } {
  const result = spawnSync(process.execPath, [...PROGRAM, ...args], { encoding: 'utf8' });
  return { code: result.status, out: result.stdout, err: result.stderr };
}

test('one problem runs in child processes, and gives a table, a record and a report', () => {
  const folder = mkdtempSync(join(tmpdir(), 'mete-bench-'));
  try {
    const json = join(folder, 'record.json');
    const html = join(folder, 'report.html');
    const sizes = ['--size', 'agents=8', '--size', 'frameworks=3', '--size', 'rounds=4'];
    const contenders = ['--contender', 'typescript', '--contender', 'objects'];
    const files = ['--json', json, '--html', html];
    const { code, out, err } = bench('decline-offers', '--quick', ...sizes, ...contenders, ...files);
    assert.equal(code, 0, err);
    assert.match(out, /decline-offers custom: 8 agents, 3 frameworks, 4 rounds/);
    const record = JSON.parse(readFileSync(json, 'utf8')) as BenchRecord;
    assert.deepEqual(recordFaults(record), []);
    assert.deepEqual(
      record.runs.map((run) => run.contender),
      ['typescript'],
    );
    assert.equal(record.runs[0]!.measurements.find((one) => one.metric === 'cycle')!.count, 4);
    assert.match(readFileSync(html, 'utf8'), /<section id="decline-offers">/);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test('after Ctrl-C the record has the finished cases, with the memory of the child alone', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'mete-bench-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const json = join(folder, 'record.json');
  const sizes = ['--size', 'agents=4', '--size', 'frameworks=2', '--size', 'rounds=2,1000000000'];
  const args = ['decline-offers', ...sizes, '--repeats', '1', '--contender', 'typescript', '--json', json];
  const ballastMb = 400;
  const ballast = `if (!process.send) globalThis.ballast = Buffer.alloc(${ballastMb} * 2 ** 20, 1)`;
  const child = spawn(process.execPath, ['--import', `data:text/javascript,${ballast}`, ...PROGRAM, ...args]);
  child.stdout.once('data', () => child.kill('SIGINT'));
  // The pipes close only when the measuring process has ended too.
  assert.deepEqual(await once(child, 'close'), [130, null]);
  const record = JSON.parse(readFileSync(json, 'utf8')) as BenchRecord;
  assert.deepEqual(recordFaults(record), []);
  assert.deepEqual(
    record.runs.map((run) => run.case),
    ['custom-1'],
  );
  assert.deepEqual(record.failures, [{ problem: 'decline-offers', case: 'custom-2', reason: 'interrupted by SIGINT' }]);
  assert.ok(record.runs[0]!.peakRssMb < ballastMb);
});

test('an invalid command line exits with 64 and the usage', () => {
  const { code, err } = bench('no-such-problem');
  assert.equal(code, 64);
  assert.match(err, /unknown problem no-such-problem[^]*Usage: mete bench/);
});

test('a result file that cannot be written is reported before anything is measured', () => {
  const { code, out, err } = bench('decline-offers', '--quick', '--json', '/no/such/place');
  assert.equal(code, 64);
  assert.equal(out, '');
  assert.match(err, /--json "\/no\/such\/place": cannot write the file .*; use another file$/m);
});

const TINY = 'decline-offers --size agents=4 --size frameworks=2 --size rounds=1 --repeats 1 --contender typescript';

test('--budgets fails if no budget can be checked', () => {
  const { code, err } = bench(...TINY.split(' '), '--budgets');
  assert.equal(code, 1);
  assert.match(err, /^no budget was checked/m);
});

test('a full disk after the run is a failure, not an invalid command line', { skip: !existsSync('/dev/full') }, () => {
  const { code, err } = bench(...TINY.split(' '), '--json', '/dev/full', '--html', '/dev/full');
  assert.equal(code, 1);
  assert.match(err, /--json "\/dev\/full": cannot write the file[^]*--html "\/dev\/full": cannot write the file/);
});

test('help needs no engine and no child processes', () => {
  const { code, out } = bench('--help');
  assert.equal(code, 0);
  assert.match(out, /--budgets/);
});
