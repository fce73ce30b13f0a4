/** `mete history` and its routes, with a master that has a history on disk. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import fc from '../../property.js';
import { readAcls } from '../../../src/authorizer/acls.js';
import { readPeriod } from '../../../src/clients/cli/history/period.js';
import { csvLine } from '../../../src/clients/columns/spreadsheet.js';
import { PRICES } from '../../../src/platform/settings/prices.js';
import type { HistoryRecord } from '../../../src/master/shell/history/record.js';
import type { MasterOptions } from '../../../src/daemon/start-master.js';
import type { HistoryTasksJson, HistoryUsageJson } from '../../../src/protocol/history-responses.js';
import {
  BOUNDS,
  HOUR,
  MONDAY,
  openStore,
  owner,
  record,
  temporaryDirectory,
  write,
} from '../../master/shell/history/fixtures.js';
import { master } from '../../master/shell/v1/fixtures.js';
import { meteIn, type Printed } from './run-mete.js';

const PREEMPTED = 'Preempted for role ads, which is below its quota guarantee of 64 cpus; the grace period was 30 s';

const RECORDS = [
  record('web.0', { owner: owner('web', { role: 'eng/web' }), endMs: MONDAY + 10 * HOUR }),
  record('train', {
    owner: owner('=cmd|"/c calc", x', { role: 'eng', principal: 'bob', user: 'bob' }),
    amounts: new Map([
      ['cpus', 4000],
      ['gpus', 2000],
    ]),
    endMs: MONDAY + 2 * HOUR,
    state: 'TASK_KILLED',
    message: PREEMPTED,
  }),
  record('backup.0', { owner: owner('backup'), state: 'TASK_FAILED', message: 'disk\u001b[2J\nfull' }),
];

interface Served {
  readonly url: string;
  history(columns: number | null, ...args: string[]): Promise<Printed>;
}

async function serve(t: TestContext, records: readonly HistoryRecord[], more: Partial<MasterOptions> = {}) {
  const directory = temporaryDirectory();
  await write((await openStore(directory)).store, ...records);
  const { port } = await master(t, { history: { ...BOUNDS, directory }, ...more });
  const served: Served = {
    url: `http://127.0.0.1:${port}/history`,
    history: (columns, ...args) =>
      meteIn(columns === null ? {} : { columns }, 'history', '--master', `127.0.0.1:${port}`, ...args),
  };
  return served;
}

const at = (hours: number): string => new Date(MONDAY + hours * HOUR).toISOString();

test('sums hours and costs within the period; a task counts where it ends', async (t) => {
  const served = await serve(t, RECORDS);
  const csv = async (...args: string[]): Promise<string[]> =>
    (await served.history(null, '-o', 'csv', ...args)).out.split('\n');
  assert.deepEqual(await csv('--by', 'role', '--prices', 'cpus:0.5;gpus:3'), [
    'ROLE,TASKS,RUNNING,FAILED,CPU-H,GB-H,GPU-H,COST',
    'eng,1,0,0,8,0,4,16',
    'eng/web,1,0,0,10,10,0,5',
    '*,1,0,1,1,1,0,0.5',
  ]);
  assert.deepEqual((await csv('--by', 'user', '--since', at(1.5), '--until', at(4))).slice(1), [
    'ann,0,0,0,2.5,2.5,0',
    'bob,1,0,0,2,0,1',
  ]);
  assert.deepEqual((await csv('--by', 'job', '--role', 'eng')).slice(1), [
    'web,1,0,0,10,10,0',
    `"'=cmd|""/c calc"", x",1,0,0,8,0,4`,
  ]);
  assert.equal((await csv('--by', 'agent', '--agent', 'S0', '--state', 'failed'))[1], 'node1:5051,1,0,1,1,1,0');
  const { out } = await served.history(80, '--by', 'role', '--limit', '1');
  assert.match((await served.history(80, '--by', 'role', '--all', '--limit', '1')).out, /^\(others\) +2 /m);
  assert.deepEqual(out.split('\n').slice(1), [
    'ROLE      TASKS  FAILED  CPU-H   GB-H  GPU-H',
    'eng/web       1       0  10.00  10.00      0',
    '(others)      2       1   9.00   1.00   4.00',
    '(total)       3       1  19.00  11.00   4.00',
  ]);
});

test('lists tasks in 80 columns, with why they ended', async (t) => {
  const served = await serve(t, RECORDS);
  const lines = (await served.history(80)).out.split('\n');
  assert.ok(lines.every((line) => line.length <= 80));
  assert.match(lines[1]!, /^web\.0 +ann +node1 +finished +\w+ +10h00m +10\.00 +0$/);
  assert.equal(
    lines
      .slice(3, 5)
      .map((line) => line.trim())
      .join(' '),
    PREEMPTED,
  );
  assert.equal(lines.at(-1), '  disk [2J full');
  const [, line] = (await served.history(null, 'backup', '-o', 'csv')).out.split('\n');
  const who = 'backup.0,backup.0,backup,m-backup,*,ann,node1:5051';
  assert.equal(line, `${who},TASK_FAILED,,disk [2J full,${at(0)},${at(1)},3600,1,1024,0,1,1,0`);
  assert.match((await served.history(80, 'bakup')).screen, /^mete: no task matches; mete history --by job lists/);
});

test('pages have every task once, also with equal times', async (t) => {
  const ends = await fc.sample(fc.nat(40), { seed: 1, numRuns: 1500 });
  const served = await serve(
    t,
    ends.map((end, n) => record(`t${n}`, { endMs: MONDAY + end })),
  );
  const all: HistoryTasksJson['tasks'][number][] = [];
  for (let after = ''; ;) {
    const page = (await (await fetch(`${served.url}/tasks?limit=130${after}`)).json()) as HistoryTasksJson;
    all.push(...page.tasks);
    if (page.next === undefined) break;
    after = `&after=${page.next}`;
  }
  assert.equal(new Set(all.map(({ id }) => id)).size, ends.length);
  assert.deepEqual(
    all.map(({ end }) => end),
    ends.map((end) => (MONDAY + end) / 1000).sort((a, b) => b - a),
  );
  assert.deepEqual((JSON.parse((await served.history(null, '--json')).screen) as HistoryTasksJson).tasks, all);
  assert.match((await served.history(80)).err, /^mete: these are the latest 50 tasks; --all/);
});

test('ACLs for viewing tasks hide them from lists and sums', async (t) => {
  const any = { principals: { type: 'ANY' } };
  const rules = [
    { ...any, users: { values: ['ann'] } },
    { ...any, users: { type: 'NONE' } },
  ];
  const served = await serve(t, RECORDS, { core: { acls: readAcls({ view_tasks: rules }, 'acls') } });
  const { tasks } = (await (await fetch(`${served.url}/tasks`)).json()) as HistoryTasksJson;
  assert.deepEqual(
    tasks.map(({ id }) => id),
    ['web.0', 'backup.0'],
  );
  const query = `by=user&slots=2&until=${(MONDAY + 20 * HOUR) / 1000}`;
  const { groups, total } = (await (await fetch(`${served.url}/usage?${query}`)).json()) as HistoryUsageJson;
  assert.deepEqual([groups.map(({ name }) => name), total.hours['cpus'], total.timeline], [['ann'], 11, [1.1, 0]]);
});

test('rejects what would give a wrong bill, and says how to get a history', async (t) => {
  const served = await serve(t, []);
  for (const [query, text] of [
    ['usage?rol=a', /unknown.*use role/s],
    [`usage?since=${MONDAY}`, /since.*out of range/s],
    ['usage?by=x', /one of role/],
    ['tasks?after=x', /not a position/],
    ['tasks?role=a&role=b', /repeated/],
    ['tasks?limit=10001', /out of range/],
  ] as const) {
    const response = await fetch(`${served.url}/${query}`);
    assert.equal(response.status, 400);
    assert.match(await response.text(), text);
  }
  const without = await serve(t, [], { history: undefined });
  assert.match((await without.history(80)).err, /keeps no history: it needs --work-dir/);
});

test('reads the names of days and months as their beginning in local time', () => {
  const now = new Date(2026, 2, 11, 15).getTime(); // a Wednesday
  const day = (month: number, date: number, year = 2026): number => new Date(year, month - 1, date).getTime();
  const period = (since: string, until = 'now'): number[] => Object.values(readPeriod({ since, until }, now));
  assert.deepEqual(period('Monday', 'friday'), [day(3, 9), day(3, 13)]);
  assert.deepEqual(period('thu', 'today'), [day(3, 5), day(3, 11)]);
  assert.deepEqual(period('wednesday'), [day(3, 11), now]);
  assert.deepEqual(period('march', 'april'), [day(3, 1), day(4, 1)]);
  assert.deepEqual(period('december', '2026-01'), [day(12, 1, 2025), day(1, 1)]);
  assert.deepEqual(period('yesterday', '2h ago'), [day(3, 10), now - 2 * HOUR]);
  for (const text of ['03/04/2026', 'march 5', '7', '2026-02-30', 'ma', '']) {
    assert.throws(() => period(text), /--since.*neither a time nor a duration/s, text);
  }
  assert.throws(() => period('2027-01-01'), /in the future/);
  assert.throws(() => period('today', 'yesterday'), /--until.*not after the beginning/s);
});

test('reads prices as they are printed, and rejects doubtful ones', async () => {
  const price = fc.double({ min: 0, max: 1e12, noNaN: true });
  await fc.assert(
    fc.property(fc.dictionary(fc.constantFrom('cpus', 'mem', 'fpga'), price, { minKeys: 1 }), (prices) => {
      assert.deepEqual(PRICES.read(PRICES.print(PRICES.read(prices, 'p')), 'p'), new Map(Object.entries(prices)));
    }),
    { seed: 1 },
  );
  assert.deepEqual(
    [...PRICES.read(' cpus = .5, mem:1; ', 'p')],
    [
      ['cpus', 0.5],
      ['mem', 1],
    ],
  );
  for (const [text, error] of [
    ['cpus:0,04', /comma/],
    ['CPU:1', /write cpus/],
    ['cpus:$1', /without a currency/],
    ['cpus:-1', /not from 0/],
    ['cpus', /not a resource with a price/],
    ['mem:1;mem:2', /two prices/],
    ['', /no price/],
  ] as const)
    assert.throws(() => PRICES.read(text, 'p'), error, text);
});

test('no cell of CSV is a formula, whether a spreadsheet splits at commas or semicolons', async () => {
  const cell = fc.string({ unit: fc.constantFrom(...'=+-@,;" \t\nA('), maxLength: 8 });
  await fc.assert(
    fc.property(fc.array(cell, { minLength: 2, maxLength: 3 }), (cells) => {
      const line = csvLine(cells);
      const fields = `${line},`.matchAll(/(?:"((?:[^"]|"")*)"|([^",\n]*)),/gy);
      const read = [...fields].map(([, inner, plain]) => inner ?? plain!);
      assert.equal(read.length, cells.length);
      for (const text of [...read, ...line.split(';').slice(1)]) assert.doesNotMatch(text, /^\s*[=+\-@]./);
    }),
    { seed: 1, numRuns: 500 },
  );
});
