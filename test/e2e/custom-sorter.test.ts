/** A sorter in a module, with the commands of docs/tools/sorters.md. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from '../../scripts/lib/process.mjs';
import { openGround, waitFor } from './ground.js';

test('the module of the manual gives the shares that it shows', async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());
  const page = readFileSync(join(ROOT, 'docs/tools/sorters.md'), 'utf8');
  const [, code, command, shares] = /```js\n(.*?)```.*?\$ mete (.*?)\n…\n(.*?)```/s.exec(page);
  writeFileSync(join(ground.directory, 'asset.mjs'), code);

  const { stdout, stderr } = await ground.run(command.split(' '));
  assert.ok(stdout.includes(shares), stdout + stderr);
  assert.match(stderr, /runs in the TypeScript engine/);
});

test('what a sorter logs stays out of a result on standard output', async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());
  writeFileSync(join(ground.directory, 'noisy.mjs'), 'console.log("loaded"); export default (used) => used.cpus;');

  const line = 'sim synthetic --tasks 20 --agents 2 --role-sorter noisy.mjs --json -';
  const { stdout, stderr } = await ground.run(line.split(' '));
  assert.doesNotThrow(() => JSON.parse(stdout), stderr);
  assert.match(stderr, /^loaded$/m);
});

test('a failing key ends a simulation but not a master, whose journal names the module', async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());
  writeFileSync(join(ground.directory, 'bad.mjs'), 'export default async () => { throw new Error("late"); };');
  const sorter = ['--role-sorter', 'bad.mjs'];

  const simulation = await ground.run(['sim', 'two-resources', ...sorter]);
  assert.match(simulation.stderr, /bad\.mjs": its key failed with "a key cannot be async"/);
  assert.equal(simulation.code, 64);

  const listen = ['--ip', '127.0.0.1', '--port', '0'];
  const master = ground.start(['master', ...listen, ...sorter, '--work-dir', 'master', '--journal', 'journal']);
  const address = await waitFor(
    'the master',
    () => /http:\/\/(\S+)/.exec(master.output.stdout)?.[1],
    () => master.output,
  );
  const children = () => ground.processes().filter(({ parent }) => parent === master.child.pid);
  await waitFor('esbuild to end', () => children().every(({ command }) => !command.includes('esbuild')), children);

  ground.start([
    'agent',
    ...listen,
    '--master',
    address,
    '--work-dir',
    'agent',
    '--runtime-dir',
    join(ground.directory, 'run'),
  ]);
  assert.equal(await ground.succeed(['run', '--master', address, '--count', '2', '--', 'echo', 'a']), 'a\na\n');

  const compared = await ground.run(['sim', '--from', address, '--role-sorter', 'hdrf']);
  assert.match(compared.stderr, /the master has the sorter .*bad\.mjs \(sha256 \w{12}\), but the baseline uses hdrf/);
  assert.match(compared.stdout, /master: framework_sorter=drf[^]*Instead of the master's role sorter: hdrf/);
  assert.equal(compared.code, 0);

  master.child.kill();
  const { code, stderr } = await master.ended;
  assert.equal(code, 0);
  assert.equal(stderr.match(/a sort key has failed/g).length, 1);
  assert.match(
    (await ground.run(['replay', 'journal'])).stderr,
    /the master had the sorter \/.*bad\.mjs; add --role-sorter/,
  );

  const same = await ground.run(['replay', 'journal', ...sorter]);
  assert.equal(same.code, 0);
  assert.match(same.stdout, /with the typescript engine, replayed with typescript/);
  assert.match(same.stderr, /the role sorter failed, so DRF decided/);
  assert.doesNotMatch(same.stderr, /differs/);

  writeFileSync(join(ground.directory, 'bad.mjs'), 'export default () => 1;');
  const edited = await ground.run(['replay', 'journal', ...sorter, '--export', 'scenario.txt']);
  assert.match(edited.stderr, /the role sorter differs from that of journal/);
  assert.match(edited.stdout, /not exported: the role sorter .*bad\.mjs/);
});

test('a load test fails with the error of its sorter, and its result names the code', async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());
  const path = join(ground.directory, 'gpus.ts');
  writeFileSync(path, 'export default (used: { gpus: number }) => used.gpus / 2;');

  const load = 'load --agents 4 --mix batch:2 --job-tasks 5 --task-length 50ms --rate 50 --duration 2secs --json -';
  const { code, stdout, stderr } = await ground.run([...load.split(' '), '--master-flag', `role-sorter=${path}`]);
  assert.equal(code, 1, stderr);
  assert.match(stderr, /the role sorter .*gpus\.ts failed, so the master used DRF: its key returned NaN/);

  const { sorters, problems } = JSON.parse(stdout);
  assert.equal(sorters.roleSorter.sha256, createHash('sha256').update(readFileSync(path)).digest('hex'));
  assert.match(problems[0], /returned NaN/);
});
