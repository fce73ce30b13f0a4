/** The options and variables of sacct. */
import type { OptionSpecs, VariableSpecs } from './option-table.js';
import { LIST_OPTIONS, NO_FEDERATION, TIME_VARIABLES } from './shared-options.js';

const NO_FILTER = 'there is no such filter; print the field, and filter the lines';
const NOT_RECORDED = 'the history does not record it';

export const SACCT_OPTIONS = {
  ...LIST_OPTIONS,
  accounts: { short: 'A', aliases: ['account'], value: 'ROLES', help: 'only jobs of these roles' },
  allocations: { short: 'X', help: 'omit the line of the script' },
  allusers: { short: 'a', help: 'jobs of all users' },
  array: { help: 'one line for each member of an array' },
  brief: { short: 'b', help: 'only JobID, State and ExitCode' },
  delimiter: { value: 'TEXT', help: 'what separates parsable fields; default: |' },
  duplicates: { short: 'D', help: 'warn if a listed job was requeued, since only its last run is known' },
  endtime: { short: 'E', value: 'TIME', help: 'the end of the period' },
  format: { short: 'o', aliases: ['fields'], value: 'FIELDS', help: 'the columns, such as JobID,State%20' },
  helpformat: { short: 'e', help: 'list the fields' },
  jobs: { short: 'j', value: 'JOBS', help: 'only these jobs' },
  long: { short: 'l', help: 'more columns' },
  name: { value: 'NAMES', help: 'only jobs with these names' },
  noconvert: { help: 'print sizes in megabytes' },
  nodelist: { short: 'N', value: 'HOSTS', help: 'only jobs on these nodes' },
  noheader: { short: 'n', help: 'omit the header' },
  parsable: { short: 'p', help: 'end each field with the delimiter' },
  parsable2: { short: 'P', help: 'put the delimiter between the fields' },
  partition: { short: 'r', value: 'NAMES', help: 'only jobs of these partitions' },
  qos: { short: 'q', value: 'NAMES', help: 'only jobs with these values of --qos' },
  starttime: { short: 'S', value: 'TIME', help: 'the start of the period; default: midnight' },
  state: { short: 's', value: 'STATES', help: 'only jobs that were in one of these states during the period' },
  units: { value: 'K|M|G|T|P', help: 'print sizes in this unit' },
  user: { short: 'u', aliases: ['uid'], value: 'USERS', help: 'only jobs of these users; default: yours' },

  allclusters: { short: 'L', ignored: NO_FEDERATION },
  'expand-patterns': { ignored: 'patterns in file names are always expanded' },
  'use-local-uid': { ignored: 'all machines share their user ids' },

  associations: { short: 'x', value: 'IDS', refused: 'use --accounts and --user' },
  'batch-script': { short: 'B', refused: NOT_RECORDED },
  completion: { short: 'c', refused: 'sacct reads only the history' },
  constraints: { short: 'C', value: 'FEATURES', refused: NO_FILTER },
  'env-vars': { refused: NOT_RECORDED },
  file: { short: 'f', value: 'FILE', refused: 'sacct reads only the history' },
  flags: { short: 'F', value: 'FLAGS', refused: NOT_RECORDED },
  group: { short: 'g', aliases: ['gid'], value: 'GROUPS', refused: NO_FILTER },
  ncpus: { short: 'I', value: 'MIN[-MAX]', refused: NO_FILTER },
  nnodes: { short: 'i', value: 'MIN[-MAX]', refused: NO_FILTER },
  reason: { short: 'R', value: 'REASONS', refused: NO_FILTER },
  'timelimit-max': { short: 'K', value: 'TIME', refused: NO_FILTER },
  'timelimit-min': { short: 'k', value: 'TIME', refused: NO_FILTER },
  truncate: { short: 'T', refused: 'times are not cut to the period; mete history has the use in a period' },
  wckeys: { short: 'W', value: 'KEYS', refused: NO_FILTER },
  'whole-hetjob': { value: 'yes|no', isOptional: true, ignored: 'mete has no heterogeneous jobs' },
} as const satisfies OptionSpecs;

export const SACCT_VARIABLES: VariableSpecs<typeof SACCT_OPTIONS> = {
  ...TIME_VARIABLES,
  SACCT_FORMAT: { help: 'the columns without --format, --brief and --long' },
};
