/** What the fields for batch jobs add to the template of their tasks: script, output files, patterns and warning. */
import { shellQuote } from '../../base/shell-quote.js';
import { redirection } from '../../framework/task/core/prelude.js';
import { msOf, type TaskTemplate } from '../../framework/task/core/template.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { KILL_CAUSE_VARIABLE, KILL_NOTICE_LABEL } from '../../protocol/messages/kill-notice.js';
import { HOLDER_LABEL, type TaskSignal, WARNING_LABEL, warningText } from '../../protocol/messages/task-signals.js';
import { wordOf } from './patterns.js';
import { isService } from './policies.js';

const SCRIPT_FILE = '.mete-script';

/** The longest time that every sleep(1) takes. */
const HOLDING = ['sleep', '2147483647'];

/** The interpreter and its optional argument, as Linux reads them from the first line. */
export function interpreterOf(script: string): string[] {
  const [line = ''] = script.split('\n', 1);
  const [, program = '/bin/sh', rest = ''] = /^#![ \t]*([^ \t]+)([^]*)$/.exec(line) ?? [];
  return rest.trim() === '' ? [program] : [program, rest.trim()];
}

function exportsOf(spec: JobSpec): string[] {
  return Object.entries(spec.envPatterns ?? {}).flatMap(([name, pattern]) => [
    `export ${name}=${wordOf(pattern, spec)}`,
    ...(/^%[RIGg]$/.test(pattern) ? [`[ -n "$${name}" ] || unset ${name}`] : []),
  ]);
}

/** 1 or 2 if a pattern names a log. Among sent files, the logs are not in the sandbox, so only this reaches them. */
function descriptorOf(pattern: string | undefined, { chdir }: JobSpec): number | null {
  const name = chdir === undefined ? pattern?.replace(/^(?:\.\/+)+/, '') : undefined;
  return name === 'stdout' ? 1 : name === 'stderr' ? 2 : null;
}

function redirectionsOf(spec: JobSpec): string[] {
  // The restart of a service must not erase the output that explains its crash.
  const { stdout, stderr, append = isService(spec) } = spec;
  const lines = Object.entries({ stdout, stderr }).flatMap(([stream, pattern], i) => {
    const log = descriptorOf(pattern, spec);
    if (log !== null) return [`exec ${i + 1}>&${log + 7}`];
    return pattern === undefined ? [] : [redirection(stream as 'stdout' | 'stderr', wordOf(pattern, spec), !append)];
  });
  if (stdout !== undefined && stderr === undefined) lines.push('exec 2>&1');

  // The descriptors 8 and 9 keep the logs while 1 and 2 change.
  const namesLog = (descriptorOf(stdout, spec) ?? descriptorOf(stderr, spec)) !== null;
  return namesLog ? ['exec 8>&1 9>&2', ...lines, 'exec 8>&- 9>&-'] : lines;
}

/** With `firstOnly`, a signal must not end the other instances. Only their steps get it. */
export function signalForHolder({ signal, target }: TaskSignal): TaskSignal {
  return target === 'command' ? { signal: 'CONT', target } : { signal, target: 'steps' };
}

export function warningLabels({ warning }: JobSpec, isHolder = false): Record<string, string> {
  if (warning === undefined) return {};
  const { signal, target = 'command', before = '1mins' } = warning;
  const own = isHolder ? signalForHolder({ signal, target }) : { signal, target };
  return { [WARNING_LABEL]: warningText({ ...own, beforeMs: msOf(before) }) };
}

/** A file of the user ends with the reason for a kill. The line has the form that the clients of Slurm search for. */
export function killNoticeLabels(spec: JobSpec): Record<string, string> {
  const { chdir, stdout, stderr = stdout } = spec;
  if (stderr === undefined || descriptorOf(stderr, spec) !== null || isService(spec)) return {};

  const due = `case $${KILL_CAUSE_VARIABLE} in timeout) d='TIME LIMIT';; preemption) d=PREEMPTION;; *) d=;; esac`;
  const directory = chdir === undefined ? '' : `cd ${shellQuote(chdir)} && `;
  const line = `"mete: *** JOB "${wordOf('%j', spec)}" ON $METE_HOST CANCELLED AT $(date +%FT%T)\${d:+ DUE TO $d} ***"`;
  return { [KILL_NOTICE_LABEL]: `${due}; ${directory}echo ${line} >>${wordOf(stderr, spec)}` };
}

/** The interpreter is started with the script, which so also runs from a sandbox that is mounted noexec. */
export function batchFieldsOf(spec: JobSpec): Partial<TaskTemplate> {
  const { script, umask, args = [], files = [] } = spec;
  const masking = umask === undefined ? [] : [`umask ${shellQuote(umask)}`];
  const setup = [...masking, ...exportsOf(spec), ...redirectionsOf(spec)];
  if (script === undefined) return { setup };
  const interpreter = interpreterOf(script);
  const words = `${interpreter.map(shellQuote).join(' ')} "$MESOS_SANDBOX/${SCRIPT_FILE}"`;
  return {
    setup: [...setup, `shift; set -- ${words} "$@"`],
    args: [...interpreter.slice(0, 1), ...args],
    files: [...files, { name: SCRIPT_FILE, text: script, executable: true }],
  };
}

/** The template of a start after a preemption. That start truncates the user's file, and with it the kill notice. */
export function afterPreemption({ stdout, stderr = stdout }: JobSpec, template: TaskTemplate): TaskTemplate {
  if (stderr === undefined) return template;

  const line = 'echo "mete: this job was preempted, and starts again at $(date +%FT%T)" >&2';
  return { ...template, setup: [...(template.setup ?? []), line] };
}

/** The template of the instances that only hold resources, from that of the first. */
export function holderOf(spec: JobSpec, first: TaskTemplate): TaskTemplate {
  const { command: _command, stdin: _stdin, chdir: _chdir, health: _health, ...kept } = first;
  const { [KILL_NOTICE_LABEL]: _notice, ...inherited } = first.labels ?? {};
  const labels = { ...inherited, ...warningLabels(spec, true), [HOLDER_LABEL]: '' };
  return { ...kept, args: HOLDING, setup: exportsOf(spec), labels };
}
