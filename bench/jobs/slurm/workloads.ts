/** The work that Slurm and mete both get through Slurm's commands, and the tools that submit it. */
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { packageFolder } from '../../../src/base/package-folder.js';
import { installPython, pythonIn } from '../../agent/command-tasks/peers/packages.js';
import { outputOf, timeProgram } from '../../agent/command-tasks/peers/programs.js';
import { duration } from '../../harness/numbers.js';
import { summarize } from '../../harness/statistics.js';

const JOBS = Number(process.env['METE_SLURM_JOBS'] ?? 40);
const ARRAY = 10 * JOBS;
/** 0 leaves the workflows out. */
const WORKFLOW_JOBS = Number(process.env['METE_WORKFLOW_JOBS'] ?? 16);
/** Of each of the two nodes. */
export const CPUS = 4;
const STARTS = 15;
const SNAKEMAKE_VERSION = '8.30.0';

export const ROWS = {
  array: `an array of ${ARRAY}`,
  singles: `${JOBS} calls of \`sbatch\`, until all jobs have ended`,
  snakemake: `Snakemake ${SNAKEMAKE_VERSION}, ${WORKFLOW_JOBS} jobs of one cpu`,
  snakemakeNodes: 'the same with a whole node for each job',
  nextflow: `Nextflow, ${WORKFLOW_JOBS} jobs`,
  sbatch: '`sbatch`',
  squeue: '`squeue`',
  node: '`node -e 0`',
} as const;

/** Milliseconds. */
export type Sample = Partial<Record<keyof typeof ROWS, number>>;

type Files = Readonly<Record<string, string>>;

/**
 * A job starts Snakemake twice, which keeps a core busy. With a whole node, each has a core of its own. This version of
 * the plugin ignores its flag for the pause before the first check of the jobs, and would wait for 40 s.
 */
const snakefileOf = (cpus: number): string => `
from snakemake_executor_plugin_slurm import common_settings
common_settings.init_seconds_before_status_checks = 2

rule all:
    input: expand("done/{n}", n=range(${WORKFLOW_JOBS}))

rule job:
    output: "done/{n}"
    resources: runtime=10, mem_mb=500, cpus_per_task=${cpus}
    shell: "touch {output}"
`;

const PIPELINE = `
process job {
    memory '500 MB'
    input: val n
    script: "touch $launchDir/done/$n"
}

workflow { job(Channel.of(1..${WORKFLOW_JOBS})) }
`;

/** Both tools poll often, and submit as fast as they can. Otherwise their pauses would hide the scheduler. */
const SNAKEMAKE_FLAGS = [
  '--executor',
  'slurm',
  '--jobs',
  '50',
  '--max-jobs-per-timespan',
  '1000/1s',
  '--seconds-between-status-checks',
  '2',
];
const NEXTFLOW_CONFIG = "process.executor = 'slurm'\nexecutor { queueSize = 50; pollInterval = '1 sec' }\n";

const OPENED = ['lang', 'io', 'nio', 'net', 'util', 'util.concurrent.locks', 'util.concurrent.atomic', 'nio.file.spi'];
const JAVA_FLAGS = [...OPENED.map((name) => `java.${name}`), 'sun.nio.ch', 'sun.nio.fs'].map(
  (name) => `--add-opens=java.base/${name}=ALL-UNNAMED`,
);

export function installWorkflowTools(directory: string): string {
  if (WORKFLOW_JOBS === 0) return '';
  // Each job starts Snakemake twice. Version 9.27 takes three times as long to start, which would hide the scheduler.
  installPython(directory, `snakemake==${SNAKEMAKE_VERSION}`);
  installPython(directory, 'snakemake-executor-plugin-slurm==0.15.1');
  const pom = join(packageFolder(), 'test/clients/slurm/real/pom.xml');
  const jars = join(directory, 'nextflow');
  const goal = ['dependency:copy-dependencies', `-DoutputDirectory=${jars}`];
  if (!existsSync(jars)) outputOf('mvn', ['-q', '-f', pom, ...goal]);
  return '';
}

/** `installed`: the directory of the tools. `env` has Slurm's commands in its PATH. */
export async function measureAll(installed: string, directory: string, env: NodeJS.ProcessEnv): Promise<Sample> {
  const timeIn = (name: string, files: Files, line: readonly string[]): Promise<number> => {
    const cwd = join(directory, name);
    mkdirSync(join(cwd, 'done'), { recursive: true });
    for (const [file, text] of Object.entries(files)) writeFileSync(join(cwd, file), text);
    const PATH = `${dirname(pythonIn(installed))}:${env['PATH']}`;
    return timeProgram(line[0] ?? '', line.slice(1), { cwd, env: { ...env, PATH, NXF_OFFLINE: 'true' } });
  };
  /** Each job leaves a file. */
  const checked = async (jobs: number, name: string, files: Files, line: string[]): Promise<number> => {
    const ms = await timeIn(name, files, line);
    const done = readdirSync(join(directory, name, 'done')).length;
    if (done !== jobs) throw new Error(`${name}: ${done} of ${jobs} jobs have run`);
    console.error(`  ${name}: ${duration(ms, 'ms')}`);
    return ms;
  };
  const sbatch = 'sbatch --mem=100 -o /dev/null';

  // Slurm's `sbatch --wait` pauses for up to 32 s between its checks.
  const wait = 'while [ -n "$(squeue -h)" ]; do sleep 0.2; done';
  const array = `${sbatch} --array=1-${ARRAY} --wrap ': >done/$SLURM_ARRAY_TASK_ID'; ${wait}`;
  const singles = `for n in $(seq ${JOBS}); do ${sbatch} --wrap ": >done/$n"; done; ${wait}`;
  const sample: Sample = {
    array: await checked(ARRAY, 'array', {}, ['sh', '-ec', array]),
    singles: await checked(JOBS, 'singles', {}, ['sh', '-ec', singles]),
  };
  if (WORKFLOW_JOBS > 0) {
    const snakemake = ['snakemake', ...SNAKEMAKE_FLAGS];
    sample.snakemake = await checked(WORKFLOW_JOBS, 'snakemake', { Snakefile: snakefileOf(1) }, snakemake);
    sample.snakemakeNodes = await checked(WORKFLOW_JOBS, 'nodes', { Snakefile: snakefileOf(CPUS) }, snakemake);

    const java = ['java', ...JAVA_FLAGS, '-cp', `${installed}/nextflow/*`];
    const nextflow = [...java, 'nextflow.cli.Launcher', 'run', 'main.nf'];
    const files = { 'main.nf': PIPELINE, 'nextflow.config': NEXTFLOW_CONFIG };
    sample.nextflow = await checked(WORKFLOW_JOBS, 'nextflow', files, nextflow);
  }
  const starts = { sbatch: ['sbatch', '--hold', '--wrap', 'true'], squeue: ['squeue'], node: ['node', '-e', '0'] };
  for (const [name, line] of Object.entries(starts)) {
    const times: number[] = [];
    while (times.length < STARTS) times.push(await timeIn('starts', {}, line));
    sample[name as keyof typeof starts] = summarize(times).median;
  }
  return sample;
}
