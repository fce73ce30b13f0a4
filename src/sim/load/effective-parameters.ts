/** The parameters of a load test with their defaults spelled out, so that equal workloads compare as equal. */
import { ownValue } from '../../base/fields.js';
import { DEFAULT_RACKS } from '../workloads/model/agent-groups.js';
import { effectiveTraits } from '../workloads/model/job-traits.js';
import { parseMix, PROFILES, takesJobs } from './profiles.js';
import type { ScenarioParameters } from './scenario-types.js';
import { SCENARIOS, type Setup } from './scenarios.js';

/** The values that have the same effect as an absent flag. */
const NEUTRAL = {
  racks: DEFAULT_RACKS,
  demand: false,
  durations: false,
  preemption: false,
  acknowledgeStarts: true,
  taskLabels: 0,
  readers: 0,
  jobLimits: 0,
  jobPrincipals: false,
} satisfies Partial<ScenarioParameters>;

function commonValue(values: readonly number[]): number | undefined {
  return new Set(values).size === 1 ? values[0] : undefined;
}

/** What all profiles of the mix agree on. A result of another version may have a mix that this one rejects. */
function defaultsOfMix(mix: string): Partial<ScenarioParameters> {
  try {
    const profiles = parseMix(mix)
      .map(({ profile }) => PROFILES[profile]!)
      .filter(takesJobs);
    return {
      jobTasks: commonValue(profiles.map(({ jobTasks }) => jobTasks)),
      taskLengthMs: commonValue(profiles.map(({ lengthMs }) => lengthMs)),
      taskCpus: commonValue(profiles.map(({ need }) => need.cpus)),
      taskMem: commonValue(profiles.map(({ need }) => need.mem)),
    };
  } catch {
    return {};
  }
}

export function effectiveParameters({ scenario, parameters }: Setup): ScenarioParameters {
  const [size] = Object.keys(ownValue(SCENARIOS, scenario)?.sizes ?? {});
  return { ...NEUTRAL, size, ...defaultsOfMix(parameters.mix), ...parameters, ...effectiveTraits(parameters) };
}
