/** The options and variables of scancel. */
import type { OptionSpecs, VariableSpecs } from './option-table.js';
import { CLUSTERS, NO_BURST_BUFFERS, NO_FEDERATION, NO_RESERVATIONS, readHostsOf } from './shared-options.js';

export const SCANCEL_OPTIONS = {
  account: { short: 'A', value: 'ROLE', help: 'only jobs of this role' },
  batch: { short: 'b', help: 'send the signal only to the script' },
  clusters: CLUSTERS,
  full: { short: 'f', help: 'send the signal to all processes of the job' },
  me: { help: 'only your jobs' },
  name: { short: 'n', aliases: ['jobname'], value: 'NAME', help: 'only jobs with this name' },
  nodelist: { short: 'w', value: 'HOSTS', help: 'only jobs on these nodes', read: readHostsOf('nodelist') },
  partition: { short: 'p', value: 'NAME', help: 'only jobs of this partition' },
  qos: { short: 'q', value: 'NAME', help: 'only jobs with this value of --qos' },
  quiet: { short: 'Q', help: 'do not report jobs that have ended' },
  signal: { short: 's', value: 'SIGNAL', help: 'send this to the tasks of srun, instead of cancelling the job' },
  state: { short: 't', value: 'STATE', help: 'only jobs in this state' },
  user: { short: 'u', value: 'USER', help: 'only jobs of this user' },
  verbose: { short: 'v', help: 'name each job, and report those that are unknown or have ended' },

  cron: { short: 'c', ignored: 'mete has no scrontab' },
  ctld: { ignored: 'requests always go to the master' },
  hurry: { short: 'H', ignored: NO_BURST_BUFFERS },

  'admin-comment': { value: 'TEXT', refused: 'a job has no such comment' },
  interactive: { short: 'i', refused: 'list the jobs with squeue first' },
  reservation: { short: 'R', value: 'NAME', refused: NO_RESERVATIONS },
  sibling: { value: 'CLUSTER', refused: NO_FEDERATION },
  wckey: { value: 'KEY', refused: 'list the jobs with squeue -O jobid,wckey first' },
} as const satisfies OptionSpecs;

export const SCANCEL_VARIABLES: VariableSpecs<typeof SCANCEL_OPTIONS> = {
  SCANCEL_ACCOUNT: 'account',
  SCANCEL_BATCH: 'batch',
  SCANCEL_FULL: 'full',
  SCANCEL_INTERACTIVE: 'interactive',
  SCANCEL_NAME: 'name',
  SCANCEL_PARTITION: 'partition',
  SCANCEL_QOS: 'qos',
  SCANCEL_STATE: 'state',
  SCANCEL_USER: 'user',
  SCANCEL_VERBOSE: 'verbose',
  SCANCEL_WCKEY: 'wckey',
  SLURM_CLUSTERS: 'clusters',
};
