/**
 * Idle timeouts of connections. One timer checks all connections of a listener; each outbound connection has its own.
 * Time is counted in checks, so a frame needs no clock. A late check counts once, so a process that was suspended does
 * not disconnect its peers when it resumes.
 */
import { CLOSE } from './close-reason.js';
import type { LinkEnd } from './link-end.js';
import type { TransportLimits } from './transport.js';

/** Checks within the shorter of the two timeouts. */
const SWEEPS = 4;

export class LinkTimeouts {
  readonly links = new Set<LinkEnd>();
  private timer: NodeJS.Timeout | null = null;
  private readonly sweepMs: number;
  private readonly idleSweeps: number;
  private readonly firstSweeps: number;

  /** `awaitsFirst`: new connections must send a frame within `firstFrameTimeoutMs`. */
  constructor(
    private readonly limits: TransportLimits,
    awaitsFirst: boolean,
  ) {
    const { idleTimeoutMs, firstFrameTimeoutMs } = limits;
    this.sweepMs = Math.max(1, Math.min(idleTimeoutMs, awaitsFirst ? firstFrameTimeoutMs : Infinity) / SWEEPS);
    this.idleSweeps = Math.ceil(idleTimeoutMs / this.sweepMs);
    this.firstSweeps = awaitsFirst ? Math.ceil(firstFrameTimeoutMs / this.sweepMs) : Infinity;
  }

  add(link: LinkEnd): void {
    this.links.add(link);
    this.timer ??= setInterval(() => this.sweep(), this.sweepMs).unref();
  }

  delete(link: LinkEnd): void {
    this.links.delete(link);
    if (this.links.size > 0 || this.timer === null) return;
    clearInterval(this.timer);
    this.timer = null;
  }

  /** Closes all connections. */
  endAll(reason: string): void {
    for (const link of [...this.links]) link.end(CLOSE.GOING_AWAY, reason);
  }

  private sweep(): void {
    for (const link of this.links) {
      link.quietSweeps++;
      link.sweeps++;
      const isLate = link.sweeps > this.firstSweeps;
      if (isLate && !(link.hasReceivedFrame && link.isAdmitted)) {
        const missing = link.hasReceivedFrame ? 'not authenticated' : 'no frame received';
        link.end(CLOSE.POLICY_VIOLATION, `${missing} within ${this.limits.firstFrameTimeoutMs} ms`);
      } else if (link.quietSweeps > this.idleSweeps) {
        link.hasTimedOut = true;
        link.end(CLOSE.POLICY_VIOLATION, `idle timeout: nothing received for ${this.limits.idleTimeoutMs} ms`);
      } else if (link.quietSweeps * 2 >= this.idleSweeps) {
        link.ping();
      }
    }
  }
}
