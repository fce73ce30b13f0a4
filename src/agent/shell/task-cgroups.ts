/**
 * The cgroups of a group's tasks with `share_cgroups: false`, below that of their executor. A task that exceeds its
 * memory limit is killed without the executor, so other groups continue.
 */
import { createHash } from 'node:crypto';
import { resourceLimits } from '../../containers/amounts.js';
import { describeExcess } from '../../containers/cgroups/cgroup-files.js';
import type { Cgroups, ContainerGroup } from '../../containers/cgroups/cgroups.js';
import { type TaskInfo, type TaskStatus, withoutEndFields } from '../../protocol/messages/task.js';
import type { ContainerId, TaskId } from '../../protocol/schema/schema.js';

export class TaskCgroups {
  readonly groups = new Map<TaskId, ContainerGroup>();

  /** `containerId` is that of the executor. */
  constructor(
    private readonly cgroups: Cgroups,
    private readonly containerId: ContainerId,
  ) {}

  /** Throws MeteError NOT_AVAILABLE. */
  enter({ taskId, resources = [], limits }: TaskInfo): ContainerGroup {
    const known = this.groups.get(taskId);
    if (known !== undefined) return known;

    const group = this.cgroups.create(this.nameOf(taskId), resourceLimits(resources, limits), { hasNested: true });
    this.groups.set(taskId, group);
    return group;
  }

  /** Finds the cgroup that a former run of the agent has created. */
  takeOver(taskId: TaskId): void {
    const group = this.cgroups.find(this.nameOf(taskId));
    if (group !== null) this.groups.set(taskId, group);
  }

  /** Kills the tasks that have exceeded their limit. With cgroups v1, the kernel kills only one of their processes. */
  killExceeding(): void {
    for (const group of this.groups.values()) if (group.excess(true) !== null) void group.close();
  }

  /** Removes the cgroup of an ended task. Returns its last status: a failure if it has exceeded its limit. */
  leave(status: TaskStatus): TaskStatus {
    const group = this.groups.get(status.taskId);
    if (group === undefined) return status;

    const excess = group.excess(true);
    this.groups.delete(status.taskId);
    void group.close();
    if (excess === null) return status;

    const reason = 'REASON_CONTAINER_LIMITATION_MEMORY';
    return { ...withoutEndFields(status), state: 'TASK_FAILED', reason, message: describeExcess(excess) };
  }

  /** A task id can be too long for the name of a cgroup. */
  private nameOf(taskId: TaskId): string {
    return `${this.containerId}/task-${createHash('sha256').update(taskId).digest('hex').slice(0, 32)}`;
  }
}
