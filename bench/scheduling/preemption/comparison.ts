/** Simulates a workload with one rule of preemption, for two weeks. */
import type { EngineFactory } from '../../../src/allocator/engine/engine.js';
import { checkIntervalMs, PREEMPTION_DEFAULTS } from '../../../src/master/core/preemption/settings.js';
import { Simulation } from '../../../src/sim/workloads/simulation.js';
import type { LaunchedTask } from '../../../src/sim/workloads/model/framework-state.js';
import type { Workload } from '../../../src/sim/workloads/model/workload.js';
import { WEEK_MS } from './philly-trace.js';
import type { Run } from './runs.js';
import { Textbook } from './textbook.js';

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

export function simulateRule(workload: Workload, { rule, fairShare, maxLoss, waitMs, engine, seed }: Setup): Run[] {
  const preemption = { ...PREEMPTION_DEFAULTS, fairShare, maxLoss, waitMs };
  const stepMs = checkIntervalMs(preemption);
  const textbook = new Textbook(fairShare, waitMs);
  const runs = new Map<LaunchedTask, Run>();
  const simulation = new Simulation({
    workload,
    seed,
    allocator: { engine, allocationIntervalMs: stepMs },
    master: rule === 'mete' ? { preemption } : {},
    toMaster: textbook.toMaster,
    stepped(step, task, atMs) {
      const { startMs } = simulation.world;
      const endMs = step === 'launched' || step === 'running' ? 2 * WEEK_MS : atMs - startMs;
      runs.set(task, { job: task.batch.job, startMs: task.launchedMs - startMs, endMs, isPreempted: step === 'lost' });
    },
  });
  for (let ms = 0; ms < 2 * WEEK_MS; ms += stepMs) {
    simulation.advance(stepMs);
    if (rule === 'textbook') textbook.check(simulation);
  }
  return [...runs.values()];
}
