/** Options, variables and reasons that several commands have. */
import { hostsOrFile } from './hostlist.js';
import type { GivenOption, OptionSpec, OptionSpecs, VariableSpecs } from './option-table.js';

export const NO_FEDERATION = 'there is one cluster';
export const NO_RESERVATIONS = 'mete has no reservations by name';
export const NO_LICENSES = 'mete has no licenses; use --gres for a resource of nodes';
export const NO_BURST_BUFFERS = 'mete has no burst buffers';
export const NO_DETAILS = 'it only adds log messages';

/** Reads the value of an option that takes hosts, or a file of hosts. */
export function readHostsOf(name: string): (value: string) => GivenOption[] {
  return (value) => [[name, hostsOrFile(value)]];
}

export const CLUSTERS: OptionSpec = {
  short: 'M',
  aliases: ['cluster'],
  value: 'NAME',
  help: 'only mete or all; METE_CONTEXT selects another cluster',
};

/** Of the commands that list something. */
export const LIST_OPTIONS = {
  clusters: CLUSTERS,
  federation: { ignored: NO_FEDERATION },
  local: { ignored: NO_FEDERATION },
  verbose: { short: 'v', ignored: NO_DETAILS },
  json: { value: 'PARSER', isOptional: true, refused: 'use mete jobs --json or mete agents --json' },
  yaml: { value: 'PARSER', isOptional: true, refused: 'use mete jobs --json or mete agents --json' },
} as const satisfies OptionSpecs;

/** Of the commands that print times. */
export const TIME_VARIABLES = {
  SLURM_TIME_FORMAT: { help: 'the form of times: standard, relative, or a format of strftime such as %s' },
} as const satisfies VariableSpecs;

export const HIDDEN_PARTITIONS = {
  all: { short: 'a', ignored: 'no partition is hidden' },
  hide: { ignored: 'no partition is hidden' },
} as const satisfies OptionSpecs;

/** Of sbatch and srun. */
export const PROGRAM_VARIABLES = {
  SLURM_CLUSTERS: 'clusters',
  SLURM_EXIT_ERROR: { help: 'the exit status after an error of the command itself' },
  SLURM_HOSTFILE: { refused: 'tasks cannot be placed by a file; use --nodelist' },
  SLURM_UMASK: { help: 'the umask of the job or step' },
} as const satisfies VariableSpecs;
