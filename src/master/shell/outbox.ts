/**
 * Sends the messages of a master. A socket write, with the read at the other end and the response, costs more than the
 * status update in it. So a busy master delays routine status updates and their acknowledgements until it has another
 * message for the same connection.
 *
 * Invariants: the messages of a connection keep their order; none is dropped while the connection is open; none waits
 * longer than MAX_DELAY_MS. An agent sends the next update of a task only after the acknowledgement, so only messages
 * of frameworks with long tasks wait: those tasks still run when it arrives.
 */
import type { LinkId } from '../../base/core.js';
import { countRows } from '../../protocol/codec/columns.js';
import { mapSecrets, revealed } from '../../protocol/messages/hidden-secrets.js';
import type { AgentEvent, SchedulerEvent } from '../../protocol/messages/messages.js';
import type { Clock } from '../../platform/runner/clock.js';
import type { LinkBatch } from '../../platform/runner/runner.js';
import type { TaskStatus } from '../../protocol/messages/task.js';
import { isPlainStart, isStart } from '../../protocol/messages/unacknowledged-starts.js';
import type { Framework, MasterState } from '../core/state.js';
import type { MasterLinks } from './backpressure.js';

export type Outgoing = SchedulerEvent | AgentEvent;

export const MAX_DELAY_MS = 50;

/** Messages that are due within this time leave together, so that the timer fires less often. */
const SLACK_MS = 10;

/** This many messages are worth a write of their own. */
const FULL_ROWS = 64;

/** The tasks of a framework count as long if this many of its latest ones were. */
const LONG_TASKS = 8;

interface Delayed {
  readonly messages: readonly Outgoing[];
  readonly dueMs: number;
}

export interface OutboxOptions {
  readonly state: Pick<MasterState, 'links' | 'frameworks'>;
  readonly links: Pick<MasterLinks, 'send' | 'takesFrames'>;
  readonly clock: Clock;
  /** Checked before delayed messages are sent; if false, they are dropped. */
  readonly mayAct: () => boolean;
}

/** A start or a success, reported by an agent. */
function isRoutineStatus(status: TaskStatus): boolean {
  if (status.uuid === undefined) return status.source === 'SOURCE_EXECUTOR' && isPlainStart(status);
  return isStart(status.state) || status.state === 'TASK_FINISHED';
}

export class Outbox {
  /** In the order of their deadlines. */
  private readonly delayed = new Map<LinkId, Delayed>();
  private cancelWake: (() => void) | null = null;

  constructor(private readonly options: OutboxOptions) {}

  /** Sends or delays the messages of a turn. `isBusy`: see pacer.ts. */
  send(sends: readonly LinkBatch<Outgoing>[], isBusy: boolean): void {
    const nowMs = this.options.clock.nowMs();
    for (const { link, messages: added } of sends) {
      const before = this.delayed.get(link);
      const messages = before === undefined ? added : [...before.messages, ...added];
      if (isBusy && this.canWait(link, added) && countRows(messages) < FULL_ROWS) {
        this.delayed.set(link, { messages, dueMs: before?.dueMs ?? nowMs + MAX_DELAY_MS });
      } else this.write(link, messages);
    }
    if (this.cancelWake === null) this.setTimer();
  }

  /** Sends the delayed messages of a connection, before it is closed. */
  flush(link: LinkId): void {
    const delayed = this.delayed.get(link);
    if (delayed !== undefined) this.write(link, delayed.messages);
  }

  /** Sends all delayed messages. */
  stop(): void {
    this.cancelWake?.();
    this.flushUntil(Infinity);
  }

  private canWait(link: LinkId, messages: readonly Outgoing[]): boolean {
    const isRoutine = (message: Outgoing): boolean => (this.ownerOf(link, message)?.longTasksInRow ?? 0) >= LONG_TASKS;
    return messages.every(isRoutine) && this.options.links.takesFrames(link);
  }

  /** The framework of an acknowledgement, or of a routine status; undefined for the rest. */
  private ownerOf(link: LinkId, message: Outgoing): Framework | undefined {
    const { frameworks, links } = this.options.state;
    if (message.type === 'STATUS_UPDATE_ACKNOWLEDGEMENT') return frameworks.get(message.frameworkId);
    if (message.type !== 'UPDATE' || !isRoutineStatus(message.status)) return undefined;
    const owner = links.get(link)?.owner;
    return owner?.type === 'framework' ? owner.framework : undefined;
  }

  /** Secrets are hidden in the state; their receivers get the values. */
  private write(link: LinkId, messages: readonly Outgoing[]): void {
    this.delayed.delete(link);
    this.options.links.send(
      link,
      messages.map((message) => mapSecrets(message, revealed)),
    );
  }

  private setTimer(): void {
    const [first] = this.delayed.values();
    if (first === undefined) return;
    const { clock } = this.options;
    this.cancelWake = clock.wakeAt(first.dueMs, () => this.flushUntil(clock.nowMs() + SLACK_MS));
  }

  private flushUntil(latestMs: number): void {
    this.cancelWake = null;
    if (this.delayed.size > 0 && !this.options.mayAct()) this.delayed.clear();
    for (const [link, { messages, dueMs }] of this.delayed) {
      if (dueMs > latestMs) break;
      this.write(link, messages);
    }
    this.setTimer();
  }
}
