/**
 * Records in the audit log which commands an agent starts for frameworks, as which user. The principal is that of the
 * framework, the remote address that of the master which sent them.
 */
import type { Audit, AuditDetails, AuditResult } from '../../base/audit.js';
import type { LinkId } from '../../base/core.js';
import type { Message } from '../../protocol/messages/messages.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import type { LaunchExecutor } from '../core/events.js';
import type { AgentState } from '../core/state.js';

export interface LaunchAudit {
  /** An executor was started, or failed to start. */
  readonly launched: (effect: LaunchExecutor, error?: string) => void;
  /** The same function, which also records the tasks that it sends to executors. */
  readonly watched: <M extends Message>(send: Send<M>) => Send<M>;
}

type Send<M> = (link: LinkId, messages: readonly M[]) => void;

function tasksIn(message: Message): readonly TaskInfo[] {
  if (message.type === 'LAUNCH') return [message.task];
  return message.type === 'LAUNCH_GROUP' ? message.taskGroup.tasks : [];
}

export function createLaunchAudit(audit: Audit, state: AgentState): LaunchAudit {
  const record = (action: string, principal: string | undefined, result: AuditResult, details: AuditDetails): void =>
    audit.record({ action, principal: principal ?? null, remote: state.master ?? 'unknown', result, details });
  return {
    launched({ frameworkId, executorId, containerId, frameworkInfo, task, user, executorInfo }, error) {
      // A started executor of a command task is recorded with the task.
      if (task !== null && error === undefined) return;
      const runsAs = user ?? task?.command?.user ?? executorInfo.command?.user ?? frameworkInfo.user;
      const details = { frameworkId, executorId, containerId, taskId: task?.taskId, user: runsAs, error };
      record('LAUNCH_EXECUTOR', frameworkInfo.principal, error === undefined ? 'ok' : 'failed', details);
    },
    watched: (send) => (link, messages) => {
      for (const { taskId, command } of messages.flatMap(tasksIn)) {
        const executor = state.links.get(link);
        if (executor === undefined) continue;
        const {
          containerId,
          user,
          framework: { info },
        } = executor;
        const details = { frameworkId: info.id, containerId, taskId, user: command?.user ?? user ?? info.user };
        record('LAUNCH_TASK', info.principal, 'ok', details);
      }
      send(link, messages);
    },
  };
}
