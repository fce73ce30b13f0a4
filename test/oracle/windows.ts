/**
 * The limit of agents per client after REVIVE: a few until 20 ms after the first run with the client, then four times
 * as many every 20 ms, and all after the fourth time. It does not increase while a response is awaited.
 */
import type { OracleFramework } from './framework.js';
import type { OracleTimers, Timer } from './timers.js';

interface Window {
  /** Number of increases. */
  age: number;
  room: number;
  timer: Timer | null;
}

export class OracleWindows {
  /** Frameworks that have yet to respond to offers. */
  awaited: ReadonlySet<string> = new Set();
  private readonly windows = new Map<OracleFramework, Map<string, Window>>();

  constructor(
    private readonly first: number,
    private readonly timers: OracleTimers,
    /** Called when a limit has increased. */
    private readonly ask: () => void,
  ) {}

  private of(framework: OracleFramework): Map<string, Window> {
    const own = this.windows.get(framework) ?? new Map<string, Window>();
    this.windows.set(framework, own);
    return own;
  }

  open(framework: OracleFramework, role: string): void {
    if (this.first === Infinity) return;
    const window = this.of(framework).get(role) ?? { age: 0, room: 0, timer: null };
    window.room = this.first * 4 ** window.age;
    this.of(framework).set(role, window);
  }

  /** Clients that do not accept offers, or state their demand, have no limit. */
  refresh(framework: OracleFramework): void {
    for (const [role, { timer }] of this.of(framework)) {
      if (framework.wantsOffersIn(role) && !framework.demands.has(role)) continue;
      if (timer !== null) this.timers.cancel(timer);
      this.of(framework).delete(role);
    }
  }

  hasAny(framework: OracleFramework): boolean {
    return this.of(framework).size > 0;
  }

  hasRoom(framework: OracleFramework, role: string): boolean {
    return this.roomOf(framework, role) > 0;
  }

  roomOf(framework: OracleFramework, role: string): number {
    return this.of(framework).get(role)?.room ?? Infinity;
  }

  /** Counts a grant. */
  take(framework: OracleFramework, role: string): void {
    const window = this.of(framework).get(role);
    if (window !== undefined) window.room--;
  }

  /** Called after a run. */
  runEnded(): void {
    for (const [{ id }, own] of this.windows) {
      for (const [role, window] of own) if (window.timer === null) this.growLater(id, own, role, window);
    }
  }

  private growLater(id: string, own: Map<string, Window>, role: string, window: Window): void {
    window.timer = this.timers.create('window', 20, () => {
      if (this.awaited.has(id)) {
        this.growLater(id, own, role, window);
        return;
      }
      if (window.room === 0) this.ask();
      window.age += this.timers.nowMs - window.timer!.deadlineMs < 500 ? 1 : 4;
      window.room = this.first * 4 ** window.age;
      if (window.age >= 4) own.delete(role);
      else this.growLater(id, own, role, window);
    });
  }
}
