/** Simulates a workload with a policy, until all tasks have ended or for a given time, and returns the result. */
import type { EngineFactory } from '../../allocator/engine/engine.js';
import {
  SORTER_OPTIONS,
  sorterIdentity,
  type SorterIdentity,
  type SorterOption,
} from '../../allocator/roles/custom-sorter.js';
import type { AllocatorOptions } from '../../allocator/state.js';
import { defined } from '../../base/defined.js';
import type { PreemptionSettings } from '../../master/core/preemption/settings.js';
import { countAgents } from './model/amounts.js';
import type { OnTasks, Workload } from './model/workload.js';
import { idleSortersAmong } from './idle-sorters.js';
import { type LostWork, LostWorkMeasure } from './lost-work.js';
import { Measure, type Measured } from './measure.js';
import { type OfferCounts, Simulation, type SimulationOptions } from './simulation.js';
import { POLICIES, type Policy, type PolicyName } from './policies.js';
import { createWorld } from '../cluster/world.js';

export interface SimulateOptions {
  readonly engine: EngineFactory;
  readonly seed: number;
  readonly policy: PolicyName;
  /** Names the run in tables; default: the policy. */
  readonly label?: string;
  /** Allocator options that override those of the policy. */
  readonly allocator?: Partial<AllocatorOptions>;
  /** Offer timeout of the master; absent: none. */
  readonly offerTimeoutMs?: number;
  /** Further options of the master, such as its flow of offers. */
  readonly master?: SimulationOptions['master'];
  /** Measures lost work, with these settings of preemption; null: without preemption. */
  readonly preemption?: PreemptionSettings | null;
  /** Message latency in milliseconds; default 1. */
  readonly latencyMs?: number;
  /** Maximum virtual time; absent: until all submitted tasks have ended. */
  readonly untilMs?: number;
  /** Duration of the warm-up, which is excluded from the results; absent: none. */
  readonly warmUpMs?: number;
  /** A task that was preempted has the times of its last run. */
  readonly onTasks?: OnTasks | undefined;
  /** Progress callback: elapsed virtual time, number of finished tasks. */
  readonly onProgress?: (elapsedMs: number, ended: number) => void;
}

export interface SimulationResult extends Measured {
  readonly workload: string;
  readonly policy: PolicyName;
  readonly label: string;
  /** The names of sorters that replace those of the policy. */
  readonly roleSorter?: string;
  readonly frameworkSorter?: string;
  /** The sorters that decided, also those of the policy. */
  readonly sorters: Readonly<Record<SorterOption, SorterIdentity>>;
  /** The replacing sorters that never had anything to order. */
  readonly idleSorters: readonly SorterOption[];
  readonly seed: number;
  /** Duration of the excluded warm-up. */
  readonly warmUpMs: number;
  /** Number of submitted tasks, including the warm-up. */
  readonly submitted: number;
  /** Number of tasks that had not ended at the end. */
  readonly open: number;
  /** Time until the last task ended, or until the simulation ended. */
  readonly makespanMs: number;
  readonly offers: OfferCounts;
  /** Only with the option `preemption`. */
  readonly lostWork?: LostWork;
}

/** Initial sampling interval; it doubles over time, so that sampling does not dominate long simulations. */
const FIRST_SAMPLE_MS = 100;
const SAMPLES = 500;

/** A sample visits every agent, so larger clusters are sampled less often. */
const AGENTS_PER_SAMPLE = 2000;

function nameOf(sorter: AllocatorOptions['roleSorter']): string | undefined {
  return typeof sorter === 'object' ? sorter.name : sorter;
}

function reportOpenTasks({ frameworks, world }: Simulation, onTasks: OnTasks): void {
  for (const { tasks, backlog } of frameworks) {
    for (const { batch, launchedMs } of tasks.values()) onTasks(batch, 1, launchedMs - world.startMs, null);
    for (const { batch, left } of backlog.waiting) onTasks(batch, left, null, null);
  }
}

export function simulateWorkload(given: Workload, options: SimulateOptions): SimulationResult {
  const { engine, seed, policy, untilMs, warmUpMs = 0, offerTimeoutMs, latencyMs, preemption, onProgress } = options;
  const { allocator, workload: adapt, toMaster }: Policy = POLICIES[policy];
  const workload = adapt(given);
  const settings = { ...allocator, ...options.allocator, engine };
  const alwaysIdle = idleSortersAmong(workload.frameworks);
  let idleSorters = SORTER_OPTIONS.filter((option) => options.allocator?.[option] !== undefined);
  const world = createWorld();
  const measure = new Measure(workload, world.startMs, warmUpMs);
  const lostWork = preemption === undefined ? null : new LostWorkMeasure(world.startMs, warmUpMs);
  let steppedMs = world.startMs;
  let ended = 0;
  const simulation: Simulation = new Simulation({
    workload,
    world,
    seed,
    allocator: settings,
    master: { ...options.master, ...defined({ offerTimeoutMs }), ...(preemption ? { preemption } : {}) },
    ...defined({ latencyMs, toMaster }),
    offered() {
      if (idleSorters.every((option) => alwaysIdle.includes(option))) return;

      const rivals = simulation.frameworks.filter(({ backlog, isSuppressed }) => backlog.count > 0 || !isSuppressed);
      idleSorters = idleSortersAmong(rivals.map(({ plan }) => plan)).filter((option) => idleSorters.includes(option));
    },
    stepped(step, task, atMs, framework) {
      steppedMs = atMs;
      if (step === 'ended') {
        ended++;
        options.onTasks?.(task.batch, 1, task.launchedMs - world.startMs, atMs - world.startMs);
      }
      measure.stepped(step, task, atMs, framework);
      lostWork?.stepped(step, task, atMs);
    },
  });
  const endMs = world.startMs + Math.min(untilMs ?? Infinity, workload.endMs ?? Infinity);
  const agents = countAgents(workload.agents);
  let sampleMs = FIRST_SAMPLE_MS * Math.ceil(agents / AGENTS_PER_SAMPLE);
  const warmMs = world.startMs + warmUpMs;
  const isOver = (): boolean => simulation.isSubmitted && simulation.openTasks === 0;
  let before: OfferCounts = { made: 0, accepted: 0, declined: 0 };
  for (let samples = 1; ; samples++) {
    const isCold = world.nowMs < warmMs;
    const untilNextMs = Math.min(endMs, isCold ? warmMs : Infinity) - world.nowMs;
    const goesOn = simulation.advance(Math.min(sampleMs, untilNextMs), isOver);
    if (isCold) before = { ...simulation.offers };
    measure.moment(simulation);
    onProgress?.(world.nowMs - world.startMs, ended);
    if (!goesOn || world.nowMs >= endMs || simulation.isStuck) break;
    if (samples % SAMPLES === 0) sampleMs *= 2;
  }
  if (options.onTasks !== undefined) reportOpenTasks(simulation, options.onTasks);

  return {
    workload: workload.name,
    policy,
    label: options.label ?? policy,
    ...defined({
      roleSorter: nameOf(options.allocator?.roleSorter),
      frameworkSorter: nameOf(options.allocator?.frameworkSorter),
    }),
    sorters: {
      roleSorter: sorterIdentity(settings.roleSorter),
      frameworkSorter: sorterIdentity(settings.frameworkSorter),
    },
    idleSorters,
    seed,
    warmUpMs,
    submitted: simulation.submittedTasks,
    open: simulation.openTasks,
    makespanMs: simulation.openTasks === 0 ? steppedMs - world.startMs : world.nowMs - world.startMs,
    offers: difference(simulation.offers, before),
    ...measure.result(simulation),
    ...(lostWork === null ? {} : { lostWork: lostWork.result(simulation) }),
  };
}

function difference(all: OfferCounts, before: OfferCounts): OfferCounts {
  return {
    made: all.made - before.made,
    accepted: all.accepted - before.accepted,
    declined: all.declined - before.declined,
  };
}
