/**
 * Keeps unacknowledged state: updates without ACKNOWLEDGED, and tasks without an acknowledged update.
 * EXECUTOR_SUBSCRIBE resends both after a disconnect. The UUID of an update is ten random bytes of this process and a
 * counter, which is unique without random numbers for each update.
 */
import { randomBytes } from 'node:crypto';
import { defined } from '../../base/defined.js';
import type { ExecutorId } from '../../protocol/schema/schema.js';
import {
  type EndFields,
  isTerminal,
  type Reason,
  type TaskInfo,
  type TaskState,
  type TaskStatus,
  UUID_BYTES,
} from '../../protocol/messages/task.js';

/** A status report of a task. */
export interface TaskReport extends Readonly<EndFields> {
  readonly state: TaskState;
  readonly message?: string;
  readonly reason?: Reason;
  readonly data?: Uint8Array;
  readonly labels?: TaskStatus['labels'];
  /** Latest result of the health check. */
  readonly healthy?: boolean;
  /** Latest result of the check. */
  readonly checkStatus?: TaskStatus['checkStatus'];
  /** Networks of the container. */
  readonly containerStatus?: TaskStatus['containerStatus'];
}

/** Maximum length of a status message in characters. */
const MESSAGE_LENGTH = 4096;

const COUNTER_AT = 10;

/** Of all executors in this process. */
const prefix = randomBytes(COUNTER_AT);
let counter = 0;

/** The counter in a UUID of this process; -1 for others. */
function counterOf(uuid: Uint8Array): number {
  if (uuid.length !== UUID_BYTES) return -1;
  for (let i = 0; i < COUNTER_AT; i++) if (uuid[i] !== prefix[i]) return -1;
  let number = 0;
  for (let i = COUNTER_AT; i < UUID_BYTES; i++) number = number * 256 + uuid[i]!;
  return number;
}

function nextUuid(): Uint8Array {
  // Every byte is written below.
  const uuid = Buffer.allocUnsafe(UUID_BYTES);
  uuid.set(prefix);
  uuid.writeUIntBE(counter, COUNTER_AT, UUID_BYTES - COUNTER_AT);
  return uuid;
}

function endFieldsOf({ exitCode, signal, takenPort }: TaskReport): EndFields {
  return defined({ exitCode, signal, takenPort });
}

export class Updates {
  /** Tasks without an acknowledged update. */
  readonly tasks = new Map<string, TaskInfo>();
  readonly pending = new Map<number, TaskStatus>();

  constructor(private readonly executorId: ExecutorId) {}

  /** Creates the status of a report and keeps it until it is acknowledged. `atMs` is since 1970. */
  make(taskId: TaskInfo['taskId'], report: TaskReport, atMs: number): TaskStatus {
    const status: TaskStatus = {
      taskId,
      state: report.state,
      source: 'SOURCE_EXECUTOR',
      executorId: this.executorId,
      timestamp: atMs / 1000,
      uuid: nextUuid(),
      ...(report.message === undefined ? {} : { message: report.message.slice(0, MESSAGE_LENGTH) }),
      ...(report.reason === undefined ? {} : { reason: report.reason }),
      ...(report.data === undefined ? {} : { data: report.data }),
      ...(report.labels === undefined ? {} : { labels: report.labels }),
      ...(report.healthy === undefined ? {} : { healthy: report.healthy }),
      ...(report.checkStatus === undefined ? {} : { checkStatus: report.checkStatus }),
      ...(report.containerStatus === undefined ? {} : { containerStatus: report.containerStatus }),
      ...(report.state === 'TASK_FAILED' || report.state === 'TASK_KILLED' ? endFieldsOf(report) : {}),
    };
    this.pending.set(counter++, status);
    return status;
  }

  /**
   * Removes an acknowledged status. An unknown UUID is ignored. The end of a task also removes its earlier statuses,
   * which the agent does not acknowledge if it has too many.
   */
  acknowledge(taskId: string, uuid: Uint8Array): void {
    const key = counterOf(uuid);
    const status = this.pending.get(key);
    if (status?.taskId !== taskId) return;
    this.pending.delete(key);
    this.tasks.delete(taskId);
    if (!isTerminal(status.state)) return;

    for (const [earlier, other] of this.pending) {
      if (earlier > key) break;
      if (other.taskId === taskId) this.pending.delete(earlier);
    }
  }
}
