/** The parsers of Slurm's notations: round trips, and random text, which must give a result or a SlurmError. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MasterClient } from '../../../src/clients/cli/master-client.js';
import { allocationOf } from '../../../src/clients/slurm/allocation.js';
import { dependenciesOf } from '../../../src/clients/slurm/dependencies.js';
import { directivesOf } from '../../../src/clients/slurm/directives.js';
import { exportedBy } from '../../../src/clients/slurm/environment.js';
import { SlurmError } from '../../../src/clients/slurm/errors.js';
import { columnsOf, printRows } from '../../../src/clients/slurm/formats.js';
import { compressHosts, expandHosts } from '../../../src/clients/slurm/hostlist.js';
import { readJobIds } from '../../../src/clients/slurm/job-rows.js';
import { readMoment } from '../../../src/clients/slurm/moments.js';
import { printGres, readNodes } from '../../../src/clients/slurm/nodes.js';
import { optionTable } from '../../../src/clients/slurm/option-table.js';
import { Options, parseOptions } from '../../../src/clients/slurm/options.js';
import { sbatch } from '../../../src/clients/slurm/sbatch.js';
import { jobOf } from '../../../src/clients/slurm/submit.js';
import { printSize, printSpan, readTimeLimit, sizeOf } from '../../../src/clients/slurm/values.js';
import fc from '../../property.js';

const TABLE = optionTable(sbatch.options);

test('options mean the same in every spelling', async () => {
  const spelled = fc.string({ minLength: 1 }).chain((value) =>
    fc.constantFrom<[string[], [string, string][]]>(
      [['-J', value], [['job-name', value]]],
      [[`-J${value}`], [['job-name', value]]],
      [
        [`-HQJ${value}`],
        [
          ['hold', ''],
          ['quiet', ''],
          ['job-name', value],
        ],
      ],
      [['--job', value], [['job-name', value]]],
      [[`--job-name=${value}`], [['job-name', value]]],
      [[`--nice=${value}`], [['nice', value]]],
      [['--nice'], [['nice', '']]],
    ),
  );
  await fc.assert(
    fc.property(fc.array(spelled), fc.array(fc.string()), (given, rest) => {
      const { options, operands } = parseOptions(
        TABLE,
        [...given.flatMap(([words]) => words), 'script', ...rest],
        true,
      );
      assert.deepEqual(
        options.given,
        given.flatMap(([, meant]) => meant),
      );
      assert.deepEqual(operands, ['script', ...rest]);
    }),
  );
});

test('directives keep any quoted word, up to the first command', async () => {
  await fc.assert(
    fc.property(fc.array(fc.array(fc.string())), fc.constantFrom('"', "'"), (lines, quote) => {
      const quoted = (word: string): string => quote + word.replace(/["'\\]/g, '\\$&') + quote;
      const header = lines.map((words) => `#SBATCH ${words.map(quoted).join(' \t')} # it's a comment\n\n # text\n`);
      assert.deepEqual(directivesOf(`#!/bin/sh\n${header.join('')}true\n#SBATCH --hold\n`), lines.flat());
    }),
  );
});

test('lists of hosts, time limits and sizes are read as they were printed', async () => {
  await fc.assert(
    fc.property(fc.array(fc.stringMatching(/^(n|a-1\.b|r2n)[019]{0,3}$/)), (hosts) => {
      assert.deepEqual(expandHosts(compressHosts(hosts)), hosts);
    }),
  );
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 500_000 }), fc.boolean(), (count, isShort) => {
      assert.equal(readTimeLimit(printSpan(count * 60, isShort)), count * 60);
      assert.equal(sizeOf(new Options([['mem', printSize(count * 512)]]), 'mem'), count * 512);
    }),
  );
});

test('a list of too many hosts is refused before it is built', () => {
  for (const list of ['n[1-999999999999]', 'a[1-999]b[1-999]', `n[${'1-99999,'.repeat(10_000)}1]`]) {
    assert.throws(() => expandHosts(list), /at most 100000 hosts/);
  }
});

const PIECES = [
  ...'-=%[](),:_.|&#@"\'\\ \n019aBJNj',
  '--',
  'gpu',
  'now',
  'afterok',
  'USR1',
  '#SBATCH',
  '99999999999',
  '__proto__',
];
const text = fc.array(fc.constantFrom(...PIECES), { maxLength: 12 }).map((parts) => parts.join(''));
const numRuns = Number(process.env['METE_FUZZ_RUNS'] ?? 2_000);

/** A message may quote what was given, and the pieces can spell NaN. */
function expectMessage(error: unknown, ...given: string[]): void {
  if (!(error instanceof SlurmError)) throw error;

  assert.doesNotMatch(error.message, /undefined/);
  if (!given.some((one) => one.includes('NaN'))) assert.doesNotMatch(error.message, /NaN/);
}

/** A master without agents, which knows these jobs. */
const masterWith =
  (jobs: readonly object[]): MasterClient =>
  () =>
    Promise.resolve({ slaves: [], jobs });

test('a dependency is the strictest condition on each job, unless that is met already', async () => {
  const job = (number: number, ended: number | null, name = String(number)): object => ({
    number,
    name,
    ended,
    count: 1,
    indices: null,
    resources: {},
    waits_for: null,
    instances: [{ index: 0, number: number + 1, state: ended === null ? 'RUNNING' : 'SUCCEEDED' }],
  });
  const master = masterWith([job(10, null), job(20, 1), job(30, null, 'train'), job(40, 1, 'old')]);
  const read = (given: string): Promise<unknown> =>
    dependenciesOf(given, { isArray: false, namesakes: {} }, master).then(({ after }) => after);
  assert.deepEqual(await read('afterok:10:20:40,afterany:10,after:30'), { 10: 'succeeded', train: 'started' });
  assert.deepEqual(await read('afternotok:20'), { 20: 'failed' });
  await assert.rejects(read('afterok:10,afternotok:10'), /cannot both succeed and fail/);
  await assert.rejects(read('afternotok:40'), /has ended in another way/);
  await assert.rejects(read('afterok:50'), /job 50 is unknown/);
});

test('a dependency names a member by its index or its number, or the corresponding members', async () => {
  const job = { ended: null, count: 1, indices: null };
  const master = masterWith([
    { ...job, number: 10, name: '10', count: 3, indices: '2-6:2' },
    { ...job, number: 20, name: '20' },
  ]);
  const read = (given: string, isArray = true): Promise<unknown> =>
    dependenciesOf(given, { isArray, namesakes: {} }, master);

  assert.deepEqual(await read('afterok:10_4,afterany:12,aftercorr:10:20'), {
    after: { 20: 'succeeded' },
    afterInstances: [
      { job: '10', index: 4, state: 'succeeded' },
      { job: '10', index: 6, state: 'ended' },
      { job: '10' },
    ],
  });
  assert.deepEqual(await read('aftercorr:10', false), { after: { 10: 'succeeded' } });
  for (const id of ['10_3', '13', '20_0']) await assert.rejects(read(`afterok:${id}`), /is unknown/);
});

test('a random value of any option gives a job or an error with a message', async () => {
  const names = [...optionTable(sbatch.options).values()].map(({ name }) => name);
  await fc.assert(
    fc.property(fc.constantFrom(...names), text, async (name, value) => {
      const submission = { options: new Options([[name, value]]), defaultName: 'a', command: 'a', environment: {} };
      await jobOf(submission, masterWith([])).catch((error: unknown) => expectMessage(error, value));
    }),
    { numRuns },
  );
});

test('random text gives a result or an error with a message', async () => {
  const table = optionTable(sbatch.options);
  const total = { cpus: 2 };
  const nodes = [{ name: 'a', attributes: { J: 'true' }, state: 'idle', reason: '', total, used: {} }] as const;
  const flags = fc.constantFrom(...table.keys());
  await fc.assert(
    fc.property(text, text, flags, flags, (one, other, flag, second) => {
      const readers = [
        () => allocationOf(parseOptions(table, [flag, one, second, other]).options, nodes),
        () => parseOptions(table, directivesOf(`#SBATCH ${one}\n${other}`)),
        () => printRows(columnsOf([['j', 'a', 'NAME', String]], new Options([]), one), [other], new Options([])),
        () => exportedBy(one, { a: other }),
        ...[expandHosts, readTimeLimit].map((read) => () => read(one)),
        () => readJobIds([one, other]),
        () => readMoment('--begin', one, 1e9, true),
      ];
      for (const read of readers) {
        try {
          read();
        } catch (error) {
          expectMessage(error, one, other);
        }
      }
    }),
    { numRuns },
  );
});

test('the use of generic resources includes those that are idle', () => {
  assert.equal(printGres({ cpus: 8, gpus: 2, fpga: 1 }, { cpus: 1, fpga: 1 }), 'gpu:0,fpga:1');
});

test('a node that a new leader waits for is unknown, and an unreachable one is down', async () => {
  const listed = { slaves: [], recovered_slaves: [{ hostname: 'a' }], unreachable_agents: [{ hostname: 'b' }] };
  const nodes = await readNodes(() => Promise.resolve(listed));
  assert.deepEqual(
    nodes.map(({ state }) => state),
    ['unknown', 'down'],
  );
});

test('a node that is down keeps its partition and size, and is listed once after it has returned', async () => {
  const agent = { hostname: 'a', port: 5051, attributes: { partition: 'big' }, resources: { cpus: 4, mem: 64_000 } };
  const nodesWith = (slaves) => readNodes(() => Promise.resolve({ slaves, unreachable_agents: [agent] }));

  const [down] = await nodesWith([]);
  assert.deepEqual([down.state, down.attributes, down.total], ['down', agent.attributes, agent.resources]);

  const returned = await nodesWith([{ ...agent, connected: true, used_resources: {} }]);
  assert.deepEqual(
    returned.map(({ state }) => state),
    ['idle'],
  );
});
