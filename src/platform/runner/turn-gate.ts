/**
 * Lets sockets go first while cores keep a process busy. A master has a core for itself and one for the jobs of each
 * principal, and their turns would add up to one long iteration of the event loop. Node also accepts only one connection
 * in an iteration (libuv 1.45), so the last of a hundred new clients would wait for a hundred turns of each core.
 *
 * - After turns of `BUSY_MS` in all, there is a pause in which the sockets are served.
 * - The pause ends when the accept queue is empty, or after a timeout of `ACCEPT_MS`.
 * - Every turn runs, in the order of the calls. Only that of the master's own core overtakes others, once it has waited
 *   for `BUSY_MS`: it answers all other cores, so with one turn in fifty its queue would grow without end.
 */
import type { Clock } from './clock.js';

const BUSY_MS = 20;
const ACCEPT_MS = 10;

/** A clock whose deferred calls are those turns. */
export class TurnGate implements Clock {
  private readonly turns: (() => void)[] = [];
  /** No turn runs before the next iteration. */
  private isClosed = false;
  private busyMs = 0;
  private hasAccepted = false;
  /** The deadline of the pause; null: there is none. */
  private pauseEndMs: number | null = null;
  /** The waiting turn of the master's own core, and how long other turns have run before it. */
  private masterTurn: { readonly turn: () => void; waitedMs: number } | null = null;

  /** The clock of the master's own core. */
  readonly ofMaster: Clock = {
    nowMs: () => this.nowMs(),
    wakeAt: (atMs, callback) => this.wakeAt(atMs, callback),
    defer: (turn) => {
      this.masterTurn = { turn, waitedMs: 0 };
      this.defer(turn);
    },
  };

  constructor(private readonly clock: Clock) {}

  nowMs(): number {
    return this.clock.nowMs();
  }

  /** A timer is not delayed, but the turn that it begins counts towards the next pause. */
  wakeAt(atMs: number, callback: () => void): () => void {
    return this.clock.wakeAt(atMs, () => this.run(callback));
  }

  defer(turn: () => void): void {
    this.turns.push(turn);
    this.clock.defer(this.runNext);
  }

  /** A connection was accepted, so more may wait. */
  noteConnection(): void {
    this.hasAccepted = true;
  }

  /** One call of this is pending for each turn. */
  private readonly runNext = (): void => {
    const beginMs = this.nowMs();
    if (!this.isClosed && this.areSocketsDue(beginMs)) this.close(beginMs);
    if (this.isClosed) return this.clock.defer(this.runNext);

    this.pauseEndMs = null;
    this.run(this.takeNext());
  };

  private takeNext(): () => void {
    const { turns, masterTurn } = this;
    const at = masterTurn !== null && masterTurn.waitedMs >= BUSY_MS ? turns.indexOf(masterTurn.turn) : 0;
    const turn = turns.splice(at, 1)[0]!;

    if (turn === masterTurn?.turn) this.masterTurn = null;
    return turn;
  }

  private run(turn: () => void): void {
    const { masterTurn } = this;
    const beginMs = this.nowMs();
    turn();

    const turnMs = this.nowMs() - beginMs;
    this.busyMs += turnMs;
    if (masterTurn !== null) masterTurn.waitedMs += turnMs;
  }

  private areSocketsDue(nowMs: number): boolean {
    return this.pauseEndMs === null ? this.busyMs >= BUSY_MS : this.hasAccepted && nowMs < this.pauseEndMs;
  }

  private close(nowMs: number): void {
    this.pauseEndMs ??= nowMs + ACCEPT_MS;
    this.isClosed = true;
    this.busyMs = 0;
    this.hasAccepted = false;
    this.clock.defer(() => (this.isClosed = false));
  }
}
