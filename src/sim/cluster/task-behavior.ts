/**
 * The behavior of a simulated task, encoded in the labels of its TaskInfo for the model executor: `for` is its run time
 * in milliseconds, `end` how it ends, `kill` how it reacts to a kill.
 */
import type { Label } from '../../protocol/messages/common.js';
import type { TaskInfo } from '../../protocol/messages/task.js';

/** `stay`: runs until it is killed; `crash`: crashes its executor, too. */
export const ENDINGS = ['finish', 'fail', 'stay', 'crash'] as const;
export type Ending = (typeof ENDINGS)[number];

/** `deaf`: ignores kills; it ends only with its executor. */
export const KILL_MANNERS = ['obey', 'slow', 'deaf'] as const;
export type KillManner = (typeof KILL_MANNERS)[number];

/**
 * The results of the health check of a task that has one. `never`: it is killed after the grace period; `flaps`: one
 * check fails after 20 s; `sickens`: all do after 20 s, so it is killed.
 */
export const HEALTHS = ['good', 'never', 'flaps', 'sickens'] as const;
export type Health = (typeof HEALTHS)[number];

export function healthOf({ labels = [] }: TaskInfo): Health {
  return HEALTHS.find((health) => labels.some(({ key, value }) => key === 'health' && value === health)) ?? 'good';
}

export interface TaskBehavior {
  readonly forMs: number;
  readonly end: Ending;
  readonly kill: KillManner;
}

export const PLAIN_BEHAVIOR: TaskBehavior = { forMs: 0, end: 'stay', kill: 'obey' };

export function behaviorLabels(behavior: TaskBehavior): Label[] {
  return [
    { key: 'for', value: String(behavior.forMs) },
    { key: 'end', value: behavior.end },
    { key: 'kill', value: behavior.kill },
  ];
}

export function behaviorOf(task: TaskInfo): TaskBehavior {
  const valueOf = (key: string): string | undefined => task.labels?.find((label) => label.key === key)?.value;
  return {
    forMs: Number(valueOf('for') ?? 0),
    end: ENDINGS.find((ending) => ending === valueOf('end')) ?? 'stay',
    kill: KILL_MANNERS.find((manner) => manner === valueOf('kill')) ?? 'obey',
  };
}
