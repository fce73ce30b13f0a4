/**
 * Signals for commands that do not end them: a warning before the time limit and at preemption, which a label of the
 * task asks for, and a signal on request, which is the data of a framework message.
 */
import { labelValue } from './preemption-labels.js';
import type { TaskInfo } from './task.js';

export const SIGNALS = [
  'HUP',
  'INT',
  'QUIT',
  'ABRT',
  'KILL',
  'USR1',
  'USR2',
  'ALRM',
  'TERM',
  'CONT',
  'STOP',
  'TSTP',
  'URG',
  'XCPU',
  'WINCH',
] as const;

/** `command`: its first process. `steps`: its processes that were started with `STEP_VARIABLE`. */
export const SIGNAL_TARGETS = ['command', 'steps', 'all'] as const;

export const STEP_VARIABLE = 'METE_STEP';
/** Marks the process that runs the tasks of a step on a node, and these tasks. They end with the job's task there. */
export const SUPERVISOR_VARIABLE = 'METE_STEP_SUPERVISOR';
export const WARNING_LABEL = 'mete.warning';
/** With any value: the command only holds resources for steps, so they get the SIGTERM and grace period of a kill. */
export const HOLDER_LABEL = 'mete.holder';

/** The framework message before the kill of a holder whose job has succeeded. It then ends with TASK_FINISHED. */
export const HOLDER_DONE = 'done';

export interface TaskSignal {
  readonly signal: (typeof SIGNALS)[number];
  readonly target: (typeof SIGNAL_TARGETS)[number];
}

export interface Warning extends TaskSignal {
  /** How long before the time limit it is sent. */
  readonly beforeMs: number;
}

/** `signal USR2 command`; the value of the label has the milliseconds after it. */
export function signalText({ signal, target }: TaskSignal): string {
  return `signal ${signal} ${target}`;
}

/** Null for other texts. */
export function signalIn(text: string): TaskSignal | null {
  const [word, name, whom] = text.split(' ', 3);
  const signal = SIGNALS.find((known) => known === name);
  const target = SIGNAL_TARGETS.find((known) => known === whom);
  return word !== 'signal' || signal === undefined || target === undefined ? null : { signal, target };
}

export function warningText(warning: Warning): string {
  return `${signalText(warning)} ${Math.round(warning.beforeMs)}`;
}

export function warningIn(labels: TaskInfo['labels']): Warning | null {
  const text = labelValue(labels, WARNING_LABEL) ?? '';
  const signal = signalIn(text);
  const [, ms] = / (\d{1,15})$/.exec(text) ?? [];
  return signal === null || ms === undefined ? null : { ...signal, beforeMs: Number(ms) };
}
