/** The flags of commands that apply to a module, too. They precede it, since it may have options with these names. */
import { invalid } from '../../../base/errors.js';
import type { TaskSpec } from '../../../protocol/messages/task-spec.js';
import type { SplitFlags } from './command-flags.js';

/** Separator in the `args` of a module job: flags of `mete run` come before it, options of the module after it. */
export const END_OF_FLAGS = '--';

/**
 * What the flags say about the tasks of a module. `timeout` is that of the whole run, from the start of its first task.
 * `hasDriver`: the module is detached, and `--env` is for its driver. Throws MeteError INVALID_ARGUMENT.
 */
export function moduleFlagsOf({ stdin, task: { env, ...task } }: SplitFlags, hasDriver: boolean): TaskSpec {
  const refuse = (flag: string, value: string | undefined, hint: string): void => {
    if (value !== undefined) throw invalid(flag, value, 'it applies to commands, not to modules', hint);
  };
  refuse('--stdin', stdin, 'pass files with --input');
  if (!hasDriver) refuse('--env', Object.keys(env ?? {})[0], 'pass values as options of the module');
  return task;
}
