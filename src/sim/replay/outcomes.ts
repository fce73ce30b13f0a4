/**
 * Results in a journal that a scenario needs in advance: run times and final states of tasks, and which agents have
 * reregistered. A scenario specifies them at launch or disconnect; the master learns them much later.
 */
import type { TaskState } from '../../protocol/messages/task.js';
import type { JournalReplay } from './journal-replay.js';

export interface TaskEnd {
  readonly atMs: number;
  readonly state: TaskState;
}

export interface JournalOutcomes {
  /** By framework id and task id. */
  readonly taskEnds: ReadonlyMap<string, TaskEnd>;
  /** Time of the last reregistration by agent. */
  readonly reregisteredMs: ReadonlyMap<string, number>;
}

const ENDS = /^TASK_(FINISHED|FAILED|KILLED|ERROR|LOST|DROPPED|GONE)/;

export function taskKey(frameworkId: string, taskId: string): string {
  return `${frameworkId} ${taskId}`;
}

/** Reads a journal to its end. */
export function readOutcomes(replay: JournalReplay): JournalOutcomes {
  const taskEnds = new Map<string, TaskEnd>();
  const reregisteredMs = new Map<string, number>();
  for (let step = replay.next(); step !== null; step = replay.next()) {
    const { event } = step;
    if (event.type !== 'MessageReceived') continue;
    const { message, at } = event;
    if (message.type === 'REREGISTER_AGENT' && message.agentInfo.id !== undefined) {
      reregisteredMs.set(message.agentInfo.id, at);
    } else if (message.type === 'STATUS_UPDATE') {
      const { frameworkId, status } = message.update;
      const key = taskKey(frameworkId, status.taskId);
      if (ENDS.test(status.state) && !taskEnds.has(key)) taskEnds.set(key, { atMs: at, state: status.state });
    }
  }
  return { taskEnds, reregisteredMs };
}
