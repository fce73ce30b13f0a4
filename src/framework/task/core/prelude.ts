/**
 * The lines for /bin/sh that precede a command: they change its directory and open its files. They run as the user of
 * the task and in its container, so they can do nothing that the command could not.
 */
import { shellQuote } from '../../../base/shell-quote.js';
import { SETUP_EXIT_CODE, SETUP_FILE } from '../../../protocol/messages/setup-failure.js';
import type { TaskTemplate } from './template.js';

/** Names that shells pass on. Others, such as those of bash's exported functions, are dropped by dash. */
export const SHELL_NAME = /^[A-Za-z_]\w*$/;

/** `mete_fail REASON` and `mete_unwritable STREAM FILE` end the task (setup-failure.ts). */
const FUNCTIONS = [
  `mete_fail() { printf '%s\\n' "$1" >"$MESOS_SANDBOX/${SETUP_FILE}"; printf 'mete: %s\\n' "$1" >&2; ` +
    `exit ${SETUP_EXIT_CODE}; }`,
  'mete_unwritable() { mete_why=$( (true >>"$2") 2>&1); ' +
    'mete_fail "Cannot write $1 to $2 as user $(id -un) on $(uname -n): ${mete_why##*: }"; }',
];

function changeDirectory(path: string): string {
  const reason = `$([ -e "$mete_path" ] && echo 'Not a directory, or permission denied' || echo 'No such directory')`;
  const text = `Cannot enter the working directory $mete_path as user $(id -un) on $(uname -n): ${reason}`;
  return `mete_path=${shellQuote(path)}; cd -- "$mete_path" 2>/dev/null || mete_fail "${text}"`;
}

/**
 * Sends a stream to the file that a word of the shell names. Writes append, since others may share the file.
 * A missing directory is created: its name may have the number of the job, which is not known before the submission.
 */
export function redirection(stream: 'stdout' | 'stderr', word: string, truncates: boolean): string {
  const isWritable = `true 2>/dev/null ${truncates ? '>' : '>>'}"$mete_path"`;
  const open = `exec ${stream === 'stdout' ? 1 : 2}>>"$mete_path"`;
  const inNewDirectory = `{ mkdir -p -- "\${mete_path%/*}" 2>/dev/null; ${isWritable}; }`;
  return `mete_path=${word}; ${isWritable} || ${inNewDirectory} || mete_unwritable ${stream} "$mete_path"; ${open}`;
}

/** Empty if the command needs none; else it ends with a separator. */
export function preludeOf({ stdin, chdir, setup = [] }: TaskTemplate): string {
  const lines = [...(chdir === undefined ? [] : [changeDirectory(chdir)]), ...setup];
  const input = stdin === undefined ? [] : [`exec <"$MESOS_SANDBOX"/${shellQuote(stdin)}`];
  return [...input, ...(lines.length === 0 ? [] : FUNCTIONS), ...lines].map((line) => `${line}; `).join('');
}

/** The variables that the prelude's shell would drop, by the names under which they pass it. */
export function carriedVariables(template: TaskTemplate): Map<string, readonly [name: string, value: string]> {
  const { env = {}, args: [program = '='] = [] } = template;
  // env(1) would take such a program for a variable.
  const isPossible = !program.includes('=') && preludeOf(template) !== '';
  const odd = isPossible ? Object.entries(env).filter(([name]) => !SHELL_NAME.test(name)) : [];
  return new Map(odd.map((variable, i) => [`METE_CARRIED_${i}`, variable]));
}

/** The script that runs the prelude, and then its arguments as a program. */
export function wrapperOf(template: TaskTemplate): string {
  const carried = [...carriedVariables(template)];
  const removed = carried.map(([carrier]) => `-u ${carrier} `).join('');
  const restored = carried.map(([carrier, [name]]) => `${shellQuote(name)}="$${carrier}" `).join('');
  return `${preludeOf(template)}exec ${carried.length === 0 ? '' : `/usr/bin/env ${removed}-- ${restored}`}"$@"`;
}
