/** The setup of a load test, real or simulated: a scenario with overridden parameters, or a trace. */
import { resolve } from 'node:path';
import { printDuration } from '../../../base/duration.js';
import type { Config } from '../../../daemon/settings/config.js';
import { JOB_LOAD_SETTINGS, PLAYED_SETTINGS, SCENARIO_SETTINGS } from '../../../daemon/settings/load-settings.js';
import { flagOf, publicName, rejectValue } from '../../../platform/settings/setting.js';
import type { Scenario, ScenarioParameters } from '../../../sim/load/scenario-types.js';
import {
  countTasks,
  findScenario,
  played,
  type Setup,
  TRACE_PARAMETERS,
  type TraceSource,
  workloadOf,
} from '../../../sim/load/scenarios.js';
import { agentGroupsOf } from '../../../sim/load/mixed-workload.js';
import { openTraceWithProgress } from '../trace-progress.js';
import type { Workload } from '../../../sim/workloads/model/workload.js';

type Given = Partial<Config<typeof SCENARIO_SETTINGS>> & { readonly seed: number };
type Key = keyof typeof SCENARIO_SETTINGS;

/** Whether a parameter has an effect in a scenario. */
export function hasParameter({ preset, jobs }: Scenario, key: string): boolean {
  if (jobs !== undefined) return jobs.parameters.some((name) => name === key);
  return preset === undefined ? !(key in JOB_LOAD_SETTINGS) : key in PLAYED_SETTINGS;
}

/** Precedence: `given`, `instead`, parameters of the scenario. Throws MeteError INVALID_ARGUMENT. */
export function setupOf(scenario: string, given: Given, instead: Partial<ScenarioParameters> = {}): Setup {
  const found = findScenario(scenario, given.size);
  const { parameters, preset } = found;
  const own = givenParameters(given);
  const unused = (Object.keys(own) as Key[]).find((key) => key !== 'size' && !hasParameter(found, key));
  if (unused !== undefined) {
    const flag = flagOf(publicName(unused, SCENARIO_SETTINGS[unused]));
    const isFixed = preset !== undefined;
    const reason = isFixed ? `the tasks of ${scenario} are fixed` : `it has no effect in the scenario ${scenario}`;
    rejectValue(flag, given[unused], reason, 'remove it, or use another scenario');
  }
  return { scenario, parameters: withWarmUp({ ...parameters, ...instead, ...own }, given), seed: given.seed };
}

/** If the default warm-up would take the whole test, it takes half of it. */
function withWarmUp(parameters: ScenarioParameters, given: Given): ScenarioParameters {
  const { durationMs, warmUpMs } = parameters;
  if (durationMs === 0 || durationMs > warmUpMs) return parameters;
  if (given.warmUpMs === undefined) return { ...parameters, warmUpMs: Math.floor(durationMs / 2) };
  const reason = `it includes the warm-up of ${printDuration(warmUpMs)}, so nothing would be measured`;
  return rejectValue('--duration', printDuration(durationMs), reason, 'raise it, or reduce --warm-up');
}

function givenParameters(given: Given): Partial<ScenarioParameters> {
  const keys = Object.keys(SCENARIO_SETTINGS) as Key[];
  return Object.fromEntries(keys.flatMap((key) => (given[key] === undefined ? [] : [[key, given[key]]])));
}

/** The setup for trace files. */
export function traceSetup(trace: TraceSource, given: Given): Setup {
  const parameters = withWarmUp({ ...TRACE_PARAMETERS, ...givenParameters(given) }, given);
  return { scenario: 'trace', trace, parameters, seed: given.seed };
}

export interface OpenWorkload {
  readonly workload: Workload;
  /** The number of tasks, if the workload ends with its last task. */
  readonly tasks: number | undefined;
  readonly traceDigest?: string;
  /** What was read, and what was skipped. */
  readonly note?: string;
  readonly warnings?: readonly string[];
  /** Removes temporary files. */
  close(): void;
}

/** Reads the trace, or makes the workload of the scenario. Throws MeteError. */
export async function openWorkload(setup: Setup): Promise<OpenWorkload> {
  const { trace: source, parameters } = setup;
  if (source === undefined) {
    const workload = workloadOf(setup);
    return { workload, tasks: countTasks(setup, workload), close: () => undefined };
  }
  const files = source.files.map((file) => resolve(file));
  const trace = await openTraceWithProgress({ ...source, files, agents: agentGroupsOf(parameters) });
  const { workload, tasks, digest: traceDigest, summary: note, warnings } = trace;
  return { workload: played(workload, parameters), tasks, traceDigest, note, warnings, close: () => trace.close() };
}
