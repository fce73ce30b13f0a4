/**
 * Tracks how far a v1 framework has read its event stream. The stream is ordered, so the acknowledgement of a status
 * or the answer to an offer proves that the framework has read all events up to that one. Other calls prove nothing: a
 * framework may make them just before a pause, or from another thread.
 *
 * Agents resend a status after 10 s. A paused framework would then read it twice, and one that counts TASK_FINISHED
 * would miscount. So the master does not repeat a status that is still unread on the same stream.
 */
import type { SchedulerCall, SchedulerEvent } from '../../protocol/messages/messages.js';
import type { OfferId } from '../../protocol/schema/schema.js';

/** After this time a status is repeated anyway: the framework may have dropped it, or lost its acknowledgement. */
export const MAX_UNREAD_MS = 60_000;

interface Sent {
  /** Counts the statuses and executors' messages of the stream, from 1. */
  readonly position: number;
  readonly atMs: number;
}

export class UnreadEvents {
  /** The unacknowledged statuses, by uuid. */
  private readonly statuses = new Map<string, Sent>();
  /** The unanswered offers that were sent behind an unread event, with the position of that event. */
  private readonly offers = new Map<OfferId, number>();
  private latest: Sent = { position: 0, atMs: -Infinity };
  private readPosition = 0;

  /** When the latest status or executor's message was sent; -Infinity if the framework is known to have read it. */
  get latestMs(): number {
    return this.latest.position > this.readPosition ? this.latest.atMs : -Infinity;
  }

  /** Records an event that is about to be sent. Returns false if it must be skipped, as the copy of an unread one. */
  admit(event: SchedulerEvent, nowMs: number): boolean {
    if (event.type === 'RESCIND') this.offers.delete(event.offerId);
    if (event.type === 'OFFERS' && this.latest.position > this.readPosition) {
      for (const { id } of event.offers) this.offers.set(id, this.latest.position);
    }

    const uuid = event.type === 'UPDATE' || event.type === 'UPDATE_OPERATION_STATUS' ? event.status.uuid : undefined;
    if (uuid === undefined && event.type !== 'EXECUTOR_MESSAGE') return true;

    const sent = { position: this.latest.position + 1, atMs: nowMs };
    if (uuid !== undefined) {
      const key = keyOf(uuid);
      const first = this.statuses.get(key);
      if (first !== undefined && first.position > this.readPosition && nowMs < first.atMs + MAX_UNREAD_MS) return false;
      this.statuses.set(key, sent);
    }
    this.latest = sent;
    return true;
  }

  noteCall(call: SchedulerCall): void {
    if (call.type === 'ACCEPT' || call.type === 'DECLINE') {
      for (const id of call.offerIds) {
        this.readPosition = Math.max(this.readPosition, this.offers.get(id) ?? 0);
        this.offers.delete(id);
      }
    }
    if (call.type !== 'ACKNOWLEDGE' && call.type !== 'ACKNOWLEDGE_OPERATION_STATUS') return;

    const key = keyOf(call.uuid);
    this.readPosition = Math.max(this.readPosition, this.statuses.get(key)?.position ?? 0);
    this.statuses.delete(key);
  }
}

function keyOf(uuid: Uint8Array): string {
  return Buffer.from(uuid).toString('latin1');
}
