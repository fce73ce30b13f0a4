/**
 * Awaits the exit of the processes that are left of a command after its main process has exited, or kills them. Such
 * processes are not children of this one, so the process table is polled. One scan serves all callers, and scans take
 * at most a fifth of the time, however many processes the machine has.
 */
import { startTimer } from '../../base/long-timer.js';
import { findMembers, type Marks, signal } from '../processes/members.js';
import { readProcessTable } from '../processes/proc.js';

/** The pause between two scans: at least this long, and this multiple of the duration of the last scan. */
const MIN_PAUSE_MS = 10;
const PAUSE_FACTOR = 4;

export class ProcessReaper {
  private readonly waiting = new Map<Marks, () => void>();
  /** Their members are killed by the next scans. */
  private readonly doomed = new Set<Marks>();
  private timer: NodeJS.Timeout | null = null;
  private nextScanMs = 0;

  /** Resolves when no member lives. */
  untilGone(marks: Marks): Promise<void> {
    return new Promise((resolve) => {
      this.waiting.set(marks, resolve);
      this.arm();
    });
  }

  /** Kills the process groups of the sessions at once, and all other members with the next scans. */
  kill(marks: Marks): void {
    for (const leader of marks.sessions) signal(-leader, 'SIGKILL');
    this.doomed.add(marks);
  }

  /** Stops the scans; promises of `untilGone` stay pending. */
  close(): void {
    this.waiting.clear();
    if (this.timer !== null) clearTimeout(this.timer);
    this.timer = null;
  }

  private arm(): void {
    if (this.timer !== null || this.waiting.size === 0) return;
    this.timer = startTimer(() => this.scan(), Math.max(0, this.nextScanMs - performance.now()));
  }

  private scan(): void {
    this.timer = null;
    const startMs = performance.now();
    const table = readProcessTable();
    for (const [marks, resolve] of this.waiting) {
      const members = findMembers(marks, table);
      if (members.length === 0) {
        // Where processes cannot be listed, their groups may still have members.
        if (table.processes.length === 0) this.kill(marks);
        this.waiting.delete(marks);
        this.doomed.delete(marks);
        resolve();
      } else if (this.doomed.has(marks)) {
        // None may start others before it is killed.
        for (const { pid } of members) signal(pid, 'SIGSTOP');
        for (const { pid } of members) signal(pid, 'SIGKILL');
      }
    }
    const endMs = performance.now();
    this.nextScanMs = endMs + Math.max(MIN_PAUSE_MS, PAUSE_FACTOR * (endMs - startMs));
    this.arm();
  }
}
