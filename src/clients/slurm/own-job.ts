/**
 * What srun knows of the job that it runs in. Scripts may remove Slurm's variables, as Snakemake does. Those that
 * master and agent give each task say the same, so that a step still starts while the master is down.
 */
import { MeteError } from '../../base/errors.js';
import { ownValue } from '../../base/fields.js';
import type { CommandContext } from '../cli/context.js';
import { gresOf } from './allocation.js';
import { awaitJob, connect, readJobs } from './cluster.js';
import { asText, type Environment, jobUser } from './environment.js';
import { refused } from './errors.js';
import type { Options } from './options.js';
import { sizeOf } from './values.js';

/** In MB, on the largest node. Undefined if the master does not say: steps share the job's memory anyway. */
async function memoryOfJob(context: CommandContext): Promise<number | undefined> {
  try {
    const [job] = await readJobs(connect(context, 0), { number: [Number(context.environment['SLURM_JOB_ID'])] });
    return job?.instances.reduce((most, { resources = job.resources }) => Math.max(most, resources['mem'] ?? 0), 0);
  } catch (error) {
    if (error instanceof MeteError) return undefined;
    throw error;
  }
}

/** The caller's environment, with the variables that describe the allocation. Removed defaults of options stay away. */
export async function ownJobVariables(options: Options, context: CommandContext): Promise<Environment> {
  const { environment } = context;
  const hosts = environment['METE_HOSTS'] ?? environment['METE_HOST'];
  const hasMemory = Object.keys(environment).some((name) => name.startsWith('SLURM_MEM_PER_'));

  const restored = asText({
    SLURM_JOB_NODELIST: hosts,
    SLURM_NODELIST: hosts,
    SLURM_JOB_NUM_NODES: hosts?.split(',').length,
    SLURM_JOB_CPUS_PER_NODE: environment['METE_HOST_CPUS'] ?? environment['METE_CPUS'],
    SLURM_GPUS_ON_NODE: environment['METE_ASSIGNED_GPUS_NUMBERS']?.match(/[^,]+/g)?.length,
    SLURM_MEM_PER_NODE: !hasMemory && sizeOf(options, 'mem') ? await memoryOfJob(context) : undefined,
    SLURM_JOB_USER: jobUser(environment),
    SLURM_RESTART_COUNT: environment['METE_RESTARTS'],
  });
  return { ...restored, ...environment };
}

/** Refuses a step with more of a generic resource than its job has. The job's variables describe only its GPUs. */
export async function checkGres(options: Options, context: CommandContext): Promise<void> {
  const wanted = Object.entries(gresOf(options).amounts).filter(([name]) => name !== 'gpus');
  if (wanted.length === 0) return;

  const number = Number(context.environment['SLURM_JOB_ID']);
  const resources = await awaitJob(connect(context, Infinity), number, (job) => job.resources);
  for (const [name, amount] of wanted) {
    const held = ownValue(resources, name) ?? 0;
    if (amount > held) throw refused('--gres', options.get('gres')!, `the job has ${name}:${held} on a node`);
  }
}
