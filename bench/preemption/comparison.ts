/** Simulates a workload with one rule of preemption, and measures its second week. */
import type { EngineFactory } from '../../src/allocator/engine/engine.js';
import { checkIntervalMs, PREEMPTION_DEFAULTS } from '../../src/master/core/preemption/settings.js';
import { createSimulation } from '../../src/sim/workloads/simulation.js';
import { createWorld } from '../../src/sim/world.js';
import {
  createDurationHistogram, type Percentiles, percentilesOf, recordDuration,
} from '../../src/workload/duration-histogram.js';
import type { Workload } from '../../src/workload/workload.js';
import { WEEK_MS } from './philly-trace.js';
import { starvedRoles, Textbook } from './textbook.js';

export const RULES = ['none', 'textbook', 'mete'] as const;

export interface Setup {
  readonly rule: (typeof RULES)[number];
  /** As `--preemption-fair-share`, `--preemption-max-loss` and `--preemption-wait`. */
  readonly fairShare: number;
  readonly maxLoss: number;
  readonly waitMs: number;
  readonly engine: EngineFactory;
  readonly seed: number;
}

export interface Outcome {
  readonly preempted: number;
  /** GPU-hours of tasks that were preempted. */
  readonly lost: number;
  /** GPU-hours that roles lacked of their fair share, and could have used. */
  readonly lacking: number;
  /** How long a role stays below its fair share. */
  readonly belowShareMs: Percentiles;
  /** Until the first start of a job, by role; jobs that have not started count until the end. */
  readonly waitingMs: ReadonlyMap<string, Percentiles>;
}

const HOUR_MS = 3_600_000;

export function simulateRule(workload: Workload, setup: Setup): Outcome {
  const { rule, fairShare, maxLoss, waitMs, engine, seed } = setup;
  const preemption = { ...PREEMPTION_DEFAULTS, fairShare, maxLoss, waitMs };
  const stepMs = checkIntervalMs(preemption);
  const textbook = new Textbook(fairShare, waitMs);
  const world = createWorld();
  const fromMs = world.startMs + WEEK_MS;
  const waits = workload.frameworks.map(() => createDurationHistogram());
  const sums = { preempted: 0, lost: 0, lacking: 0 };
  const simulation = createSimulation({
    workload,
    world,
    seed,
    allocator: { engine, allocationIntervalMs: stepMs },
    master: rule === 'mete' ? { preemption } : {},
    toMaster: textbook.toMaster,
    stepped(step, { batch, launchedMs }, atMs, framework) {
      const isFirstStart = step === 'launched' && batch.lostMs === undefined && batch.atMs >= WEEK_MS;
      if (isFirstStart) recordDuration(waits[framework]!, atMs - world.startMs - batch.atMs);
      if (step !== 'lost' || atMs < fromMs) return;
      sums.preempted++;
      sums.lost += (batch.need.gpus! * (atMs - launchedMs)) / HOUR_MS;
    },
  });
  const below = createDurationHistogram();
  let belowSinceMs = new Map<string, number>();
  while (world.nowMs < fromMs + WEEK_MS) {
    simulation.advance(stepMs);
    const { nowMs } = world;
    if (nowMs >= fromMs) {
      const { claims } = starvedRoles(simulation.master.state, 1);
      const next = new Map(claims.map(({ role }) => [role, belowSinceMs.get(role) ?? nowMs]));
      for (const [role, sinceMs] of belowSinceMs) if (!next.has(role)) recordDuration(below, nowMs - sinceMs);
      belowSinceMs = next;
      const gpus = claims.reduce((sum, { tasks, request }) => sum + (tasks * request.resources.get('gpus')!) / 1000, 0);
      sums.lacking += (gpus * stepMs) / HOUR_MS;
    }
    if (rule === 'textbook') textbook.check(simulation);
  }
  for (const sinceMs of belowSinceMs.values()) recordDuration(below, world.nowMs - sinceMs);
  simulation.frameworks.forEach(({ backlog }, framework) => {
    for (const { batch, left } of backlog.waiting) {
      const isNew = batch.lostMs === undefined && batch.atMs >= WEEK_MS;
      if (isNew) recordDuration(waits[framework]!, 2 * WEEK_MS - batch.atMs, left);
    }
  });
  const waitingMs = new Map(workload.frameworks.map(({ role }, i) => [role, percentilesOf(waits[i]!)]));
  return { ...sums, belowShareMs: percentilesOf(below), waitingMs };
}
