/** What a scenario of `mete load` consists of. */
import type { JobTraits } from '../workloads/model/job-traits.js';
import type { PRESETS } from '../workloads/model/presets.js';
import type { MixParameters } from './mixed-workload.js';
import type { LoadKind } from './verdict.js';

export type JobScriptName = 'backlog' | 'submit' | 'services' | 'restart' | 'join' | 'reads';

interface JobParameters {
  /** The number of jobs that wait, or of services. */
  readonly jobCount?: number | undefined;
  readonly jobUsers?: number | undefined;
  /** The share of the waiting jobs that has a time limit. */
  readonly jobLimits?: number | undefined;
  /** Each user authenticates as a principal. */
  readonly jobPrincipals?: boolean | undefined;
}

/** How a scenario submits jobs. */
export interface JobCase {
  /** Null: each batch of the generated workload is a job. */
  readonly script: JobScriptName | null;
  readonly kind: LoadKind;
  /** The parameters that have an effect. */
  readonly parameters: readonly (keyof ScenarioParameters)[];
}

/** Churn rates, per second. */
export interface Turnover {
  /** Dropped agent connections; the agents reconnect. */
  readonly linkDrops: number;
  /** Agents that unregister and are replaced; their tasks are lost and launched again. */
  readonly agentTurnover: number;
  /** Frameworks that finish their tasks, are torn down and replaced. */
  readonly frameworkTurnover: number;
}

export interface ScenarioParameters extends MixParameters, JobTraits, JobParameters, Turnover {
  /** Frameworks state what their waiting tasks need. */
  readonly demand?: boolean | undefined;
  /** False: frameworks have the capability UNACKNOWLEDGED_STARTS. */
  readonly acknowledgeStarts?: boolean | undefined;
  /** Frameworks state their demand, and the master preempts tasks. */
  readonly preemption?: boolean | undefined;
  /** Frameworks state their demand, with the durations of tasks. */
  readonly durations?: boolean | undefined;
  /** How long tasks are submitted, including the warm-up; shorter if `tasks` is reached. 0: until all have ended. */
  readonly durationMs: number;
  /** When the master is killed and restarted; 0: never. */
  readonly restartAtMs: number;
  /** The number of labels of each task. With labels, all tasks differ. */
  readonly taskLabels?: number | undefined;
  /** The master's state is read in each form, and by this many clients at once; 0: it is not. */
  readonly readers?: number | undefined;
  /** One of the `sizes` of the scenario. */
  readonly size?: string | undefined;
  /** Settings of a master that is started for the test, as its flags without dashes: `role-sorter=hdrf`. */
  readonly masterFlag?: readonly string[] | undefined;
}

export interface Scenario {
  readonly about: string;
  /** The named workload that is played; absent: tasks are generated from the parameters. */
  readonly preset?: keyof typeof PRESETS;
  readonly parameters: ScenarioParameters;
  /** Variants that `--size` selects, with what differs in each. The first is the default. */
  readonly sizes?: Readonly<Record<string, Pick<Scenario, 'preset' | 'masterSettings'> & Partial<ScenarioParameters>>>;
  /** The scenario submits jobs; absent: it has frameworks. */
  readonly jobs?: JobCase;
  /** Offer timeout of the master; absent: none. */
  readonly offerTimeoutMs?: number;
  /** Further settings of a master that is started for the test, written as in `masterFlag`, which overrides them. */
  readonly masterSettings?: readonly string[];
}
