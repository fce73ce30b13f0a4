/**
 * Measures allocation cycles of a large cluster on each available engine: 10,000 agents with ports in use are offered
 * to 1,000 frameworks of one role, which decline all offers permanently, several times. The setup is that of Mesos'
 * DeclineOffers benchmark. Times are printed only if all engines make the same offers.
 */
import type { EngineFactory } from '../../../allocator/engine/engine.js';
import { HierarchicalAllocator } from '../../../allocator/hierarchical-allocator.js';
import type { Offer } from '../../../allocator/model.js';
import { parseResources } from '../../../resources/parse-text.js';
import { medianOf } from '../../../sim/report/shift.js';
import { formatTable } from '../table.js';
import { fastestRun } from './demo-warm-run.js';

const ROUNDS = 9;
const TOTAL = 'cpus:24;mem:4096;disk:4096;ports:[31000-32000]';
const USED_PORTS = [...Array.from({ length: 15 }, (_, i) => `${31000 + 2 * i}-${31000 + 2 * i}`), '31030-32000'];
const USED = `cpus:16;mem:2014;disk:1024;ports:[${USED_PORTS.join(',')}]`;
const DECLINE_FOREVER = { refuseSeconds: 365 * 24 * 3600 };

export interface CycleSize {
  readonly agents: number;
  readonly frameworks: number;
}

interface CycleResult {
  readonly engine: string;
  readonly cyclesMs: readonly number[];
  readonly digest: number;
  readonly offers: number;
}

/** A hash of the offers and their order. */
function digest(seed: number, offers: readonly Offer[]): number {
  let hash = seed;
  for (const { frameworkId, agentId, resources } of offers) {
    const text = `${frameworkId} ${agentId} ${resources.lots.length}`;
    for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  }
  return hash;
}

function measure(name: string, engine: EngineFactory, size: CycleSize): CycleResult {
  const allocator = new HierarchicalAllocator({ engine });
  const total = parseResources(TOTAL);
  const used = parseResources(USED);
  for (let i = 0; i < size.frameworks; i++) {
    allocator.addFramework({ id: `framework${i}`, roles: ['*'], capabilities: ['MULTI_ROLE'] });
  }
  for (let i = 0; i < size.agents; i++) {
    const holder = { frameworkId: `framework${i % size.frameworks}`, role: '*', resources: used };
    allocator.addAgent({ id: `agent${i}`, total, used: [holder] });
  }
  let { offers } = allocator.run(0);
  const cyclesMs: number[] = [];
  let hash = digest(0, offers);
  for (let round = 1; round <= ROUNDS; round++) {
    for (const { frameworkId, agentId, role, resources } of offers) {
      allocator.recoverResources(frameworkId, agentId, role, resources, DECLINE_FOREVER);
    }
    const before = performance.now();
    ({ offers } = allocator.allocate(round * 1000));
    cyclesMs.push(performance.now() - before);
    hash = digest(hash, offers);
  }
  allocator.close();
  return { engine: name, cyclesMs, digest: hash, offers: offers.length };
}

/** Measures each engine; throws if their offers differ. */
export function demonstrateCycle(
  engines: readonly { name: string; factory: EngineFactory }[],
  size: CycleSize,
): string {
  const results = engines.map(({ name, factory }) =>
    fastestRun(
      () => measure(name, factory, size),
      ({ cyclesMs }) => medianOf(cyclesMs),
    ),
  );
  for (const result of results) {
    if (result.digest !== results[0]!.digest) throw new Error(`${result.engine} and ${results[0]!.engine} differ`);
  }
  const best = Math.min(...results.map((result) => medianOf(result.cyclesMs)));
  const rows = results.map((result) => {
    const ms = medianOf(result.cyclesMs);
    const perOffer = result.offers === 0 ? '-' : `${((ms * 1000) / result.offers).toFixed(2)} µs`;
    const ratio = `${(ms / best).toFixed(2)} x`;
    return [result.engine, `${ms.toFixed(2)} ms`, String(result.offers), perOffer, ratio];
  });
  const agreement = results.length > 1 ? '\nBoth engines made the same offers in the same order.' : '';
  return formatTable(['engine', 'cycle (median)', 'offers', 'per offer', 'ratio'], rows) + agreement;
}
