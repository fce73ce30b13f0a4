/** The options and variables of scontrol. */
import type { OptionSpecs, VariableSpecs } from './option-table.js';
import { HIDDEN_PARTITIONS, LIST_OPTIONS, NO_FEDERATION, TIME_VARIABLES } from './shared-options.js';

export const SCONTROL_OPTIONS = {
  ...LIST_OPTIONS,
  ...HIDDEN_PARTITIONS,
  oneliner: { short: 'o', help: 'one line for each record' },

  details: { short: 'd', ignored: 'a record always has all its fields' },
  future: { short: 'F', ignored: 'no node has the state FUTURE' },
  quiet: { short: 'Q', ignored: 'scontrol prints no warnings' },
  sibling: { ignored: NO_FEDERATION },

  uid: { short: 'u', value: 'USER', refused: 'requests are made with your own credentials' },
} as const satisfies OptionSpecs;

export const SCONTROL_VARIABLES: VariableSpecs<typeof SCONTROL_OPTIONS> = {
  ...TIME_VARIABLES,
  SLURM_CLUSTERS: 'clusters',
};
