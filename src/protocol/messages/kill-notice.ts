/**
 * A task may note its own kill in its output. The value of this label is a command for /bin/sh, which the executor runs
 * in the environment of the task before it sends SIGTERM.
 */
export const KILL_NOTICE_LABEL = 'mete.kill-notice';

/** The variable in which that command gets the cause. */
export const KILL_CAUSE_VARIABLE = 'METE_KILL_CAUSE';

export type KillCause = 'request' | 'timeout' | 'preemption';
