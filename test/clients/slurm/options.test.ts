/** Options and variables that could change a result take effect, or are refused with a reason. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import type { SlurmCommand } from '../../../src/clients/slurm/command.js';
import { COMMANDS } from '../../../src/clients/slurm/commands.js';
import { directivesOf, foreignDirectiveIn } from '../../../src/clients/slurm/directives.js';
import { helpOf, optionsIn } from '../../../src/clients/slurm/help.js';
import { loginEnvironment } from '../../../src/clients/slurm/login-environment.js';
import { optionTable, spellingsOf } from '../../../src/clients/slurm/option-table.js';
import { type Options, parseOptions, withVariables } from '../../../src/clients/slurm/options.js';
import { sbatch } from '../../../src/clients/slurm/sbatch.js';
import { checkStep } from '../../../src/clients/slurm/srun-options.js';
import { srun } from '../../../src/clients/slurm/srun.js';
import { jobOf } from '../../../src/clients/slurm/submit.js';

const directory = mkdtempSync(join(tmpdir(), 'mete-options-'));
after(() => rmSync(directory, { recursive: true }));

const IN_JOB = { SLURM_JOB_ID: '7', MESOS_SANDBOX: '/sandbox', SLURM_JOB_NUM_NODES: '2' };

function optionsOf(command: SlurmCommand, line: string, environment = {}): Options {
  const table = optionTable(command.options);
  const { options } = parseOptions(table, line.split(' '));
  return withVariables(options, command.variables ?? {}, table, environment);
}

function jobFor(line: string): ReturnType<typeof jobOf> {
  const submission = { options: optionsOf(sbatch, line), defaultName: 'a', command: 'a', environment: {} };
  return jobOf(submission, () => Promise.resolve({ slaves: [], jobs: [] }));
}

test('no two options of a command share a spelling, and its help names each', async () => {
  for (const [name, [, load]] of COMMANDS) {
    const command = await load();
    const spellings = Object.entries(command.options).flatMap(([key, spec]) => spellingsOf({ name: key, ...spec }));
    assert.deepEqual(spellings, [...new Set(spellings)]);

    const help = helpOf(name, command, 80);
    for (const option of optionsIn(optionTable(command.options))) assert.match(help, RegExp(`--${option.name}\\b`));
    assert.ok(help.split('\n').every((line) => line.length <= 80));
  }
});

test('a refused option or variable names its reason', () => {
  assert.throws(() => optionsOf(sbatch, '--reserv=a'), /--reservation is not supported: mete has no reservations/);
  assert.throws(() => optionsOf(srun, '-n1', { SLURM_TASK_PROLOG: 'a' }), /SLURM_TASK_PROLOG .* unset the variable/);
  assert.throws(() => optionsOf(srun, '-n1', { SLURM_HOSTFILE: 'a' }), /cannot be placed by a file/);
  assert.doesNotThrow(() => optionsOf(sbatch, '-n1', { SBATCH_RESERVATION: '', SBATCH_SPREAD_JOB: 'no' }));
});

test('values that mete cannot meet are refused, and their harmless ones are accepted', () => {
  for (const line of ['--propagate', '--propagate=STACK', '-i in', '--requeue=expedite', '-m block,Pack', '-o %5S']) {
    assert.throws(() => optionsOf(sbatch, line), RegExp(`^Error: --\\w+ "`), line);
  }
  assert.throws(() => optionsOf(srun, '--propagate=NONE'), /always get the limits/);
  assert.doesNotThrow(() => optionsOf(sbatch, '--propagate=NONE -i /dev/null -m block,NoPack -o %%S -e \\%S'));
});

test('a step gets no more memory than its job has', () => {
  const job = { ...IN_JOB, SLURM_MEM_PER_NODE: '1024' };
  const check = (line) => checkStep({ options: optionsOf(srun, line), operands: ['a'] }, job);
  assert.throws(() => check('--mem 2G'), /the job has only 1G on a node/);
  for (const line of ['--mem 1G', '--mem 0']) assert.doesNotThrow(() => check(line));
});

test('srun refuses the parts of a heterogeneous step, and features among the nodes of a job', () => {
  const options = optionsOf(srun, '-C fast');
  assert.throws(() => checkStep({ options, operands: ['a', ':', 'b'] }, {}), /no heterogeneous jobs/);
  assert.throws(() => checkStep({ options, operands: ['a'] }, IN_JOB), /use --nodelist/);
  assert.doesNotThrow(() => checkStep({ options, operands: ['a'] }, {}));
});

test('the variables that describe a job set options of srun only outside of one', () => {
  const variables = { SLURM_NPROCS: '2', SLURM_NTASKS: '4', SLURM_STDOUTMODE: 'old', SRUN_OUTPUT: 'new' };
  const read = (options: Options): unknown => [options.get('ntasks'), options.get('output')];
  assert.deepEqual(read(optionsOf(srun, '-l', variables)), ['4', 'new']);
  assert.deepEqual(read(optionsOf(srun, '-n1', variables)), ['1', 'new']);
  assert.deepEqual(read(optionsOf(srun, '-l', { ...variables, ...IN_JOB })), [undefined, 'new']);
});

test('a list of hosts may be a file', () => {
  const file = join(directory, 'hosts');
  writeFileSync(file, 'n[1-2] # a rack\nn2,gpu\n');
  assert.equal(optionsOf(sbatch, `-x ${file}`).get('exclude'), 'n1,n2,gpu');
  assert.equal(optionsOf(sbatch, `-F ${file}`).get('nodelist'), 'n1,n2,gpu');
  assert.throws(() => optionsOf(sbatch, `-x ${file}s`), /ENOENT/);
});

test('sockets, cores and threads multiply the default number of tasks', async () => {
  const tasksOf = async (line: string): Promise<unknown> => (await jobFor(line)).env?.['SLURM_NTASKS'];
  assert.equal(await tasksOf('-N2 --sockets-per-node=2 --cores-per-socket=3'), '12');
  assert.equal(await tasksOf('-N1 -B *:4:2'), '8');
  assert.equal(await tasksOf('-N2 -n2 -B 2:4'), '2');
  assert.equal(await tasksOf('--cores-per-socket=4'), undefined);
});

test('--no-kill is refused for a job on several nodes', async () => {
  await assert.rejects(jobFor('-N2 -k'), /--no-kill is not supported/);
  assert.equal((await jobFor('-N2 --no-kill=off')).count, 2);
  assert.equal((await jobFor('-k')).count, undefined);
});

test('directives of other schedulers are found, and the old word of Slurm is read', () => {
  assert.equal(foreignDirectiveIn('#!/bin/sh\n#PBS is not used\n#PBS -t 1-9\ntrue'), '#PBS -t 1-9');
  assert.equal(foreignDirectiveIn('#!/bin/sh\ntrue\n#BSUB -n 2'), undefined);
  assert.deepEqual(directivesOf('#!/bin/sh\n#SLURM settings\n#SLURM -n 2\n'), ['-n', '2']);
});

test('--get-user-env has the variables of a login shell', { skip: process.platform !== 'linux' && 'env -0' }, () => {
  writeFileSync(join(directory, '.profile'), 'echo Welcome; export FROM_PROFILE="a=b\nc"\n');
  const variables = loginEnvironment({ HOME: directory, SHELL: '/bin/sh', OF_CALLER: '1' });
  assert.equal(variables['FROM_PROFILE'], 'a=b\nc');
  assert.equal(variables['OF_CALLER'], undefined);
  assert.throws(() => loginEnvironment({ SHELL: '/missing' }), /login shell \/missing has failed/);
});
