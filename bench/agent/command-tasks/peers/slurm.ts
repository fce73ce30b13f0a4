/** Slurm on one node: a job array, configured as its guide for high throughput recommends. */
import { setTimeout as sleep } from 'node:timers/promises';
import { installSlurm, startSlurm } from '../../../jobs/slurm/real-slurm.js';
import type { Peer } from './peer.js';
import { outputOf, timeProgram } from './programs.js';

const POLL_MS = 100;
/** More than the machine has, so that the scheduler, which runs every few seconds, starts many jobs each time. */
const PROCESSORS = 256;

/** Resolves when all jobs of an array have ended. */
async function runArray(commands: number, directory: string, env: NodeJS.ProcessEnv): Promise<number> {
  const startMs = performance.now();
  const array = ['--parsable', `--array=1-${commands}`, '--output=/dev/null', '--wrap=true'];
  const id = outputOf('sbatch', array, { env, cwd: directory }).trim();
  while (outputOf('squeue', ['--noheader', `--jobs=${id}`], { env }) !== '') await sleep(POLL_MS);
  const tookMs = performance.now() - startMs;
  const jobs = outputOf('scontrol', ['--oneliner', 'show', 'job', id], { env }).trim().split('\n');
  const succeeded = jobs.filter((job) => /JobState=COMPLETED .*ExitCode=0:0/.test(job)).length;
  if (succeeded !== commands) throw new Error(`${succeeded} of ${commands} jobs succeeded`);
  return tookMs;
}

export const slurm: Peer = {
  title: 'Slurm',
  commands: 100,
  install: installSlurm,
  start: async (directory, workDirectory) => {
    const env = await startSlurm(directory, workDirectory, { nodes: { n1: `CPUs=${PROCESSORS}` } });
    return {
      run: (commands) => runArray(commands, workDirectory, env),
      submitOne: () => timeProgram('srun', ['true'], { env, cwd: workDirectory }),
    };
  },
};
