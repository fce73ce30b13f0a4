/** The results of simulations say what was measured: sorters, fairness in a tree of roles, tasks, changed values. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { runCli } from '../../../src/clients/cli/program.js';
import { simulationAnswer } from '../../../src/clients/cli/sim/answer.js';
import { whatIfSorters } from '../../../src/clients/cli/sim/what-if-sorters.js';
import { loadSorterModule } from '../../../src/daemon/settings/sorter-module.js';
import { SorterWatch } from '../../../src/sim/load/master-sorters.js';

const directory = mkdtempSync(join(tmpdir(), 'mete-results-'));
after(() => rmSync(directory, { recursive: true, force: true }));

function file(name: string, ...lines: string[]): string {
  const path = join(directory, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, `${lines.join('\n')}\n`);
  return path;
}

async function sim(...args: string[]) {
  const printed = { out: '', err: '' };
  const to = (stream, end) => (text) => void (printed[stream] += String(text) + end);
  const code = await runCli(['sim', ...args], {
    out: to('out', '\n'),
    err: to('err', '\n'),
    write: to('out', ''),
    writeErr: to('err', ''),
    terminal: { isTerminal: false, columns: 80 },
    environment: {},
    self: { execPath: process.execPath, args: [] },
    bench: () => Promise.resolve(0),
  });
  return { code, ...printed };
}

function busyUsers(...users: string[]): string[] {
  const trace = file('busy.csv', 'submit,duration,user,cpu,mem,count', ...users.map((user) => `0,10,${user},1,64,200`));
  return ['trace', trace, '--agents', '16*cpus:1;mem:1024', '--until', '30secs', '--json', '-'];
}

const load = (path: string) => loadSorterModule(path, '--role-sorter');

test('a sorter loads from TypeScript, from CommonJS, and with imports that only a bundler resolves', async () => {
  file('half.ts', 'export const half = (value: number): number => value / 2;');
  file('two.js', 'exports.two = 2;');
  const modules = {
    'typed.ts': "import { half } from './half.js'; export default (used: { cpus: number }) => half(used.cpus);",
    'tsc.cjs': 'Object.defineProperty(exports, "__esModule", { value: true }); exports.default = (u) => u.cpus / 2;',
    'plain.cjs': 'module.exports = (used) => used.cpus / 2;',
    'bare.mjs': "import { two } from './two'; export default (used) => used.cpus / two;",
  };
  for (const [name, text] of Object.entries(modules)) {
    assert.equal((await load(file(name, text))).key({ cpus: 6 }, { cpus: 9 }, 1), 3, name);
  }

  await assert.rejects(load(file('broken.ts', 'export default (')), /--role-sorter .*broken\.ts:2/);
  await assert.rejects(load(file('number.ts', 'export default 1;')), /not a function/);
  await assert.rejects(load(join(directory, 'missing.ts')), /no such file/);
});

test('the hash of a sorter covers its imports, and not its folder', async () => {
  const copy = (folder, value) => {
    file(`${folder}/value.mjs`, `export default ${value};`);
    return load(file(`${folder}/key.mjs`, "import value from './value.mjs'; export default () => value;"));
  };
  const first = await copy('here', 1);
  assert.equal((await copy('there', 1)).sha256, first.sha256);

  const edited = await copy('here', 2);
  assert.notEqual(edited.sha256, first.sha256);
  assert.equal(edited.key({}, {}, 1), 2);
});

test('the hash covers files beside an absent one, and those of createRequire', async () => {
  const modules = {
    'optional.cjs': "if (process.env.NEVER_SET) require('./absent'); module.exports = require('./key.cjs');",
    'created.mjs': `import { createRequire } from 'node:module';
      const require = createRequire(import.meta.url);
      export default require('./key.cjs');`,
  };
  for (const [name, text] of Object.entries(modules)) {
    const hashWith = async (value) => {
      file(`required-${value}/key.cjs`, `module.exports = () => ${value};`);
      return (await load(file(`required-${value}/${name}`, text))).sha256;
    };
    assert.notEqual(await hashWith(1), await hashWith(2), name);
  }
});

test('two sorters with one file name get different labels, and the unfair one a low index', async () => {
  const paths = [
    file('a/mine.mjs', 'export default (u) => u.cpus;'),
    file('b/mine.mjs', 'export default (u) => -u.cpus;'),
  ];
  const { out, err } = await sim(...busyUsers('lab/ann', 'lab/bob'), '--role-sorter', paths.join(','));

  const [fair, greedy] = JSON.parse(out).results;
  assert.deepEqual([fair.label, greedy.label], [join('a', 'mine.mjs'), join('b', 'mine.mjs')]);
  assert.deepEqual(greedy.sorters.roleSorter, { name: paths[1], sha256: (await load(paths[1])).sha256 });
  assert.ok(fair.fairness > 0.95 && greedy.fairness < 0.6, `${fair.fairness}, ${greedy.fairness}`);
  assert.doesNotMatch(err, /warning/);
});

test('shares that follow the weights of a tree are fair', async () => {
  for (const users of [
    ['eng/a', 'ops/a', 'ops/b'],
    ['eng', 'eng/a', 'ops/x/a', 'ops/x/b', 'ops/y'],
  ]) {
    const { out } = await sim(...busyUsers(...users), '--weight', 'eng=3', '--policy', 'weighted,hdrf');
    for (const { label, fairness } of JSON.parse(out).results) assert.ok(fairness > 0.95, `${label}: ${fairness}`);
  }
});

test('a sorter that has nothing to order gets a warning', async () => {
  const sorter = ['--framework-sorter', 'drf,random'];
  assert.match((await sim(...busyUsers('ann', 'bob'), ...sorter)).err, /--framework-sorter had no effect/);

  const apart = file('apart.csv', 'submit,duration,user,cpu,mem', '0,1,ann,1,64', '60,1,bob,1,64');
  assert.match((await sim('trace', apart, '--role-sorter', 'hdrf')).err, /--role-sorter had no effect/);

  const crowd = 'synthetic --tasks 200 --agents 2 --frameworks 4 --roles 1 --load 50 --task-length 5secs'.split(' ');
  assert.doesNotMatch((await sim(...crowd, ...sorter)).err, /warning/);
});

test('--csv has one row for each task, also for those that run or wait at the end', async () => {
  const trace = file('tasks.csv', 'submit,duration,job,user,cpu,mem,count', '0,60,"=a,b",lab/ann,1,64,3');
  const rows = async (...flags) => {
    const { out } = await sim('trace', trace, '--agents', '1*cpus:1;mem:1024', '--csv', '-', ...flags);
    return out.replace(/\.\d+/g, '').trimEnd().split('\n');
  };
  const expected = (run, ...times) => [
    'run,job,framework,role,cpus,mem,gpus,submit_secs,start_secs,end_secs',
    ...times.map((one) => `${run},"'=a,b",lab_ann,lab/ann,1,64,0,0,${one}`),
  ];

  assert.deepEqual(await rows('--until', '90secs'), expected('weighted', '0,60', '60,', ','));
  assert.deepEqual(await rows('--policy', 'plan', '--order', 'fifo'), expected('fifo', '0,60', '60,120', '120,180'));
  assert.match((await sim('trace', trace, '--csv', '-', '--json', '-')).err, /--json also writes to standard output/);
  assert.match((await sim('trace', trace, '--csv', trace)).err, /would overwrite an input/);
});

test('each kind of value of a trace that is changed gets a warning', async () => {
  const lines = ['0,1,0,64,', '0,1,0,0,', '0,1,1.0004,1.4,', '0,9,1,64,5', '0,1,0.07,1G,1'];
  const { err } = await sim('trace', file('odd.csv', 'submit,duration,cpu,mem,time_limit', ...lines));
  assert.deepEqual(err.match(/(?<=warning: ).*(?= of the trace)/g), [
    'cpus raised to 0.01 in 2 records',
    'memory raised to 1 MB in 1 record',
    'cpus rounded to thousandths in 1 record',
    'memory rounded to whole MB in 1 record',
    'time limit raised to the run time in 1 record',
  ]);
});

test('the baseline of what-if has the sorters of the master', async () => {
  const copy = file('copy.mjs', 'export default () => 1;');
  const { sha256 } = await load(copy);
  const choose = (roleSorter, flag) =>
    whatIfSorters({ roleSorter, frameworkSorter: { name: 'drf' } }, { roleSorter: flag });

  assert.deepEqual(await choose({ name: 'hdrf' }, 'random'), {
    baseline: { roleSorter: 'hdrf', frameworkSorter: 'drf' },
    changed: { roleSorter: 'random' },
    substituted: [],
    warnings: [],
  });

  const own = { name: '/etc/mete/sorter.mjs', sha256 };
  assert.deepEqual((await choose(own, copy)).changed, {});
  assert.deepEqual((await choose(own, `${copy},drf`)).changed, { roleSorter: 'drf' });
  assert.match((await choose({ name: own.name }, copy)).warnings[0], /hash is unknown/);
  await assert.rejects(choose(own, undefined), /add --role-sorter with a copy/);

  for (const other of ['drf', file('other.mjs', 'export default () => 2;')]) {
    const { substituted, warnings } = await choose(own, other);
    assert.deepEqual(substituted, ['roleSorter']);
    assert.match(warnings[0], /sorter\.mjs .*but the baseline uses/);
  }
});

test('a load test counts the failures of a sorter since its start, also across a restart of the master', async () => {
  const frameworks = { name: 'drf', failures: 0 };
  let roles = { name: '/key.mjs', sha256: 'ab', failures: 7, error: 'NaN' };
  const watch = new SorterWatch(() => Promise.resolve({ roles, frameworks }), {
    roleSorter: roles,
    frameworkSorter: frameworks,
  });
  await watch.update();
  assert.deepEqual(watch.problems(), []);

  for (const failures of [9, 1]) {
    roles = { ...roles, failures };
    await watch.update();
  }
  assert.equal(watch.sorters.roleSorter.failures, 3);
});

test('no wait of an answer exceeds the simulation, and alike policies are given with their range', async () => {
  assert.match((await sim('two-resources')).err, /ended within 10 min.* at least 10 min at p99\./);
  assert.match(
    (await sim('two-resources', '--policy', 'drf,coarse,durations')).err,
    /against 0\.998 to 1 with the 2 other policies\. With durations \(1 other may be as good\), .* against 10 min with coarse\./,
  );
});

test('a simulation answers with its waits, or with the figures in which its runs differ', async () => {
  const starving = ['hdrf-starvation', '--until', '2mins', '--policy'];
  const { err } = await sim(...starving, 'drf,hdrf');
  assert.match(
    err,
    /^With hdrf, the fairness index is highest.* with drf\. With hdrf, the role science\/training gets its largest/,
  );
  assert.match(err, /A run had [^;]* tasks; up to [\d,]+ did not end, so waits are lower bounds\./);
  assert.match(
    (await sim(...starving, 'drf,weighted')).err,
    /^Waits, fairness and shares are equal within 10% with drf and/,
  );

  assert.match(
    (await sim('two-resources', '--policy', 'drf,coarse,hdrf')).err,
    /^With coarse, the fairness index is lowest: 0\.5, against about [\d.]+ with the 2 other policies\./,
  );

  const two = [
    'trace',
    file('two.csv', 'submit,duration,cpu,mem,count', '0,60,1,64,2'),
    '--agents',
    '1*cpus:1;mem:1024',
  ];
  assert.match((await sim(...two)).err, /^All 2 tasks ended after 12\d s, with .* of the cpus in use/);
  assert.match((await sim(...two, '--policy', 'plan')).err, /^The mean wait is equal within 10% in each order/);
});

test('a winner is named only if the seeds agree; otherwise the comparison is undecided', () => {
  const resultsOf = (label: string, ...waits: number[]) =>
    waits.map((p50) => ({
      label,
      submitted: 9,
      open: 0,
      makespanMs: 100,
      fairness: 1,
      roles: [],
      used: {},
      waitingMs: { p50, p99: 50 },
    }));
  const answer = (...waits: number[]) => simulationAnswer([resultsOf('a', 10, 20, 10, 20), resultsOf('b', ...waits)]);

  assert.match(answer(15, 14, 16, 13), /^4 seeds cannot tell a and b apart; try --runs 12\. .* the median wait/);
  // The waits of both overlap, but b is slower with each seed.
  assert.match(answer(15, 31, 15, 29), /^With a, the median wait is shortest: 15 ms, against 22 ms with b\./);
  assert.match(answer(10, 20, 10.1, 20), /^Waits, fairness and shares are equal within 10% with a and b\./);
  assert.match(simulationAnswer([resultsOf('a', 10), resultsOf('b', 20)]), /^One seed cannot tell a and b apart/);
});

test('a comparison runs several seeds, and its tables and files have the first', async () => {
  const synthetic = [
    'synthetic',
    '--tasks',
    '40',
    '--agents',
    '2',
    '--task-length',
    '2secs',
    '--seed',
    '7',
    '--csv',
    '-',
  ];
  for (const policy of ['drf,random', 'plan']) {
    const one = await sim(...synthetic, '--policy', policy, '--runs', '1');
    const several = await sim(...synthetic, '--policy', policy);
    assert.match(several.err, /medians of seeds 7 to 10; the tables show seed 7\./);
    assert.doesNotMatch(one.err, /medians/);
    assert.equal(several.out, one.out);
  }
  assert.doesNotMatch((await sim(...synthetic)).err, /seed/);
});
