/**
 * The invariants P3 to P6 of docs/run/preemption.md, checked on the effects of a master. `checkMaster` checks that held
 * room is accounted for (P2).
 */
import type { MasterEffect } from '../../master/core/events.js';
import { isLive, MAX_PREEMPTIONS } from '../../master/core/preemption/candidates.js';
import type { PreemptionState } from '../../master/core/preemption/model.js';
import {
  claimantLabel,
  gangOf,
  minRuntimeMs,
  priorityOf,
  progressOf,
} from '../../master/core/preemption/task-facts.js';
import type { MasterState, Task } from '../../master/core/state.js';

/** For one master. */
export class PreemptionChecks {
  /** By framework and task name: the claimants for which this master has preempted it. */
  private readonly claimants = new Map<string, string[]>();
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
      this.noteEnd(own, task);
      return reason === 'REASON_CONTAINER_PREEMPTED' ? [] : [`${taskId} was preempted, but its reason is ${reason}`];
    });
  }

  private claimantsOf({ framework, name }: Task): string[] {
    const key = `${framework.id} ${name}`;
    if (!this.claimants.has(key)) this.claimants.set(key, []);
    return this.claimants.get(key)!;
  }

  private noteEnd({ endings }: PreemptionState, task: Task): void {
    if (!this.ended.has(task)) this.claimantsOf(task).push(claimantLabel(endings.get(task)!.claim));
    this.ended.add(task);
  }

  private checkKill(state: MasterState, own: PreemptionState, task: Task): string[] {
    const { nowMs } = state;
    const { claim } = own.endings.get(task)!;
    const former = this.claimantsOf(task);
    const gang = gangOf(task);
    const members = [...task.framework.tasks.values()].filter((other) => gang !== undefined && gangOf(other) === gang);
    const isLower = task.role === claim.role && priorityOf(state, task) < (claim.request.priority ?? 0);
    const rules: readonly (readonly [holds: boolean, violation: string])[] = [
      [claim.trigger === 'priority' ? isLower : task.role !== claim.role, `by ${claim.trigger} of ${claim.role}`],
      [nowMs - progressOf(own, task, nowMs).startedMs >= minRuntimeMs(own, task), 'although it is protected'],
      [members.every((member) => !isLive(member) || member.kill !== null), 'without its gang'],
      [!former.includes(claimantLabel(claim)), 'twice for one claimant'],
      [former.length < MAX_PREEMPTIONS, 'too often'],
    ];
    return rules.flatMap(([holds, violation]) => (holds ? [] : [violation]));
  }
}
