/**
 * The frameworks of Mesos' benchmark MultiFrameworkAllocations (`hierarchical_allocator_benchmarks.cpp`): services,
 * continuous integration, batch dispatchers.
 */
import type { Need } from './workload.js';

interface MesosKind {
  readonly frameworks: number;
  /** Per framework. */
  readonly tasks: number;
  readonly need: Need;
  readonly tasksPerOffer: number;
  /** One role for all frameworks, or one for each. */
  readonly shared: boolean;
}

export const MESOS_KINDS = {
  service: { frameworks: 4, tasks: 4000, need: { cpus: 0.07, mem: 400 }, tasksPerOffer: 100, shared: false },
  ci: { frameworks: 500, tasks: 5, need: { cpus: 0.1, mem: 4000 }, tasksPerOffer: 1, shared: true },
  dispatcher: { frameworks: 50, tasks: 20, need: { cpus: 1, mem: 1000 }, tasksPerOffer: 5, shared: false },
} as const satisfies Readonly<Record<string, MesosKind>>;
