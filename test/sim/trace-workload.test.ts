/**
 * Traces in their published formats, from small handwritten files; errors in other files; and external sorting of more
 * rows than fit into memory.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { createRandom } from '../../src/base/random.js';
import { tarOf } from '../containers/archive/make-tar.js';
import { SAVED_FORMS } from '../base/saved-forms.js';
import { Spool } from '../../src/sim/workloads/trace-spool.js';
import { openTrace, type Trace, type TraceOptions } from '../../src/sim/workloads/trace-workload.js';
import { inRacks } from '../../src/sim/workloads/model/agent-groups.js';
import type { TraceFormatName } from '../../src/sim/workloads/model/trace-formats.js';

const SAMPLES = fileURLToPath(new URL('./workloads/samples/', import.meta.url));
const AGENTS = [{ count: 2, resources: 'cpus:16;mem:16000' }];

function open(file: string, more: Partial<TraceOptions> = {}): Promise<Trace> {
  return openTrace({ files: [file.includes('/') ? file : SAMPLES + file], agents: AGENTS, frameworks: 100, ...more });
}

/** Time, length (both in seconds), user, count, cpus and mem of all tasks of a trace. */
function tasksOf({ workload }: Trace): unknown[][] {
  return [...workload.batches()].map(({ atMs, lengthMs, framework, count, need }) => {
    return [atMs / 1000, lengthMs / 1000, workload.frameworks[framework]!.role, count, need.cpus, need.mem];
  });
}

/** Runs a test in a temporary folder. */
async function inFolder(run: (folder: string) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'mete-trace-test-'));
  try {
    await run(folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const PUBLISHED: readonly [file: string, format: TraceFormatName, tasks: unknown[][], leftOut: [string, number][]][] = [
  [
    'plain.csv',
    'plain',
    [
      [0, 30, 'ada', 1, 2, 512],
      [3, 5, 'ada', 1, 1, 256],
      [5, 60.5, 'ben', 1, 1.5, 2048],
    ],
    [],
  ],
  [
    'task_events.csv',
    'google-2011',
    // The first one runs from the start of the trace to its end.
    [
      [0, 630, 'alice', 1, 4, 2000],
      [600, 20, 'bob', 1, 1, 500],
    ],
    [['that never ran', 1]],
  ],
  [
    'instance_events.csv',
    'google-2019',
    [
      [0, 10, 'free', 1, 8, 4000],
      [3, 15.5, 'monitoring', 1, 1, 1000],
    ],
    [],
  ],
  [
    // JSON, unordered; the first task is evicted, resubmitted at once, and runs to the end.
    'instance_events-000000000000.json',
    'google-2019',
    [
      [0, 4, 'production', 1, 4, 2000],
      [6, 14, 'production', 1, 4, 2000],
      [7, 3, 'free', 1, 0.5, 250],
    ],
    [
      ['without a submission', 1],
      ['that never ran', 1],
    ],
  ],
];

test('a header may name counts, gpus, gangs, priorities and time limits', () =>
  inFolder(async (folder) => {
    const file = join(folder, 'jobs.csv');
    const agents = inRacks([{ count: 4, resources: 'cpus:4;mem:100;gpus:1' }], 2);
    const read = (...rows: string[]): Promise<Trace> => {
      const lines = rows.map((row) => `0,0,10,ada,job,1,10,${row}\n`);
      writeFileSync(
        file,
        `submit,start,finish,user,task,cpu,mem,count,gpus,gang,priority,Time Limit\n${lines.join('')}`,
      );
      return open(file, { agents });
    };
    const trace = await read(',,,,', '3,1,Yes,-2,60', '8,,rack,+7,5', '8,,rack,+7,5', '9,,rack,,', '1,2,no,,');
    const jobs = [...trace.workload.batches()].map(({ count, need, isGang, near, priority, statedMs }) => {
      return [count, need.gpus, isGang, near, priority, statedMs].join();
    });
    assert.deepEqual(jobs, ['1,,,,,', '3,1,true,,-2,60000', '8,,true,rack,7,', '8,,true,rack,7,', '9,,,,,']);
    assert.match(trace.summary, /^29 tasks, .* skipped: 1 larger than any agent; gangs that are too large.*: 1$/);
    assert.equal(trace.workload.frameworks[0]!.behavior.statesDemand, true);
    assert.equal((await read('2,,,1,')).workload.frameworks[0]!.behavior.statesDemand, undefined);
    await assert.rejects(read('0,,,,'), /jobs\.csv:2, column 8 \(count\) "0": it is not a whole number from 1/);
    await assert.rejects(read(',0.5,,,'), /\(gpus\) "0.5": it is not a whole number/);
    await assert.rejects(read(',,zone,,'), /\(gang\) "zone": .* write yes, no or rack/);
    await assert.rejects(read(',,,high,'), /\(priority\) "high": it is not an integer/);
  }));

test('published formats are detected by file name, and read with their units', async () => {
  for (const [file, format, tasks, leftOut] of PUBLISHED) {
    const trace = await open(file);
    assert.equal(trace.format, format);
    assert.deepEqual(tasksOf(trace), tasks);
    assert.deepEqual([...trace.leftOut], leftOut);
    trace.close();
  }
});

test('jobs of traces without users are distributed over frameworks', async () => {
  const alibaba = await open('batch_task.csv');
  assert.equal(alibaba.format, 'alibaba-2018');
  const tasks = tasksOf(alibaba);
  assert.deepEqual(
    tasks.map(([at, length, , ...rest]) => [at, length, ...rest]),
    [
      [0, 5, 2, 2, 160],
      [110, 60, 3, 1, 80],
      [170, 40, 1, 0.5, 40],
    ],
  );
  assert.equal(tasks[1]![2], tasks[2]![2], 'tasks of one job belong to one framework');
  assert.deepEqual([...alibaba.leftOut], [['without an end', 1]]);
  assert.deepEqual(
    tasksOf(await open('batch_instance.csv')).map(([, length, , , cpus, mem]) => [length, cpus, mem]),
    [
      [30, 0.4, 40],
      [60, 0.6, 40],
    ],
  );
  const earlier = await open(`${SAMPLES}alibaba-2017/batch_task.csv`);
  assert.equal(earlier.format, 'alibaba-2017');
  assert.deepEqual(
    tasksOf(earlier).map(([at, length, , ...rest]) => [at, length, ...rest]),
    [
      [0, 40, 4, 0.5, 160],
      [25, 5, 1, 1, 1],
    ],
  );
  assert.deepEqual([...earlier.leftOut], [['that never ran', 1]]);
  // 256 MiB in two blocks; then 1000 bytes, which are shuffled into two tasks.
  const swim = tasksOf(await open('swim.tsv')).map(([at, length, , count]) => [at, length, count]);
  assert.deepEqual(swim, [
    [0, 17, 2],
    [7, 1, 1],
    [7, 9, 2],
  ]);
});

test('logs of the Parallel Workloads Archive: unknown fields, comments, jobs larger than an agent', async () => {
  const trace = await open('log.swf');
  assert.equal(trace.format, 'swf');
  const tasks = tasksOf(trace);
  assert.deepEqual(tasks, [
    [0, 600, 'group1/user3', 1, 4, 1],
    [60, 120.5, 'group1/user4', 1, 1, 2],
    // 33 processors need three agents with 16 cpus; the job has no run time, so the requested one is used.
    // It has no user either, so a hash of its number chooses the framework.
    [80, 3600, 'jobs-8', 3, 11, 11],
    [90, 100, 'user5', 1, 2, 1],
  ]);
  assert.deepEqual(
    [...trace.leftOut],
    [
      ['that never ran', 1],
      ['without a run time', 1],
    ],
  );
  trace.close();
  const text = readFileSync(`${SAMPLES}log.swf`, 'utf8');
  await inFolder(async (folder) => {
    for (const [i, save] of [...Object.values(SAVED_FORMS), (own: string) => gzipSync(own)].entries()) {
      const name = i === 0 ? 'log.txt' : i === Object.keys(SAVED_FORMS).length ? 'log.swf.gz' : 'LOG.SWF';
      writeFileSync(join(folder, name), save(text));
      const saved = await open(join(folder, name));
      assert.deepEqual([saved.format, tasksOf(saved)], ['swf', tasks], name);
      saved.close();
    }
  });
});

test('a row of totals is not a task, and null is an empty cell', async () => {
  await inFolder(async (folder) => {
    const rows = 'submit,start,finish,user,task,cpu,mem\n0,0,10,ada,a,1,10\n0,0,10,Total,b,1,10\n';
    for (const total of ['0,0,20,Total,,2,20', 'Total,,,,,2,20', ',,,,Grand total:,2,20']) {
      writeFileSync(join(folder, 'a.csv'), `${rows}${total}\n`);
      const trace = await open(join(folder, 'a.csv'));
      assert.deepEqual([trace.tasks, [...trace.leftOut]], [2, [['in a row of totals', 1]]], total);
      trace.close();
    }
    writeFileSync(join(folder, 'batch_task.csv'), 'M1,2,j_1,1,Terminated,0,5,200,1\nTotal,2,,1,,0,5,200,1\n');
    const published = await open(join(folder, 'batch_task.csv'));
    assert.deepEqual([published.tasks, [...published.leftOut]], [2, [['in a row of totals', 1]]]);
    published.close();
    const line = { time: '0', type: '0', collection_id: '1', instance_index: '0', user: null };
    const events = [
      { ...line, resource_request: { cpus: 0.5, memory: null } },
      { ...line, type: '3', resource_request: null },
      { ...line, time: '5000000', type: '6', resource_request: { cpus: 0.5, memory: null } },
    ];
    writeFileSync(join(folder, 'instance_events.json'), events.map((event) => JSON.stringify(event)).join('\n'));
    const trace = await open(join(folder, 'instance_events.json'));
    assert.deepEqual(
      tasksOf(trace).map(([at, length, , ...rest]) => [at, length, ...rest]),
      [[0, 5, 1, 8, 1]],
    );
    trace.close();
  });
});

test('the digest of a trace depends on its tasks, and not on how their notation is known', async () => {
  const { digest } = await open('plain.csv');
  assert.equal((await open('plain.csv', { format: 'plain', decimal: '.' })).digest, digest);
  assert.notEqual((await open('plain.csv', { limit: 2 })).digest, digest);
});

test('a trace may be compressed, truncated, accelerated, and have more users than frameworks', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-trace-test-'));
  try {
    const lines = Array.from({ length: 5000 }, (_, i) => `${5000 - i},0,1,user${i % 50},t${i},1,64`);
    const file = join(directory, 'many.csv.gz');
    writeFileSync(file, gzipSync(lines.join('\r\n')));
    const trace = await open(file, { limit: 3000, speedUp: 10, frameworks: 7 });
    const batches = [...trace.workload.batches()];
    assert.equal(trace.tasks, 3000);
    assert.equal(trace.workload.frameworks.length, 7);
    assert.deepEqual([batches[0]!.atMs, batches[10]!.atMs, batches.at(-1)!.atMs], [0, 1000, 299_900]);
    assert.deepEqual([...trace.workload.batches()], batches, 'it can be read again');
    trace.close();
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test('a task that fits on no agent is left out, even if one has its cpus and another its memory', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-trace-test-'));
  try {
    const file = join(directory, 'jobs.csv');
    writeFileSync(file, '0,0,1,ada,fits,8,64\n0,0,1,ada,large,8,9000\n');
    const agents = ['cpus:16;mem:1000', 'cpus:2;mem:10000'].map((resources) => ({ count: 1, resources }));
    const trace = await open(file, { agents });
    trace.close();
    assert.deepEqual([trace.tasks, ...trace.leftOut], [1, ['larger than any agent', 1]]);
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test('users with slashes become child roles where that is a valid role; hashes do not', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-trace-test-'));
  try {
    const hash = `a/${'b'.repeat(41)}=`;
    const users = ['ads', 'ads/web', 'ads/web site', 'ads web', 'ads_web', '/odd/', 'ads/-x', hash];
    const file = join(directory, 'tree.csv');
    writeFileSync(file, users.map((user) => `0,0,1,${user},t,1,64`).join('\n'));
    const trace = await open(file);
    const { frameworks } = trace.workload;
    assert.deepEqual(
      frameworks.map(({ role }) => role),
      ['ads', 'ads/web', 'ads/web_site', 'ads_web-4', 'ads_web-5', '_odd_', 'ads_-x', 'a_bbbbbbbbbb'],
    );
    assert.equal(new Set(frameworks.map(({ name }) => name)).size, users.length);
    assert.ok(
      frameworks.every(({ name }) => !name.includes('/')),
      'ids of tasks have no slashes',
    );
    trace.close();
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test('archives are read without unpacking, and without the hidden files of macOS', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-trace-test-'));
  const task = (job: string): string => `M1,3,${job},1,Terminated,200,260,100,0.5`;
  const archive = tarOf([
    { name: 'data/', type: 'directory' },
    { name: 'data/._batch_task.csv', content: 'Mac OS X\0\0' },
    { name: 'data/machine_meta.csv', content: 'm_1,0,1,1,96,1,USING' },
    { name: 'data/batch_task.csv', content: `${task('j_1')}\n`.repeat(20_000) + task('j_2') },
    { name: 'more/batch_task.csv', content: task('j_3') },
  ]);
  try {
    const file = join(directory, 'batch_task.tar.gz');
    writeFileSync(file, gzipSync(archive));
    const trace = await open(file);
    assert.equal(trace.format, 'alibaba-2018');
    assert.equal(trace.tasks, 3 * 20_002);
    trace.close();
    const looks: number[] = [];
    (await open(file, { onProgress: (share) => looks.push(share) })).close();
    assert.ok(looks.length > 1 && looks.every((share, i) => share > 0 && share <= 1 && share >= (looks[i - 1] ?? 0)));
    writeFileSync(file, gzipSync(archive.subarray(0, 600_000)));
    await assert.rejects(open(file), /it cannot be read \(the archive is truncated\)/);
    writeFileSync(file, gzipSync(archive).subarray(0, 2000));
    await assert.rejects(open(file), /it cannot be read \(unexpected end of file\)/);
    const wrong = { name: 'batch_task.csv', content: `${task('j_1')}\nM1,many,j,1,x,1,2,1,1` };
    writeFileSync(file, gzipSync(tarOf([wrong])));
    await assert.rejects(open(file), /batch_task\.tar\.gz\/batch_task\.csv:2, column 2 \(instance_num\) "many"/);
    await assert.rejects(open(file, { format: 'swim' }), /no file name in the archive matches this format/);
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test('traces are read as spreadsheets save them', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-trace-test-'));
  const file = join(directory, 'jobs.csv');
  const expected = [
    [0, 30, 'Jörg', 1, 2, 512],
    [3, 5, '王', 1, 1, 256],
    [5, 60.5, '李', 1, 1.5, 2048],
  ];
  const rows = ['0,1,31,Jörg,compile,2,512', '5,5,65.5,李,render,1.5,2048', '3,4,9,王,test,1,256'];
  const head = 'submit,start,finish,user,task,cpu,mem';
  const lines = [head, ...rows].join('\n');
  const semicolons = lines.replaceAll(',', ';').replaceAll('.', ',');
  const forms: Readonly<Record<string, string>> = {
    'semicolons and decimal commas': semicolons,
    'tabs and decimal commas': semicolons.replaceAll(';', '\t'),
    tabs: lines.replaceAll(',', '\t'),
    'semicolons without names of columns': semicolons.slice(head.length + 1),
    'decimal commas in quotes': lines.replace('65.5', '"65,5"').replace('1.5', '"1,5"'),
    'blank and comma-only rows': `\n,,,,,,\n${lines.replace('\n', '\n,,,,,,\n  \n')}\n"",,,,,,\n`,
    'a title above': `Jobs of May,,,,,,\n,,,,,,\n${lines}`,
    'a title above, without names of columns': `Jobs of May, all of them\n\n${rows.join('\n')}`,
    'a first line for Excel': `sep=;\n${semicolons}`,
    'empty columns behind': lines.replaceAll('\n', ',,\n'),
    'a cell with a line end': lines.replace('compile', '"compile\n\n""all"", of it"'),
    'decomposed letters': lines.normalize('NFD'),
  };
  try {
    for (const [form, text] of Object.entries(forms)) {
      for (const [encoding, save] of Object.entries(SAVED_FORMS)) {
        writeFileSync(file, save(text));
        const trace = await open(file);
        const tasks = tasksOf(trace).map((row) => row.map((cell) => String(cell).normalize()));
        assert.deepEqual(
          tasks,
          expected.map((row) => row.map(String)),
          `${form}, ${encoding}`,
        );
        trace.close();
      }
    }
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test('names of files and columns may vary, and integers may have a decimal point', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-trace-test-'));
  const file = join(directory, 'INSTANCE_EVENTS.CSV');
  try {
    const head = 'Time,Type,Collection ID,Instance-Index,Collection Type,Resource Request.CPUs,resource_request_memory';
    writeFileSync(file, `${head}\n0,3.0,7,0,0.0,0.5,0.25\n0,3.0,8,0,1.0,0.5,0.25\n5e6,6.0,7,0,0.0,0.5,0.25\n`);
    const trace = await open(file);
    assert.equal(trace.format, 'google-2019');
    assert.deepEqual(tasksOf(trace), [[0, 5, 'free', 1, 8, 4000]]);
    assert.deepEqual([...trace.leftOut], [], 'alloc sets are not tasks');
    trace.close();
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test('a number such as 1.234 is rejected as ambiguous, unless other numbers or an option determine it', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-trace-test-'));
  const file = join(directory, 'jobs.csv');
  const memoryOf = async (rows: string, decimal?: '.' | ','): Promise<unknown[]> => {
    writeFileSync(file, rows);
    const trace = await open(file, { decimal });
    trace.close();
    return tasksOf(trace).map((task) => task[5]);
  };
  try {
    const ambiguous = /jobs\.csv:1, column 7 \(mem\) "1.234": it is ambiguous: .*; set .* with --decimal/;
    await assert.rejects(memoryOf('0;1;2;u;t;1;1.234'), ambiguous);
    await assert.rejects(memoryOf('0,1,2,u,t,1,"1,234"'), ambiguous);
    assert.deepEqual(await memoryOf('0;1;2;u;t;1;1.234', ','), [1234]);
    assert.deepEqual(await memoryOf('0;1;2;u;t;1;1.934', '.'), [2]);
    assert.deepEqual(await memoryOf('0;1;2;u;t;0,5;1.234'), [1234]);
    assert.deepEqual(await memoryOf('0,1,2,u,t,0.5,"1,234"'), [1234]);
    assert.deepEqual(await memoryOf('0,1,2,u,t,1,1.934'), [2], 'programs write commas and decimal points');
    await assert.rejects(memoryOf('0;1;2;u;t;0,5;0.5'), /\(mem\) "0.5": other numbers in the file use another/);
    await assert.rejects(memoryOf('0;1;2;u;t;0,5;0.5'), /\(mem\) "0.5": other numbers in the file use another/);
    await assert.rejects(memoryOf('0,1,2,u,t,1,5\n0,1,2,u,"t,1,5\n0,1,2,u,t,1,5'), /jobs\.csv:2 .*close the quote/);
    const array = /jobs\.csv:1 .*it is a JSON array; write one object on each line/;
    for (const text of ['[{"submit":0}]', '[\n{"submit":0}\n]']) await assert.rejects(memoryOf(text), array);
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test(
  'the format of a pipe is not detected, because that would consume its first rows',
  {
    skip: process.platform === 'win32',
  },
  () =>
    inFolder(async (folder) => {
      const pipe = join(folder, 'pipe.csv');
      execFileSync('mkfifo', [pipe]);
      await assert.rejects(open(pipe), /it can be read only once.*; set --format/);
      const [trace] = await Promise.all([open(pipe, { format: 'plain' }), writeFile(pipe, '0,1,2,u,t,1,64\n')]);
      trace.close();
      assert.equal(trace.tasks, 1);
    }),
);

test('errors have file, line, column, value and hint', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-trace-test-'));
  const cases: [name: string, text: string, message: RegExp][] = [
    ['a.csv', '0,1,2,u,t,1,64\n0,1,2,u,t,much,64', /a\.csv:2, column 6 \(cpu\) "much": .*not a non-neg.*; write cpus/],
    ['b.csv', 'submit,start,user\n', /b\.csv:1 "submit,start,user": column finish is missing; name the columns/],
    ['c.csv', '0,5,2,u,t,1,64', /c\.csv:1, column 3 \(finish\) "2": it is before start; write seconds since/],
    ['d.csv', '0,1,2,u,t,99,64', /it has no usable task in format plain; skipped: tasks larger than any agent/],
    ['task_events.csv', '5,,1,0,,77,u,0,0,1,1,0,0', /column 6 \(event_type\) "77": unknown event type/],
    ['e.csv.gz', 'not packed', /it cannot be read \(incorrect header check\)/],
    ['f.tar', 'x'.repeat(600), /it cannot be read \(it is not a tar archive\)/],
    ['g.parquet', 'PAR1\0\0', /g\.parquet": it is not UTF-8 text; save it as UTF-8/],
    ['part-00000-of-00500.csv', '0,,3,0,bob,3,a,b', /:1 .*it has 8 columns, expected 13; write time,missing/],
    ['instance_events.json', '{"ti', /events\.json:1 "{\\"ti": it is not a valid JSON object/],
  ];
  try {
    for (const [name, text, message] of cases) {
      writeFileSync(join(directory, name), text);
      await assert.rejects(open(join(directory, name)), message);
    }
    await assert.rejects(open(join(directory, 'none.csv')), /it cannot be read \(ENOENT.*; give a trace file/);
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test('rows that do not fit into memory are returned in order, repeatedly', () => {
  const random = createRandom(5);
  const rows = Array.from({ length: 1050 }, (_, i) => [random.whole(0, 99), i]);
  const spool = new Spool(2, 100);
  for (const row of rows) spool.add(row);
  const expected = rows.toSorted(([a, i], [b, j]) => a! - b! || i! - j!);
  for (let turn = 0; turn < 2; turn++)
    assert.deepEqual(
      [...spool.read()].map((row) => [...row]),
      expected,
    );
  spool.close();
});

test('a full or missing directory for temporary files is reported', () => {
  const before = process.env['TMPDIR'];
  process.env['TMPDIR'] = '/no/such/place';
  try {
    const spool = new Spool(1, 1);
    spool.add([1]);
    assert.throws(() => {
      spool.add([2]);
    }, /TMPDIR "\/no\/such\/place": .*set TMPDIR to a directory with more free/);
  } finally {
    if (before === undefined) delete process.env['TMPDIR'];
    else process.env['TMPDIR'] = before;
  }
});

test('compression is recognized by content; surplus cells are refused, and unknown columns named', () => {
  return inFolder(async (folder) => {
    const read = (content: string | Buffer): Promise<Trace> => {
      writeFileSync(join(folder, 'jobs'), content);
      return open(join(folder, 'jobs'));
    };
    const trace = await read(gzipSync('submit,start,finish,user,task,cpu,mem,disk\n0,0,10,ada,a,1,100,1\n'));
    assert.equal(trace.summary, '1 task, read as plain; ignored columns: disk');
    trace.close();
    await assert.rejects(read(Buffer.from('fd377a585a000004', 'hex')), /unpack it with unxz/);
    await assert.rejects(read('0,0,10,ada,a,1,100\n0,0,10,ada,a,0,5,100\n'), /jobs:2 .*8 columns, expected 7/);
  });
});

/** Reads a file with this name and these lines; returns its summary and its tasks. */
async function readLines(
  name: string,
  lines: readonly string[],
  more: Partial<TraceOptions> = {},
): Promise<[string, unknown[][]]> {
  let result!: [string, unknown[][]];
  await inFolder(async (folder) => {
    writeFileSync(join(folder, name), lines.join('\n'));
    const trace = await open(join(folder, name), more);
    result = [trace.summary, tasksOf(trace)];
    trace.close();
  });
  return result;
}

test('the same jobs are read from exports with dates, other column names and units', async () => {
  const exports: [name: string, ...lines: string[]][] = [
    [
      'a.csv',
      '2026-01-01 00:00:00,2026-01-01 00:00:10,2026-01-01 01:00:10,ann,t,500m,2Gi',
      '2026-01-01 00:01:00,2026-01-01 00:01:00,2026-01-01 00:01:30,bob,u,4 cores,512Mi',
    ],
    [
      'b.tsv',
      'Job ID\tOwner\tSubmitted At\tRun Time (min)\tNumCPUs\tMemory (GB)',
      '1\tann\t1.1.2026 9:00\t60\t0,5\t2',
      '2\tbob\t1.1.2026 9:01\t0,5\t4\t0,5',
    ],
    [
      'c.csv',
      'user_name,start_time,elapsed,resources',
      'ann,1767225600000,1:00:00,cpus:0.5;mem:2048',
      'bob,1767225660000,30s,"cpu=4,mem=512M"',
    ],
    [
      'd.csv',
      'user;submit_ms;duration_ms;tres',
      'ann;0;3600000;ncpus=0,5:mem=2gb',
      'bob;60000;30000;cpu=4 memory=128Mc',
    ],
    [
      'e.json',
      '{"owner":"ann","createdAt":"2026-01-01T01:00:00+01:00","duration":"1h","requests":{"cpu":"500m","memory":"2G"}}',
      '{"owner":"bob","createdAt":"2026-01-01T00:01:00Z","duration":30,"cpus":4,"mem":512}',
    ],
  ];
  const expected = [
    [0, 3600, 'ann', 1, 0.5, 2048],
    [60, 30, 'bob', 1, 4, 512],
  ];
  for (const [name, ...lines] of exports) assert.deepEqual((await readLines(name, lines))[1], expected, name);
});

test('an ambiguous date needs an option', async () => {
  const lines = ['submit,duration,cpu,mem', '01/02/2026,5,1,1', '01/03/2026,5,1,1'];
  await assert.rejects(readLines('a.csv', lines), /a\.csv:2, column 1 \(submit\) .*ambiguous.*--dates dmy/);
  assert.equal((await readLines('a.csv', lines, { dates: 'dmy' }))[1][1]![0], 28 * 86_400);
});

test('times of the Standard Workload Format may have milliseconds', async () => {
  const [, tasks] = await readLines('log.swf', ['1 0 0 12.345 4 -1 -1 4 60 -1 1 3 1 -1 1 -1 -1 -1']);
  assert.equal(tasks[0]![1], 12.345);
});

test('the summary names everything that was left out, renamed or replaced', async () => {
  const rows = [
    '0,9,ann,cpus:1;disk:5,x,7',
    'NULL,NULL,ann,cpus:1,x,7',
    '0,,ann,cpus:1,x,7',
    '0,9,bob,cpus:1;mem:5,x,7',
    '0,9,cy,cpus:1,x,7',
  ];
  const lines = ['Jobs of May', 'start,end_time,user,resources,queue,user', ...rows];
  const [summary] = await readLines('a.csv', lines, { frameworks: 1, limit: 2 });
  assert.deepEqual(summary.split('; '), [
    '2 tasks, read as plain',
    'skipped: 1 that never ran',
    'skipped: 1 without an end',
    'columns: end_time as finish',
    'ignored columns: queue, user',
    'title lines ignored: 1',
    'amounts of disk ignored: 1',
    'rows without memory given 1 MB: 1',
    'rows of users beyond --frameworks given to other users: 1',
    'reading stopped at --limit',
  ]);
  await assert.rejects(readLines('a.csv', ['0,0,10,ada,a,1,100', '0,0']), /a\.csv:2 .*2 columns, expected 7/);
});

test('serial dates of spreadsheets are read on request, and refused otherwise', () =>
  inFolder(async (folder) => {
    const file = join(folder, 'days.csv');
    writeFileSync(file, 'start,finish,user,cpu,mem\n46095.5,46095.75,a,1,1\n46096,46096.125,a,1,1\n');
    await assert.rejects(open(file), /serial dates.*--dates serial/);

    const trace = await open(file, { dates: 'serial' });
    assert.deepEqual(tasksOf(trace), [
      [0, 21_600, 'a', 1, 1, 1],
      [43_200, 10_800, 'a', 1, 1, 1],
    ]);

    writeFileSync(file, 'start_secs,finish_secs,user,cpu,mem\n46095,46155,a,1,1\n');
    assert.deepEqual(tasksOf(await open(file)), [[0, 60, 'a', 1, 1, 1]]);
  }));
