/** The options and variables of sinfo. */
import type { OptionSpecs, VariableSpecs } from './option-table.js';
import { HIDDEN_PARTITIONS, LIST_OPTIONS, NO_RESERVATIONS } from './shared-options.js';

export const SINFO_OPTIONS = {
  ...LIST_OPTIONS,
  ...HIDDEN_PARTITIONS,
  format: { short: 'o', value: 'FORMAT', help: "the columns by letters, such as '%P %c'; %all prints all" },
  Format: { short: 'O', value: 'FIELDS', help: 'the columns by names, such as nodelist:30,cpus' },
  'list-reasons': { short: 'R', help: 'list the nodes that take no jobs, with the reason' },
  long: { short: 'l', help: 'more columns' },
  Node: { short: 'N', help: 'one line for each node and partition' },
  nodes: { short: 'n', value: 'HOSTS', help: 'only these nodes' },
  noheader: { short: 'h', help: 'omit the header' },
  partition: { short: 'p', value: 'NAMES', help: 'only these partitions' },
  responding: { short: 'r', help: 'only nodes that are connected' },
  sort: { short: 'S', value: 'LETTERS', help: 'the order, such as P,-c' },
  states: { short: 't', value: 'STATES', help: 'only nodes in these states' },
  summarize: { short: 's', help: 'one line for each partition' },

  exact: { short: 'e', ignored: 'only equal nodes share a line' },
  future: { short: 'F', ignored: 'no node has the state FUTURE' },
  noconvert: { ignored: 'sizes are always in megabytes' },

  dead: { short: 'd', refused: 'use --states down,unknown' },
  iterate: { short: 'i', value: 'SECONDS', refused: 'use watch sinfo' },
  reservation: { short: 'T', refused: NO_RESERVATIONS },
} as const satisfies OptionSpecs;

export const SINFO_VARIABLES: VariableSpecs<typeof SINFO_OPTIONS> = {
  SINFO_FORMAT: 'format',
  SINFO_PARTITION: 'partition',
  SINFO_SORT: 'sort',
  SLURM_CLUSTERS: 'clusters',
};
