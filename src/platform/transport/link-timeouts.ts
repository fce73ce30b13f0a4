/**
 * Idle timeouts of connections. One timer checks all connections of a listener; each outbound connection has its own.
 * Time is counted in checks, so a frame needs no clock. A late check counts once, so a process that was suspended does
 * not disconnect its peers when it resumes.
 */
import { startInterval } from '../../base/long-timer.js';
import { CLOSE } from './close-reason.js';
import type { LinkEnd } from './link-end.js';
import type { TransportLimits } from './transport.js';

/** Checks within the shorter of the two timeouts. */
const SWEEPS = 4;

/**
 * Each ping is a system call, and 5,000 in a row would pause a master for 100 ms. So the pings of a check are sent in
 * slices, over the first half of the time until the next check.
 */
const SLICE_MS = 20;
const MIN_SLICE = 16;

export class LinkTimeouts {
  readonly links = new Set<LinkEnd>();
  private timer: NodeJS.Timeout | null = null;
  /** Quiet connections that the last check has yet to ping. */
  private unpinged: LinkEnd[] = [];
  private sliceTimer: NodeJS.Timeout | undefined;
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
    this.timer ??= startInterval(() => this.sweep(), this.sweepMs).unref();
  }

  delete(link: LinkEnd): void {
    this.links.delete(link);
    if (this.links.size > 0 || this.timer === null) return;
    clearInterval(this.timer);
    this.timer = null;
    clearTimeout(this.sliceTimer);
    this.unpinged = [];
  }

  /** Closes all connections. */
  endAll(reason: string): void {
    for (const link of [...this.links]) link.end(CLOSE.GOING_AWAY, reason);
  }

  private sweep(): void {
    // A busy process may be behind with the slices.
    this.pingInSlices(Infinity);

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
        this.unpinged.push(link);
      }
    }

    const slices = this.sweepMs / 2 / SLICE_MS;
    this.pingInSlices(Math.max(MIN_SLICE, Math.ceil(this.unpinged.length / slices)));
  }

  private pingInSlices(size: number): void {
    clearTimeout(this.sliceTimer);
    for (const link of this.unpinged.splice(-size)) {
      if (link.quietSweeps > 0 && this.links.has(link)) link.ping();
    }

    if (this.unpinged.length > 0) this.sliceTimer = setTimeout(() => this.pingInSlices(size), SLICE_MS).unref();
  }
}
