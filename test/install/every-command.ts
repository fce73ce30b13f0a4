/** Runs each command and each benchmark problem once. A command loads its modules and data only when it runs. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Command } from 'commander';
import type { Problem } from '../../bench/harness/problem.js';
import { ROOT } from '../../scripts/lib/process.mjs';
import { GROUPS } from '../../src/clients/cli/program.js';
import { makeImage, NEEDS_ROOT, writeLayout } from '../containers/images/fixtures.js';
import { endOf } from '../e2e/ground.js';
import type { InstalledProgram } from './installed-program.js';

/** Arguments that must succeed, or arguments with the output of their expected failure. */
type Line = string | readonly [line: string, failure: RegExp];

const JOBS: readonly Line[] = [
  'run pi --tasks 2',
  'execute --command true',
  'apply --yes web.json',
  'wait web',
  'jobs',
  'job web',
  'services',
  'status web',
  'why web',
  'logs web',
  'exec web -- true',
  'files web',
  'signal CONT web',
  'apply --yes changed.json',
  'wait web',
  'rollback web',
  'restart web',
  'wait web',
  'kill web',
  'scale web 2',
  'stop web',
  'run --name sweep --count 2 --detach -- false',
  ['wait sweep', /failed/],
  'retry sweep',
  'run --name long --detach -- sleep 600',
  'hold long',
  'release long',
  'requeue sweep',
  'sim what-if --add-agents 1*cpus:1;mem:128',
  'delete web sweep long',
  ...['link bin', 'srun true', 'sbatch --hold --job-name held --wrap true'].map((words) => `slurm ${words}`),
  ...['squeue', 'scancel --name held', 'sacct', 'sinfo', 'sshare'].map((words) => `slurm ${words}`),
  ...['slurm scontrol show nodes', 'slurm sacctmgr show account'],
  'history',
];

const CLUSTER: readonly Line[] = [
  ...['state', 'frameworks', 'tasks', 'offers', 'masters', 'roles', 'permissions'],
  ...['quota set ads --limit cpus:1', 'quota show', 'quota remove ads'],
  ...['weight set ads 2', 'weight show'],
  ...['reserve add S0 db disk:100', 'reserve show'],
  ...['volume create S0 db data 10MB', 'volume show', 'volume destroy S0 data', 'reserve remove S0 db disk:100'],
  ['volume use db.0.m5x2k1aa', /no (such )?job/],
  ...['maintenance schedule S0 --duration 1hrs', 'maintenance show', 'maintenance cancel S0'],
  ...['agent deactivate S0', 'agent reactivate S0', 'agent drain --yes S0'],
  ['agent resolve --yes S0 --keep 127.0.0.1', /claim/],
  'agent mark-gone --yes S1',
  ...['maintenance schedule S0 --duration 1hrs', 'maintenance start S0', 'maintenance stop 127.0.0.1'],
];

const STORED: readonly Line[] = [
  ...['show', 'check', 'backup today.backup'].map((verb) => `registry ${verb} --work-dir master`),
  'registry restore today.backup --work-dir restored',
  'replay master.journal',
];

const SHORT_TURNS = '--path bulk --agents 20 --rate 100 --repeats 1 --seconds 1';

const TOOLS: readonly Line[] = [
  'start --once --port 0',
  'demo --agents 10 --frameworks 2',
  'bench --agents 20 --quick --processes 1 --json bench.json',
  'bench compare bench.json bench.json',
  `bench capacity ${SHORT_TURNS} --in-flight 100`,
  `bench curves ${SHORT_TURNS} --steps 1 --contender native --svg curves.svg`,
  'load run --agents 10 --tasks 100 --warm-up 0 --json load.json',
  'load compare load.json load.json --html load.html',
  'load trace trace.csv --agents 1*cpus:2;mem:1024',
  "load max --agents 10 --rate 2 --warm-up 0 --step 1secs --task-length 10ms --until 'masterCpus > 0' --allow-overload",
  'sim faults --runs 1',
  'sim scenario scenario.txt',
  'sim workload',
  'sim load steady --agents 10 --rate 10',
  'sim synthetic --tasks 20 --agents 2 --html sim.html',
  'sim trace trace.csv --agents 1*cpus:2;mem:1024',
  ...['certs init', 'certs issue ops', 'certs password admin', 'certs revoke ops', 'certs rotate trust'],
  'certs hash ops --secret-file password.txt',
  ...['completion bash', 'version --verbose', 'help connection'],
];

const contextLines = (master: string): string[] =>
  [`set here --master ${master}`, 'use here', 'list', 'show', 'remove here'].map((words) => `context ${words}`);

/** `invitation` is the command that `mete invite ann` has printed. */
const memberLines = (invitation: string): string[] => [
  `${invitation.replace('mete ', '')} --name joined`,
  ...['context remove joined', 'members', 'revoke ann', 'ui'],
];

const imageLines = (image: string): string[] =>
  [`pull ${image}`, 'list', `inspect ${image}`, `remove ${image}`, 'prune'].map(
    (words) => `image ${words} --work-dir agent`,
  );

function writeInputs(mete: InstalledProgram): void {
  const service = { name: 'web', restart: 'always', command: 'echo ready; sleep 600' };
  mete.write('web.json', JSON.stringify(service));
  mete.write('changed.json', JSON.stringify({ ...service, command: 'sleep 600' }));
  mete.write('trace.csv', 'submit,start,finish,user,task,cpu,mem\n0,0,1,ann,a,1,64\n');
  mete.write('scenario.txt', readFileSync(join(ROOT, 'test/scenarios/agent-lost.txt'), 'utf8'));
  mete.write('password.txt', 'a password for this test');

  const emptyArchive = Buffer.alloc(1024);
  writeLayout(join(mete.ground.directory, 'layout'), { 1: makeImage([emptyArchive]) });
}

/** Returns the lines that ended otherwise than expected, with their output. */
async function runLines(mete: InstalledProgram, lines: readonly Line[]): Promise<string[]> {
  const unexpected: string[] = [];
  for (const entry of lines) {
    const [line, failure] = typeof entry === 'string' ? [entry] : entry;
    const { code, stdout, stderr } = await mete.run(line);

    const isExpected = failure === undefined ? code === 0 : code !== 0 && failure.test(stdout + stderr);
    if (!isExpected) unexpected.push(`mete ${line}: exit code ${code}\n${stdout}${stderr}`);
  }
  return unexpected;
}

/** The commands and subcommands in the help, such as `quota set`. */
async function commandNames(): Promise<string[]> {
  const program = new Command();
  for (const { load } of GROUPS) (await load())(program, { env: {} }, () => undefined);

  const namesBelow = (parent: Command): string[] =>
    parent
      .createHelp()
      .visibleCommands(parent)
      .filter((command) => command.name() !== 'help')
      .flatMap((command) => [command.name(), ...namesBelow(command).map((name) => `${command.name()} ${name}`)]);
  return namesBelow(program);
}

export async function runEveryCommand(mete: InstalledProgram): Promise<void> {
  writeInputs(mete);
  const master = await mete.deploy();
  const unexpected = await runLines(mete, [...JOBS, ...contextLines(mete.env['METE_MASTER'])]);

  await mete.serve('agent --ip 127.0.0.1 --port 0 --work-dir second');
  unexpected.push(...(await runLines(mete, CLUSTER)));
  unexpected.push(...(await runLines(mete, memberLines(await mete.succeed('invite ann')))));

  master.child.kill();
  await endOf(master, 'the master');
  delete mete.env['METE_MASTER'];

  const images = imageLines(`oci:${mete.ground.directory}/layout:1`);
  unexpected.push(...(await runLines(mete, [...STORED, ...TOOLS, ...(NEEDS_ROOT === false ? images : [])])));
  await mete.serve('up --agents 1 --port 0');

  for (const name of await commandNames()) {
    const isCovered = [...mete.lines, ...images].some((line) => `${line} `.startsWith(`${name} `));
    if (!isCovered) unexpected.push(`mete ${name} has no line in this test`);
  }
  assert.ok(unexpected.length === 0, unexpected.join('\n'));
}

/** Runs all contenders, with the numbers of the problem's first tiny size. */
export async function runProblem(mete: InstalledProgram, { name, scales }: Problem): Promise<void> {
  const sizes = Object.entries(scales.tiny[0].size)
    .filter(([, value]) => Number.isInteger(value) && value > 0)
    .map(([parameter, value]) => `--size ${parameter}=${value}`);

  await mete.succeed(`bench ${name} --quick ${sizes.join(' ')} --repeats 1 --processes 1 --json a.json --html a.html`);
  const { runs, absent } = JSON.parse(mete.read('a.json'));
  assert.ok(runs.length > 0, JSON.stringify(absent));
}
