/** Selects the command of `mete sim` if it is omitted. */

import { PRESETS } from '../../../sim/workloads/model/presets.js';

/** `args` are the arguments after `mete sim`. */
export function kindOfSimulation(args: readonly string[]): 'faults' | 'scenario' | 'workload' | 'trace' | 'what-if' {
  const [first = '-'] = args;
  if (args.some((arg) => /^--from(=|$)/.test(arg))) return 'what-if';
  if (args.some((arg) => arg.endsWith('.txt'))) return 'scenario';
  if (first.startsWith('-')) return 'faults';
  return first in PRESETS || /^[\w-]+$/.test(first) ? 'workload' : 'trace';
}
