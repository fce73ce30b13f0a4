/** The command and the events of the launcher's runner of ranges. Twin of native/launcher/range.h. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { orElse } from '../../base/or-else.js';
import { readUntrusted } from '../../platform/system/files.js';
import { MAX_RANGE_INDICES, RANGE_MS, type RangeIds } from '../../protocol/messages/ranges.js';
import { type Command, programOf } from './command.js';
import { wrapperLength } from './direct-command.js';
import type { Launch } from './launcher.js';

/** The program of the launcher, also for users who may not enter its directory. */
const LAUNCHER = '/proc/self/exe';
const EVENTS_FILE = '.mete-range';
const MAX_EVENT_BYTES = 32;

export interface RangeProgress {
  /** The run times of the indices that have succeeded; null: no index runs in a directory of its own. */
  readonly succeededMs: readonly number[] | null;
  /** No further index will start. */
  readonly isSealed: boolean;
  /** The wait status of the last index and its bytes of lost output; null before it has ended. */
  readonly exit: { readonly status: number; readonly missing: number } | null;
}

/** The file that counts the OOM kills in a control group of version 2 or 1; empty without a memory limit. */
function oomFileOf(entrances: readonly string[]): string {
  const directories = entrances.map((path) => dirname(path));
  const files = directories.flatMap((path) => [join(path, 'memory.events'), join(path, 'memory.oom_control')]);
  return files.find((path) => existsSync(path)) ?? '';
}

/** The command that runs that of a launch for each index. */
export function rangeCommand(
  { command, entrances = [] }: Launch,
  { first, last, prefix, suffix }: RangeIds & { readonly last: number },
  limitMs = RANGE_MS,
): Command {
  const { program, argv } = programOf(command);
  const options = [first, last, limitMs, prefix, suffix, oomFileOf(entrances), wrapperLength(command)].map(String);
  return { shell: false, value: LAUNCHER, arguments: ['mete_launcher', '--range', ...options, program, ...argv] };
}

/**
 * The launch of only the first index, in the sandbox itself, after the native launcher has failed to start. The agent
 * may have put the files into the directory of that index already.
 */
export function firstIndexLaunch(launch: Launch, { first, prefix, suffix }: RangeIds): Launch {
  const folder = `tasks/${prefix}${first}${suffix}`;
  if (!existsSync(join(launch.directory, folder))) return launch;

  const { program, argv } = programOf(launch.command);
  const script = ['sh', '-c', 'cp -RPp "$0/." . && exec "$@"', folder, program, ...argv.slice(1)];
  return { ...launch, command: { shell: false, value: '/bin/sh', arguments: script } };
}

/** Commands can write to the file, so other lines are ignored. `indices`: the size of the range. */
export function parseProgress(text: string, indices: number): RangeProgress {
  let succeededMs: number[] | null = null;
  let elapsedMs = 0;
  let isSealed = false;
  let exit: RangeProgress['exit'] = null;
  // The last line may be incomplete.
  for (const line of text.split('\n').slice(0, -1)) {
    const [, event, first = '0', second = '0'] = /^([a-z]+)(?: (\d{1,9}))?(?: (\d{1,15}))?$/.exec(line) ?? [];
    if (event === 'range') succeededMs ??= [];
    if (event === 'next' && !isSealed && succeededMs !== null && succeededMs.length < indices - 1) {
      const endMs = Math.max(elapsedMs, Number(first));
      succeededMs.push(endMs - elapsedMs);
      elapsedMs = endMs;
    }
    if (event === 'exit') exit = { status: Number(first), missing: Number(second) };
    isSealed ||= event === 'plain' || event === 'last' || event === 'exit';
  }
  return { succeededMs, isSealed, exit };
}

/** Reads the events in a sandbox. The file is missing until the runner has started. */
export function readProgress(sandbox: string, indices: number): RangeProgress {
  const maxBytes = MAX_RANGE_INDICES * MAX_EVENT_BYTES;
  const text = orElse(() => readUntrusted(join(sandbox, EVENTS_FILE), maxBytes).toString('latin1'), '');
  return parseProgress(text, indices);
}
