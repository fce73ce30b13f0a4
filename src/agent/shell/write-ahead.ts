/**
 * Performs the effects of a turn only after its checkpoint records are written. Turns that arrive during a commit are
 * batched into the next one: the slower the disk, the larger the commits. The order is preserved: a turn without
 * records waits for earlier turns.
 *
 * A full disk stalls the checkpoint. Commits are then retried, and only some effects wait (held-effects.ts).
 */
import { isDiskFull } from '../../platform/system/disk-space.js';
import type { CheckpointFiles } from './checkpoint-files.js';
import { HeldEffects, type Turn } from './held-effects.js';

const RETRY_MS = 1000;

export interface GateOptions {
  readonly store: Pick<CheckpointFiles, 'commit' | 'unstored'>;
  readonly perform: (turn: Turn) => void;
  readonly onStall: (isStalled: boolean) => void;
  /** A commit failed for another reason than a full disk. No further effects are performed. */
  readonly onFailure: (error: unknown) => void;
  /** `perform` threw. No further effects are performed. */
  readonly onDefect: (error: unknown) => void;
}

export class OutputGate {
  private readonly waiting: Turn[] = [];
  private stall: { readonly held: HeldEffects; readonly retries: NodeJS.Timeout } | null = null;
  private isClosed = false;
  /** A turn is being processed; new ones are queued. */
  private isBusy = false;

  constructor(private readonly options: GateOptions) {}

  pass(turn: Turn): void {
    if (this.isClosed) return;

    this.waiting.push(turn);
    if (!this.isBusy) this.work();
  }

  /** Discards waiting turns. */
  close(): void {
    this.isClosed = true;
    this.waiting.length = 0;
    clearInterval(this.stall?.retries);
  }

  /** Processes turns until none is left or a commit is asynchronous. */
  private work(): void {
    this.isBusy = true;
    while (this.waiting.length > 0) {
      const committing = this.commit(this.waiting.splice(0));
      if (committing !== null) return void committing.then(() => this.work());
    }
    this.isBusy = false;
  }

  /** Never throws or rejects. */
  private commit(turns: readonly Turn[]): Promise<void> | null {
    const writes = turns.flatMap(({ rest }) => rest.filter((effect) => effect.type === 'Checkpoint'));
    try {
      const storing = this.options.store.commit(writes);
      if (storing !== null)
        return storing.then(
          () => this.stored(turns),
          (error: unknown) => this.failed(turns, error),
        );

      this.stored(turns);
    } catch (error) {
      this.failed(turns, error);
    }
    return null;
  }

  private stored(turns: readonly Turn[]): void {
    const { stall } = this;
    if (stall !== null) {
      this.stall = null;
      clearInterval(stall.retries);
      this.options.onStall(false);
      this.performAll(stall.held.turns);
    }
    this.performAll(turns);
  }

  private failed(turns: readonly Turn[], error: unknown): void {
    const { store, onStall, onFailure } = this.options;
    if (this.isClosed || !isDiskFull(error)) {
      this.close();
      return onFailure(error);
    }

    if (this.stall === null) {
      const retries = setInterval(() => this.pass({ sends: [], rest: [] }), RETRY_MS).unref();
      this.stall = { held: new HeldEffects(), retries };
      onStall(true);
    }

    const { held } = this.stall;
    const unstored = store.unstored();
    this.performAll(turns.map((turn) => held.sift(turn, unstored)));
  }

  private performAll(turns: readonly Turn[]): void {
    for (const turn of turns) {
      if (this.isClosed) return;
      try {
        this.options.perform(turn);
      } catch (error) {
        this.close();
        this.options.onDefect(error);
      }
    }
  }
}
