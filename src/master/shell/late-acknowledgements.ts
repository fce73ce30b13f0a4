/**
 * Saves a socket write for each task of a busy master. An agent waits for nothing but its own cleanup when the last
 * status of a task is acknowledged, and it soon gets a new task. So that acknowledgement leaves with the agent's next
 * message, or after one to two periods. If it is lost with the connection, the agent sends the status again, as it does
 * for any acknowledgement that is lost on its way.
 */
import type { LinkId } from '../../base/core.js';
import type { WithColumns } from '../../protocol/codec/columns.js';
import type { AgentEvent, SchedulerEvent } from '../../protocol/messages/messages.js';
import type { Clock } from '../../platform/runner/clock.js';
import type { MasterState } from '../core/state.js';

type Out = WithColumns<SchedulerEvent | AgentEvent>;

/** Acknowledgements are counted, and sent, by periods. */
export const PERIOD_MS = 100;

/** With fewer in a period, the writes cost less than a hundredth of a CPU, and none waits. */
export const BUSY_ACKNOWLEDGEMENTS = 25;

export class LateAcknowledgements {
  /** Those of this period, and those of the one before, which are sent when this one ends. */
  private recent = new Map<LinkId, readonly Out[]>();
  private older = new Map<LinkId, readonly Out[]>();
  private count = 0;
  private isBusy = false;
  private cancel: (() => void) | null = null;

  constructor(
    private readonly state: Pick<MasterState, 'frameworks'>,
    private readonly clock: Pick<Clock, 'nowMs' | 'wakeAt'>,
    private readonly write: (link: LinkId, messages: readonly Out[]) => void,
  ) {}

  /** Sends the messages of a turn, now or later; all messages of a connection keep their order. */
  send(link: LinkId, messages: readonly Out[]): void {
    const waiting = this.take(link);
    if (waiting !== undefined) return this.write(link, [...waiting, ...messages]);
    if (!messages.every((message) => this.isLast(message))) return this.write(link, messages);
    this.count++;
    this.cancel ??= this.startPeriod();
    if (this.isBusy) this.recent.set(link, messages);
    else this.write(link, messages);
  }

  /** Sends what waits for a connection; call it before the connection is closed. */
  flush(link: LinkId): void {
    const waiting = this.take(link);
    if (waiting !== undefined) this.write(link, waiting);
  }

  /** Sends all that waits. */
  stop(): void {
    this.cancel?.();
    this.cancel = null;
    for (const link of [...this.older.keys(), ...this.recent.keys()]) this.flush(link);
  }

  /** The master has removed a task when its last status was acknowledged. */
  private isLast(message: Out): boolean {
    if (message.type !== 'STATUS_UPDATE_ACKNOWLEDGEMENT' || message.more !== undefined) return false;
    return this.state.frameworks.get(message.frameworkId)?.tasks.has(message.taskId) === false;
  }

  private take(link: LinkId): readonly Out[] | undefined {
    const waiting = this.recent.get(link) ?? this.older.get(link);
    if (waiting !== undefined && !this.recent.delete(link)) this.older.delete(link);
    return waiting;
  }

  private startPeriod(): () => void {
    return this.clock.wakeAt(this.clock.nowMs() + PERIOD_MS, () => {
      for (const [link, messages] of this.older) this.write(link, messages);
      this.older = this.recent;
      this.recent = new Map();
      this.isBusy = this.count >= BUSY_ACKNOWLEDGEMENTS;
      this.count = 0;
      this.cancel = this.isBusy || this.older.size > 0 ? this.startPeriod() : null;
    });
  }
}
