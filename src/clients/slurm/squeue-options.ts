/** The options and variables of squeue. */
import type { OptionSpecs, VariableSpecs } from './option-table.js';
import {
  HIDDEN_PARTITIONS,
  LIST_OPTIONS,
  NO_FEDERATION,
  NO_LICENSES,
  NO_RESERVATIONS,
  TIME_VARIABLES,
} from './shared-options.js';

export const SQUEUE_OPTIONS = {
  ...LIST_OPTIONS,
  ...HIDDEN_PARTITIONS,
  account: { short: 'A', value: 'ROLES', help: 'only jobs of these roles' },
  array: { short: 'r', help: 'one line for each member of an array' },
  format: { short: 'o', value: 'FORMAT', help: "the columns by letters, such as '%.9i %j'; %all prints all" },
  Format: { short: 'O', value: 'FIELDS', help: 'the columns by names, such as jobid:9,name' },
  jobs: { short: 'j', value: 'JOBS', isOptional: true, help: 'only these jobs' },
  long: { short: 'l', help: 'more columns' },
  me: { help: 'only your jobs' },
  name: { short: 'n', value: 'NAMES', help: 'only jobs with these names' },
  noconvert: { help: 'print sizes in megabytes' },
  nodelist: { short: 'w', aliases: ['nodes'], value: 'HOSTS', help: 'only jobs on these nodes' },
  noheader: { short: 'h', help: 'omit the header' },
  'only-job-state': { help: 'print only ids and states' },
  partition: { short: 'p', value: 'NAMES', help: 'only jobs of these partitions' },
  qos: { short: 'q', value: 'NAMES', help: 'only jobs with these values of --qos' },
  sort: { short: 'S', value: 'LETTERS', help: 'the order, such as P,-t' },
  start: { help: 'list waiting jobs with their planned start' },
  states: { short: 't', value: 'STATES', help: 'only jobs in these states, or all; default: PD,R,CG' },
  user: { short: 'u', aliases: ['users'], value: 'USERS', help: 'only jobs of these users' },

  'expand-patterns': { ignored: 'patterns in file names are always expanded' },
  sibling: { ignored: NO_FEDERATION },

  iterate: { short: 'i', value: 'SECONDS', refused: 'use watch squeue' },
  licenses: { short: 'L', value: 'NAMES', refused: NO_LICENSES },
  notme: { refused: 'name the users with --user' },
  priority: { short: 'P', refused: 'a job has one line for all its partitions; use --sort -Q' },
  reservation: { short: 'R', value: 'NAMES', refused: NO_RESERVATIONS },
  'running-over': { value: 'TIME', refused: 'use --sort M' },
  'running-under': { value: 'TIME', refused: 'use --sort M' },
  steps: { short: 's', value: 'STEPS', isOptional: true, refused: 'steps are not recorded' },
} as const satisfies OptionSpecs;

export const SQUEUE_VARIABLES: VariableSpecs<typeof SQUEUE_OPTIONS> = {
  ...TIME_VARIABLES,
  SLURM_CLUSTERS: 'clusters',
  SQUEUE_ACCOUNT: 'account',
  SQUEUE_ARRAY: 'array',
  SQUEUE_FORMAT2: 'Format',
  SQUEUE_FORMAT: 'format',
  SQUEUE_LICENSES: 'licenses',
  SQUEUE_NAMES: 'name',
  SQUEUE_PARTITION: 'partition',
  SQUEUE_PRIORITY: 'priority',
  SQUEUE_QOS: 'qos',
  SQUEUE_SORT: 'sort',
  SQUEUE_STATES: 'states',
  SQUEUE_USERS: 'user',
};
