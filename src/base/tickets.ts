/** Random tickets that are valid once, such as those by which the HTTP port passes a client on to the native port. */
import { randomBytes } from 'node:crypto';

/** A client connects to the native port at once. */
const VALID_MS = 10_000;

/** Beyond this number the oldest is dropped. */
const MAX_TICKETS = 100_000;

export class Tickets<T> {
  /** In the order of their issue. */
  private readonly open = new Map<string, { readonly untilMs: number; readonly value: T }>();

  constructor(
    private readonly now: () => number = () => performance.now(),
    private readonly validMs = VALID_MS,
  ) {}

  issue(value: T): string {
    const nowMs = this.now();
    for (const [ticket, { untilMs }] of this.open) {
      if (untilMs > nowMs && this.open.size < MAX_TICKETS) break;
      this.open.delete(ticket);
    }
    const ticket = randomBytes(18).toString('base64url');
    this.open.set(ticket, { untilMs: nowMs + this.validMs, value });
    return ticket;
  }

  /** Undefined: the ticket is unknown, used or expired. */
  redeem(ticket: string): T | undefined {
    const found = this.open.get(ticket);
    this.open.delete(ticket);
    return found !== undefined && found.untilMs > this.now() ? found.value : undefined;
  }
}
