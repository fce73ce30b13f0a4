/**
 * The disk of a simulated agent: checkpoints in their real encoding, by key. The checkpoints of one turn are stored
 * atomically; a write that a crash interrupts is stored completely or not at all.
 */
import { KEYS } from '../../agent/core/checkpoint.js';
import type { Checkpoint } from '../../agent/core/events.js';
import { type RecoveredAgent, recoverAgent } from '../../agent/core/recovered.js';
import { decodeCheckpoint, encodeCheckpoint } from '../../protocol/stored/checkpoint.js';

export class AgentDisk {
  private readonly records = new Map<string, Uint8Array>();
  private underWay: readonly Checkpoint[] | null = null;

  /** Starts a write: it is durable after `finish`, and possibly if a crash interrupts it. */
  begin(checkpoints: readonly Checkpoint[]): void {
    this.underWay = checkpoints;
  }

  finish(): void {
    for (const { key, record } of this.underWay ?? []) {
      if (record !== null) this.records.set(key, encodeCheckpoint(record));
      else if (key.endsWith('/')) this.removeBelow(key);
      else this.records.delete(key);
    }
    this.underWay = null;
  }

  /** Simulates a crash of the agent, possibly during a write; `isMade`: that write survives. */
  interrupt(isMade: boolean): void {
    if (isMade) this.finish();
    this.underWay = null;
  }

  recover(): RecoveredAgent {
    const keys = [...this.records.keys()].sort();
    return recoverAgent(keys.map((key) => [key, decodeCheckpoint(this.records.get(key)!)] as const));
  }

  /** After a reboot of the machine: running executors and frameworks are lost. */
  forgetRuns(): void {
    this.removeBelow(KEYS.frameworks);
    this.removeBelow(KEYS.runs);
  }

  wipe(): void {
    this.records.clear();
    this.underWay = null;
  }

  private removeBelow(prefix: string): void {
    for (const key of this.records.keys()) if (key.startsWith(prefix)) this.records.delete(key);
  }
}
