/** The frames that simulated peers send to a master, by turn, and digests of the frames that they get. */
import { createHash, type Hash } from 'node:crypto';
import type { EngineFactory } from '../../src/allocator/engine/engine.js';
import { decodeFrame, encodeFrame } from '../../src/protocol/codec/codec.js';
import { BenchMaster, type LinkFrame } from '../failover/master.js';
import { type PeersSize, SimulatedPeers } from '../task-life/simulated-peers.js';

export interface Recording {
  readonly links: number;
  readonly turns: readonly { readonly nowMs: number; readonly frames: readonly LinkFrame[] }[];
  /** The first turn after the warm-up, and the tasks that end from then on. */
  readonly firstTimed: number;
  readonly tasks: number;
}

/** A master is deterministic: each of these responds to a recording in the same way. */
export function newMaster(engine: EngineFactory): BenchMaster {
  const master = new BenchMaster(engine, 'master', { reofferIntervalMs: 5 });
  master.recover({ agents: [] });
  return master;
}

export function record(engine: EngineFactory, size: PeersSize & { readonly tasks: number }): Recording {
  const master = newMaster(engine);
  const turns: Recording['turns'][number][] = [];
  master.onTurn = (frames) => turns.push({ nowMs: master.nowMs, frames });
  const peers = new SimulatedPeers(master, size);
  peers.subscribe();
  peers.exchange(size.tasks / 2);
  const [firstTimed, before] = [turns.length, peers.finished];
  peers.exchange(size.tasks);
  master.state.allocator.close();
  return { links: peers.links, turns, firstTimed, tasks: peers.finished - before };
}

/** For each connection, a digest of its messages in order, whatever their frames repeat. */
export function digestsOf(frames: readonly LinkFrame[]): string[] {
  const hashes = new Map<number, Hash>();
  for (const { link, frame } of frames) {
    const hash = hashes.get(link) ?? createHash('sha1');
    hash.update(encodeFrame(decodeFrame(frame)));
    hashes.set(link, hash);
  }
  return [...hashes].map(([link, hash]) => `${link} ${hash.digest('hex')}`);
}
