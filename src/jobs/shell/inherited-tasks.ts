/**
 * After a takeover, the tasks that ran before are instances of one controller, but tasks in the framework of another,
 * their host. This says where the messages about them go.
 */
import type { SchedulerCall } from '../../protocol/messages/messages.js';
import type { TaskId } from '../../protocol/schema/schema.js';
import type { ControllerState } from '../core/state.js';

export class InheritedTasks {
  private readonly hosts = new Map<TaskId, ControllerState>();

  /** `null`: the task is back in the framework of its controller. */
  set(taskId: TaskId, host: ControllerState | null): void {
    if (host === null) return void this.hosts.delete(taskId);

    this.hosts.set(taskId, host);
    host.handedOver.add(taskId);
  }

  get isEmpty(): boolean {
    return this.hosts.size === 0;
  }

  has(taskId: TaskId): boolean {
    return this.hosts.has(taskId);
  }

  /** Sends the parts of a call that are about inherited tasks to their hosts. Returns the rest; null: nothing. */
  divert(call: SchedulerCall, send: (host: ControllerState, call: SchedulerCall) => void): SchedulerCall | null {
    if (this.isEmpty) return call;

    if (call.type === 'RECONCILE' && call.tasks !== undefined && call.tasks.length > 0) {
      const own = call.tasks.filter((task) => {
        const host = this.hosts.get(task.taskId);
        if (host !== undefined) send(host, { ...call, tasks: [task] });
        return host === undefined;
      });
      return own.length === 0 ? null : { ...call, tasks: own };
    }

    // The executor of a command has the id of its task.
    const id = 'taskId' in call ? call.taskId : call.type === 'MESSAGE' ? call.executorId : undefined;
    const host = id === undefined ? undefined : this.hosts.get(id as string as TaskId);
    if (host === undefined) return call;
    send(host, call);
    return null;
  }

  /** Forgets the tasks that are no instance any more, and that their host's framework does not have. */
  prune(
    controllers: Iterable<{ readonly state: ControllerState }>,
    isKnown: (taskId: TaskId, host: ControllerState) => boolean,
  ): void {
    for (const [taskId, host] of this.hosts) if (!isKnown(taskId, host)) this.hosts.delete(taskId);

    for (const { state } of controllers) {
      for (const taskId of state.handedOver) if (!isKnown(taskId, state)) state.handedOver.delete(taskId);
    }
  }
}
