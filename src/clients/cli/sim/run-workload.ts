/** `mete sim workload`, `load`, `synthetic` and `trace`: run simulations, print results, write files. */
import { isCustomSorter, SORTER_OPTIONS } from '../../../allocator/roles/custom-sorter.js';
import { defined } from '../../../base/defined.js';
import { invalid, MeteError } from '../../../base/errors.js';
import type { SimulatedLoadConfiguration } from '../../../daemon/settings/load-settings.js';
import type { ChosenEngine } from '../../../allocator/native/create-engine.js';
import { flowOptions } from '../../../daemon/settings/offer-flow.js';
import { ENGINE_NOTE } from '../../../daemon/settings/sorters.js';
import type { Turnover } from '../../../sim/load/scenario-types.js';
import { findScenario, masterSettingsOf, workloadOf } from '../../../sim/load/scenarios.js';
import { reportPage } from '../../../sim/report/page.js';
import { valueText } from '../../../charts/units.js';
import {
  type SimulateOptions,
  simulateWorkload,
  type SimulationResult,
} from '../../../sim/workloads/simulate-workload.js';
import { openTraceWithProgress } from '../trace-progress.js';
import { inRacks } from '../../../sim/workloads/model/agent-groups.js';
import { type JobTraits, withJobTraits } from '../../../sim/workloads/model/job-traits.js';
import { PRESETS } from '../../../sim/workloads/model/presets.js';
import { IDLE_SORTER_WARNINGS } from '../../../sim/workloads/idle-sorters.js';
import { syntheticWorkload } from '../../../sim/workloads/model/synthetic.js';
import { withBehavior, type Workload } from '../../../sim/workloads/model/workload.js';
import { engineOf, engineOfFlags } from '../engine-flags.js';
import { createSyncLiveDisplay } from '../live-display.js';
import type { TraceFileFlags } from '../trace-flags.js';
import { setupOf } from '../load/setup.js';
import {
  adapted,
  agentGroups,
  notesOnIdleFlags,
  notesOnQuotas,
  policiesOf,
  type ResultFlags,
  rolesOf,
  type SimulationFlags,
  withShares,
} from './flags.js';
import { measureForecasts } from './forecasts.js';
import { notesOn } from './metrics.js';
import { isPlanned, type PlanFlags, simulatePlans } from './plans.js';
import { preemptionOfFlags } from './preemption-flags.js';
import { comparePreemption } from './preemption.js';
import { reportOf } from './report.js';
import { withShownWaits } from './shown-waits.js';
import { runLabel } from './run-labels.js';
import { type SeededWorkload, seedsFrom, seedsSentence, unseeded } from './seeds.js';
import { TaskRows } from './task-rows.js';
import { printResults } from './output.js';
import { type CommandContext, ExitCode } from '../context.js';
import { checkResultFiles, writeResult } from '../result-files.js';
import { paragraph, printAnswer, resultTable } from '../result-text.js';
import { startRuns } from '../time-left.js';
import { preemptionAnswer, simulationAnswer } from './answer.js';

export interface SyntheticFlags extends SimulationFlags, JobTraits {
  readonly tasks: number;
  readonly frameworks: number;
  readonly roles: number;
  readonly branches?: number;
  readonly load: number;
  readonly taskLength?: number;
  readonly maxJobTasks?: number;
}

export type TraceFlags = SimulationFlags & TraceFileFlags & PlanFlags;

const AGENTS = 100;
const TRACE_AGENTS = '100*cpus:64;mem:262144';

export function simulatePreset(name: string | undefined, flags: SimulationFlags, context: CommandContext): number {
  if (name === undefined) {
    const rows = Object.entries(PRESETS).map(([own, workload]) => [own, workload().about ?? '']);
    context.out(resultTable(['workload', 'description'], rows, context.terminal));
    return ExitCode.OK;
  }
  const found = Object.entries(PRESETS).find(([own]) => own === name);
  if (found !== undefined) return simulate(unseeded(adapted(found[1](), flags)), flags, context);
  const hint = `use one of ${Object.keys(PRESETS).join(', ')}`;
  throw new MeteError('NOT_FOUND', { field: 'workload', value: name, reason: 'unknown workload', hint });
}

export function simulateSynthetic(flags: SyntheticFlags, context: CommandContext): number {
  const { tasks, frameworks, roles, branches, load, taskLength, maxJobTasks } = flags;
  const options = {
    tasks,
    frameworks,
    roles,
    load,
    maxJobTasks,
    agents: flags.agents === undefined ? AGENTS : agentGroups(flags.agents),
    ...defined({ branches, meanLengthMs: taskLength }),
  };
  const seeded: SeededWorkload = (seed) =>
    withJobTraits(adapted(syntheticWorkload({ ...options, seed }), flags), flags, seed);
  return simulate(seeded, flags, context);
}

export async function simulateTrace(files: string[], flags: TraceFlags, context: CommandContext): Promise<number> {
  const { format, decimal, dates, frameworks, limit, speedUp } = flags;
  checkResultFiles(flags, files);
  const trace = await openTraceWithProgress({
    files,
    decimal,
    dates,
    frameworks,
    speedUp,
    keepsJobNames: flags.csv !== undefined,
    agents: inRacks(agentGroups(flags.agents ?? [TRACE_AGENTS]), flags.racks),
    ...defined({ format, limit }),
  });
  try {
    context.out(paragraph(trace.summary, context.terminal));
    for (const text of trace.warnings) context.err(`mete: warning: ${text}`);
    return simulate(unseeded(withShares(trace.workload, flags)), flags, context);
  } finally {
    trace.close();
  }
}

/** Turnover of load tests that is not simulated in virtual time. */
const NOT_SIMULATED: Readonly<Record<keyof Turnover, string>> = {
  linkDrops: 'dropped agent connections',
  agentTurnover: 'removed agents',
  frameworkTurnover: 'removed frameworks',
};

function notesOnTurnover(turnover: Turnover): string[] {
  const left = Object.entries(NOT_SIMULATED).flatMap(([name, what]) => {
    const perSecond = turnover[name as keyof Turnover];
    return perSecond > 0 ? [`${what} (${perSecond})`] : [];
  });
  return left.length === 0 ? [] : [`Not simulated, unlike in mete load (per second): ${left.join(', ')}`];
}

function notesOnSettings(settings: readonly string[]): string[] {
  const flags = settings.map((setting) => `--${setting}`).join(' ');
  return flags === ''
    ? []
    : [`mete load gives the master of this scenario ${flags}; a simulation uses only your flags`];
}

/** Runs a scenario of `mete load` in virtual time, without failover and turnover. Throws MeteError. */
export function simulateLoadScenario(
  scenario: string,
  config: SimulatedLoadConfiguration,
  flags: ResultFlags,
  context: CommandContext,
): number {
  const { seed, wayMs: latencyMs } = config;
  const setup = setupOf(scenario, config);
  const { durationMs, warmUpMs, restartAtMs } = setup.parameters;
  const hasJobs = findScenario(scenario).jobs !== undefined;
  if (restartAtMs > 0 || hasJobs) {
    const reason = `${hasJobs ? 'the API of jobs' : 'master failover'} is not simulated in virtual time`;
    throw invalid('scenario', scenario, reason, `use mete load ${scenario}, or another scenario`);
  }
  const { about, offerTimeoutMs } = findScenario(scenario);
  const notes = notesOnTurnover(setup.parameters);
  const description = notes.length > 0 ? `${about} (here without turnover and dropped connections)` : about;
  const end = durationMs > 0 ? { endMs: durationMs } : {};
  const seeded: SeededWorkload = (own) => ({ ...workloadOf({ ...setup, seed: own }), about: description, ...end });
  return simulatePolicies(seeded, flags, engineOf(config.engine, context), context, {
    seed,
    latencyMs,
    warmUpMs,
    notes: [...notes, ...notesOnSettings(masterSettingsOf(setup))],
    ...(offerTimeoutMs === undefined ? {} : { offerTimeoutMs }),
    ...flowOptions(config),
  });
}

function simulate(seeded: SeededWorkload, flags: SimulationFlags & PlanFlags, context: CommandContext): number {
  if (isPlanned(flags)) return simulatePlans(seeded, flags, context);
  const workload = seeded(flags.seed);
  const { until: untilMs, usageHalfLife: usageHalfLifeMs, seed, forecasts: everyMs } = flags;
  for (const note of notesOnIdleFlags(flags)) context.err(`mete: warning: ${note}`);
  if (everyMs !== undefined) return measureForecasts(workload, everyMs, flags, context);
  const engine = engineOfFlags({ ...flags }, context);
  const notes = notesOnQuotas(Object.keys(workload.quotas ?? {}), rolesOf(workload.frameworks));
  return simulatePolicies(seeded, flags, engine, context, {
    seed,
    notes,
    master: flowOptions(defined({ offerFlow: flags.offerFlow })).master,
    ...(untilMs === undefined ? {} : { untilMs }),
    ...(usageHalfLifeMs === undefined ? {} : { allocator: { usageHalfLifeMs } }),
  });
}

/** Returns the share of a run that is done: of its time if it has an end, or else of its tasks. */
function progressMeter(workload: Workload, untilMs = Infinity): (elapsedMs: number, ended: number) => number {
  const endMs = Math.min(untilMs, workload.endMs ?? Infinity);

  // A workload with an end may submit tasks for ever.
  let tasks = 0;
  if (endMs === Infinity) for (const { count } of workload.batches()) tasks += count;
  return (elapsedMs, ended) => (tasks === 0 ? elapsedMs / endMs : ended / tasks);
}

interface RunOptions extends Omit<SimulateOptions, 'engine' | 'policy'> {
  /** Notes about all results. */
  readonly notes?: readonly string[];
}

function simulatePolicies(
  seeded: SeededWorkload,
  flags: ResultFlags,
  engine: ChosenEngine,
  context: CommandContext,
  { notes = [], ...options }: RunOptions,
): number {
  const workload = seeded(options.seed);
  checkResultFiles(flags);
  const { sorters = [{}] } = flags;
  const isCustom = sorters.some((one) => Object.values(one).some(isCustomSorter));
  const name = isCustom ? 'typescript' : engine.name;
  if (isCustom) context.err(`mete: ${ENGINE_NOTE}`);

  const runs = policiesOf(flags).flatMap((policy) =>
    sorters.map((one) => ({
      policy,
      label: runLabel(policy, one, sorters),
      allocator: { ...options.allocator, ...one },
    })),
  );
  const tasks = new TaskRows(workload, flags.csv);
  const live = createSyncLiveDisplay();
  const preemption = preemptionOfFlags(flags);
  const variants = preemption === undefined ? 1 : 2;
  const seeds = seedsFrom(options.seed, runs.length * variants === 1 ? 1 : flags.runs);
  const progressOf = startRuns(runs.length * variants * seeds.length);
  let started = 0;
  const run = (more: Partial<SimulateOptions>): SimulationResult[][] =>
    runs.map(({ policy, label, allocator }) =>
      seeds.map((seed, at) => {
        // Only frameworks that state their demand can preempt.
        const played = preemption === undefined ? seeded(seed) : withBehavior(seeded(seed), { statesDemand: true });
        const doneShare = progressMeter(played, options.untilMs);
        const onTasks = at > 0 ? undefined : tasks.of(more.preemption === null ? `${label}/no-preemption` : label);
        const index = started++;
        const onProgress = (elapsedMs: number, ended: number): void => {
          const done = `${label}: ${valueText(elapsedMs, 'ms')} of virtual time, ${ended} tasks done`;
          live.show([`${progressOf(index, doneShare(elapsedMs, ended))}; ${done}`]);
        };
        const own = { engine: engine.factory, seed, policy, label, allocator, onTasks, onProgress };
        return simulateWorkload(played, { ...options, ...more, ...own });
      }),
    );
  const compared = run(preemption === undefined ? {} : { preemption });
  const without = preemption === undefined ? undefined : run({ preemption: null });
  // Tables and files have the first seed.
  const results = compared.map(([first]) => first!);
  const noPreemption = without?.map(([first]) => first!);
  live.clear();
  live.close();

  const idle = SORTER_OPTIONS.filter((option) => results.every(({ idleSorters }) => idleSorters.includes(option)));
  const warnings = idle.map((option) => IDLE_SORTER_WARNINGS[option]);
  const allNotes = [...notes, ...notesOn(results)];
  const ofPreemption = without === undefined ? '' : `${preemptionAnswer(compared[0]!, without[0]!)} `;
  const { untilMs } = options;
  const limit = untilMs === undefined ? '' : ` The simulation was limited to ${valueText(untilMs, 'ms')}.`;
  const shown = compared.map((own) => own.map(withShownWaits));
  const answer = ofPreemption + simulationAnswer(shown) + limit + seedsSentence(seeds);
  printAnswer(answer, context);
  context.out(
    printResults(
      workload,
      context.terminal.isTerminal ? results.map(withShownWaits) : results,
      allNotes,
      context.terminal,
    ),
  );
  noPreemption?.forEach((other, i) => context.out(`\n${comparePreemption([results[i]!, other], context.terminal)}`));
  for (const text of warnings) context.err(`mete: warning: ${text}`);

  tasks.write(context);
  if (flags.json !== undefined) {
    writeResult(
      '--json',
      flags.json,
      [`${JSON.stringify({ engine: name, results, noPreemption }, null, 2)}\n`],
      context,
    );
  }
  if (flags.html !== undefined) {
    const facts = { answer, engine: name, seed: options.seed, notes: [...warnings, ...allNotes] };
    writeResult('--html', flags.html, [reportPage(reportOf(workload, shown, facts))], context);
  }
  return ExitCode.OK;
}
