/**
 * The invariants P3 to P6 of docs/internals/preemption.md, checked on the effects of a master. `checkMaster` checks that held
 * room is accounted for (P2).
 */
import type { MasterEffect } from '../../master/core/events.js';
import { MAX_PREEMPTIONS } from '../../master/core/preemption/candidates.js';
import type { PreemptionState } from '../../master/core/preemption/model.js';
import { gangOf, isLive, minRuntimeMs, priorityOf, progressOf } from '../../master/core/preemption/task-facts.js';
import type { MasterState, Task } from '../../master/core/state.js';

function keyOf({ framework, name }: Task): string {
  return `${framework.id} ${name}`;
}

/** For one master. */
export class PreemptionChecks {
  /** By framework and task name: how often this master has preempted it. */
  private readonly counts = new Map<string, number>();
  private readonly ended = new WeakSet<Task>();

  /** Returns the violations. */
  check(state: MasterState, effects: readonly MasterEffect[]): string[] {
    const { preemption: own, frameworks, links } = state;
    if (own === null) return [];
    return effects.flatMap((effect) => {
      if (effect.type !== 'Send') return [];
      const { message, link } = effect;
      if (message.type === 'KILL_TASK' && message.preemption !== undefined) {
        const task = frameworks.get(message.frameworkId)?.tasks.get(message.taskId);
        const isFirst = task !== undefined && own.endings.get(task)?.killedMs === state.nowMs;
        return isFirst ? this.checkKill(state, own, task).map((text) => `${task.id} is preempted ${text}`) : [];
      }
      const owner = links.get(link)?.owner;
      if (message.type !== 'UPDATE' || owner?.type !== 'framework') return [];
      const { taskId, state: taskState, reason, uuid } = message.status;
      const task = owner.framework.tasks.get(taskId);
      if (task?.kill?.preemption === undefined || taskState !== 'TASK_KILLED' || uuid === undefined) return [];
      this.noteEnd(task);
      return reason === 'REASON_CONTAINER_PREEMPTED' ? [] : [`${taskId} was preempted, but its reason is ${reason}`];
    });
  }

  private noteEnd(task: Task): void {
    if (!this.ended.has(task)) this.counts.set(keyOf(task), (this.counts.get(keyOf(task)) ?? 0) + 1);
    this.ended.add(task);
  }

  private checkKill(state: MasterState, own: PreemptionState, task: Task): string[] {
    const { nowMs } = state;
    const { cause } = own.endings.get(task)!;
    const former = this.counts.get(keyOf(task)) ?? 0;
    const runtimeMs = nowMs - progressOf(own, task, nowMs).startedMs;
    const gang = gangOf(task);
    const members = [...task.framework.tasks.values()].filter((other) => gang !== undefined && gangOf(other) === gang);
    const isLower = task.role === cause.role && priorityOf(state, task) < (cause.request.priority ?? 0);
    const rules: readonly (readonly [holds: boolean, violation: string])[] = [
      [cause.trigger === 'priority' ? isLower : task.role !== cause.role, `by ${cause.trigger} of ${cause.role}`],
      [runtimeMs >= minRuntimeMs(own, task), 'although it is protected'],
      [members.every((member) => !isLive(member) || member.kill !== null), 'without its gang'],
      [runtimeMs >= former * own.settings.waitMs, 'again too soon'],
      [former < MAX_PREEMPTIONS, 'too often'],
    ];
    return rules.flatMap(([holds, violation]) => (holds ? [] : [violation]));
  }
}
