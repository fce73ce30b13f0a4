/** The flags of commands that apply to a module, too. They precede it, since it may have options with these names. */
import type { RequiredAttributes } from '../../../framework/task/core/attributes.js';
import { type CommandFlags, gpusIn, invalidFlag, TIME_LIMIT } from './command-flags.js';

export interface ModuleFlags {
  /** Of each task. */
  readonly gpus: number;
  readonly constraints: RequiredAttributes;
  /** Of the whole job, from the start of its first task. */
  readonly timeoutMs: number | undefined;
}

/** Separator in the `args` of a module job: flags of `mete run` come before it, options of the module after it. */
export const END_OF_FLAGS = '--';

/** `hasDriver`: the job is detached. Throws MeteError INVALID_ARGUMENT. */
export function moduleFlagsOf(flags: CommandFlags, hasDriver: boolean): ModuleFlags {
  const { files, stdin, env, gpus, constraints, timeout } = flags;
  const refuse = (flag: string, value: string | undefined, hint: string): void => {
    if (value !== undefined) throw invalidFlag(flag, value, 'it applies to commands, not to modules', hint);
  };
  refuse('--file', files[0], 'pass files with --input');
  refuse('--stdin', stdin, 'pass files with --input');
  if (!hasDriver) refuse('--env', Object.keys(env)[0], 'pass values as options of the module');
  const timeoutMs = timeout === undefined ? undefined : TIME_LIMIT.read(timeout, '--timeout');
  return { gpus: gpusIn(gpus), constraints, timeoutMs };
}

/** The same flags, for a driver. */
export function moduleArguments({ gpus, constraints, timeoutMs }: ModuleFlags): string[] {
  return [
    ...(gpus === 0 ? [] : [`--gpus=${gpus}`]),
    ...Object.entries(constraints).map(([name, value]) => `--constraint=${name}=${value}`),
    ...(timeoutMs === undefined ? [] : [`--timeout=${timeoutMs}ms`]),
  ];
}
