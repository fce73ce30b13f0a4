/** The scenarios of `mete load` with their parameters; a flag can override each parameter. */
import { defined } from '../../base/defined.js';
import { invalid } from '../../base/errors.js';
import { ownValue } from '../../base/fields.js';
import { parseResources } from '../../resources/parse-text.js';
import { gangRoomOf, withJobTraits } from '../workloads/model/job-traits.js';
import { PRESETS } from '../workloads/model/presets.js';
import type { TraceFormatName } from '../workloads/model/trace-formats.js';
import type { DecimalSign } from '../workloads/model/trace-number.js';
import type { DateOrder } from '../workloads/model/trace-time.js';
import { type AgentGroup, withBehavior, type Workload } from '../workloads/model/workload.js';
import { jobScenarios } from './jobs/job-scenarios.js';
import { agentGroupsOf, mixedWorkload, shapesOf } from './mixed-workload.js';
import type { JobCase, Scenario, ScenarioParameters } from './scenario-types.js';
import type { LoadKind } from './verdict.js';

/** Trace files that are played in real time. */
export interface TraceSource {
  readonly files: readonly string[];
  /** Absent: detected. */
  readonly format?: TraceFormatName;
  readonly decimal?: DecimalSign;
  readonly dates?: DateOrder;
  /** Maximum number of frameworks; further users share them. */
  readonly frameworks: number;
  /** Maximum number of tasks. */
  readonly limit?: number;
  /** Tasks are submitted this many times as fast. */
  readonly speedUp: number;
}

/** A scenario with its effective parameters; stored in results. */
export interface Setup {
  /** A name in SCENARIOS, or `trace`. */
  readonly scenario: string;
  /** Only of `trace`. */
  readonly trace?: TraceSource;
  readonly parameters: ScenarioParameters;
  readonly seed: number;
}

const STEADY: ScenarioParameters = {
  agents: 100,
  agentResources: 'cpus:64;mem:256000',
  mix: 'batch:20',
  roles: 0,
  rate: 1000,
  fill: 0.9,
  arrivals: 'poisson',
  growth: 1,
  stepMs: 5000,
  tasks: 0,
  guaranteed: 0,
  lengthSpread: 0,
  durationMs: 20_000,
  warmUpMs: 3000,
  linkDrops: 0,
  agentTurnover: 0,
  frameworkTurnover: 0,
  restartAtMs: 0,
};

/** Parameters of a workload that does not come from them: a trace or a named workload. */
const PLAYED: ScenarioParameters = { ...STEADY, mix: '', rate: 0, fill: 0, durationMs: 0, warmUpMs: 0 };

/** The default parameters of a trace. */
export const TRACE_PARAMETERS: ScenarioParameters = { ...PLAYED, agentResources: 'cpus:64;mem:262144' };

/** A cluster in production, as in the benchmarks of Mesos' master: long tasks that all differ, with ten labels each. */
const LARGE: ScenarioParameters = {
  ...STEADY,
  agents: 15_000,
  agentResources: 'cpus:12;mem:64000',
  mix: 'service:50',
  taskCpus: 1,
  taskMem: 256,
  taskLabels: 10,
  jobTasks: 50,
  rate: 5000,
  tasks: 150_000,
  warmUpMs: 0,
  durationMs: 600_000,
};

/** What the variants that measure the cost of offers have in common: small agents, which tasks soon fill. */
const MANY_OFFERS = { agentResources: 'cpus:8;mem:32000;ports:[31000-32000]', warmUpMs: 12_000, durationMs: 30_000 };

export const SCENARIOS: Readonly<Record<string, Scenario>> = {
  steady: {
    about: 'short tasks at a steady rate; --size declines: 200 frameworks decline 3,000 agents again and again',
    sizes: {
      batch: {},
      declines: {
        ...MANY_OFFERS,
        agents: 3000,
        mix: 'eager:200',
        rate: 10,
        jobTasks: 1,
        masterSettings: ['offer-flow=mesos', 'allocation-interval=10ms'],
      },
    },
    parameters: STEADY,
  },
  'mixed-tasks': {
    about:
      'tasks of many sizes take ports on 5,000 agents; --size sizes: without ports; equal: of one size; ' +
      'full: 200 frameworks fill 90 % of 750 small agents',
    sizes: {
      ports: {},
      sizes: { mix: 'sizes:20' },
      equal: { mix: 'equal:20' },
      full: { ...MANY_OFFERS, agents: 750, mix: 'ports:200', rate: 0, fill: 0.9, taskLengthMs: 4000 },
    },
    parameters: {
      ...STEADY,
      agents: 5000,
      agentResources: 'cpus:64;mem:256000;ports:[31000-32000]',
      mix: 'ports:20',
      lengthSpread: 0.4,
      warmUpMs: 35_000,
      durationMs: 60_000,
    },
  },
  c1m: {
    about: '1,000 jobs of 1,000 tasks on 5,000 agents, all running at once, as in the C1M challenge of Nomad',
    parameters: {
      ...STEADY,
      agents: 5000,
      mix: 'service:100',
      jobTasks: 1000,
      taskCpus: 0.1,
      taskMem: 32,
      rate: 100_000,
      tasks: 1_000_000,
      durationMs: 600_000,
      warmUpMs: 0,
    },
  },
  'mesos-paper': {
    about: '200 frameworks with an endless backlog of 30 s tasks, and latency of 10 s probes, as in the Mesos paper',
    parameters: {
      ...STEADY,
      agents: 1000,
      agentResources: 'cpus:2;mem:1024',
      mix: 'batch:200,probe:10',
      lengthSpread: 0.33,
      jobTasks: 1,
      taskCpus: 1,
      taskMem: 512,
      taskLengthMs: 30_000,
      rate: 0,
      fill: 1.5,
      durationMs: 120_000,
      warmUpMs: 60_000,
    },
  },
  'one-by-one': {
    about: '200 frameworks that launch one task at a time on a nearly full cluster',
    parameters: {
      ...STEADY,
      agents: 1000,
      agentResources: 'cpus:2;mem:4096',
      mix: 'batch:200,probe:10',
      jobTasks: 1,
      taskCpus: 1,
      taskMem: 512,
      taskLengthMs: 30_000,
      rate: 0,
      fill: 0.95,
      durationMs: 90_000,
      warmUpMs: 35_000,
      demand: true,
      acknowledgeStarts: false,
    },
  },
  failover: {
    about: 'the master is killed and restarted with its registry: time until all agents have reregistered',
    parameters: { ...STEADY, agents: 1000, rate: 200, taskLengthMs: 5000, restartAtMs: 8000, durationMs: 25_000 },
  },
  churn: {
    about: 'agents and frameworks are replaced, connections drop, some frameworks kill half of their tasks',
    parameters: {
      ...STEADY,
      agents: 500,
      mix: 'churn:20,batch:20',
      rate: 500,
      durationMs: 30_000,
      linkDrops: 5,
      agentTurnover: 2,
      frameworkTurnover: 1,
    },
  },
  'many-frameworks': {
    about: '1,000 frameworks, each with its own role',
    parameters: { ...STEADY, agents: 1000, mix: 'batch:1000', jobTasks: 10, rate: 1000 },
  },
  'quota-pressure': {
    about: '200 roles with quota guarantees for 90 % of a full cluster',
    parameters: {
      ...STEADY,
      agents: 200,
      agentResources: 'cpus:8;mem:16384',
      mix: 'batch:200',
      guaranteed: 0.9,
      jobTasks: 20,
      taskCpus: 1,
      taskMem: 512,
      taskLengthMs: 5000,
      rate: 0,
      fill: 1,
    },
  },
  restart: {
    about: 'the master of 5,000 agents with 28 tasks each is killed and restarted: time until a new task runs',
    parameters: {
      ...STEADY,
      agents: 5000,
      agentResources: 'cpus:29;mem:64000',
      mix: 'service:20',
      taskCpus: 1,
      jobTasks: 28,
      rate: 20_000,
      tasks: 140_000,
      warmUpMs: 0,
      restartAtMs: 1000,
      durationMs: 600_000,
    },
  },
  readers: {
    about:
      'tools read a master with 15,000 agents and 150,000 different tasks: its CPU time, and the delay of new tasks',
    parameters: { ...LARGE, readers: 5, stepMs: 2500 },
  },
  'large-restart': {
    about: 'the master of 15,000 agents and 150,000 different tasks is killed and restarted: time until all are back',
    parameters: { ...LARGE, restartAtMs: 1000 },
  },
  kueue: {
    about: "Kueue's performance tests: 15,000 tasks in 30 queues; --size large: 50,000 in 1,000; topology: gangs",
    sizes: {
      small: { preset: 'kueue' },
      large: { preset: 'kueue-large', agents: 10, agentResources: 'cpus:2000;mem:100000' },
      topology: { preset: 'kueue-topology', agents: 640, agentResources: 'cpus:96;mem:262144', durations: true },
    },
    preset: 'kueue',
    parameters: { ...PLAYED, agents: 5, agentResources: 'cpus:120;mem:100000' },
  },
  greedy: {
    about: 'frameworks that hold unused offers; the master rescinds them after 2 s',
    parameters: { ...STEADY, agents: 200, mix: 'greedy:5,batch:20', taskCpus: 1, rate: 200 },
    offerTimeoutMs: 2000,
  },
  soak: {
    about: 'half an hour of mixed load, to check that memory and latencies are stable',
    parameters: {
      ...STEADY,
      agents: 1000,
      mix: 'batch:50,ci:50,dispatcher:20,picky:10,churn:10',
      rate: 1000,
      durationMs: 1_800_000,
      warmUpMs: 60_000,
    },
  },
  ...jobScenarios(STEADY),
};

/** Null if the test has frameworks. */
export function jobCaseOf({ scenario, trace }: Setup): JobCase | null {
  return trace === undefined ? (findScenario(scenario).jobs ?? null) : null;
}

/** The settings that the scenario gives a master which is started for the test. */
export function masterSettingsOf({ scenario, trace, parameters }: Setup): readonly string[] {
  return trace === undefined ? (findScenario(scenario, parameters.size).masterSettings ?? []) : [];
}

export function loadKindOf(setup: Setup): LoadKind {
  const { rate, fill } = setup.parameters;
  return jobCaseOf(setup)?.kind ?? (rate === 0 && fill > 1 ? 'backlog' : 'rate');
}

/** Whether tasks arrive at `--rate` for the whole test. Other tests are meant to queue tasks, or to stop the master. */
export function hasSteadyRate(setup: Setup): boolean {
  const { rate, tasks, restartAtMs } = setup.parameters;
  return loadKindOf(setup) === 'rate' && rate > 0 && tasks === 0 && restartAtMs === 0;
}

/** Whether the tasks come from `mix`, and not from a trace, a named workload or a script. */
function isMixed(setup: Setup): boolean {
  return setup.parameters.mix !== '' && (jobCaseOf(setup)?.script ?? null) === null;
}

/** The mean run time of the longest kind of tasks that arrive at the rate, and end by themselves; 0 without any. */
export function longestTaskMs(setup: Setup): number {
  const shapes = isMixed(setup) ? shapesOf(setup.parameters) : [];
  const ending = shapes.filter(({ isProbe, lengthMs }) => !isProbe && lengthMs < Infinity);
  return Math.max(0, ...ending.map(({ lengthMs }) => lengthMs));
}

/** Throws MeteError INVALID_ARGUMENT if a task fits no agent. Traces skip such tasks, and scripts shrink theirs. */
export function checkTasksFit(setup: Setup, { agents, frameworks, batches }: Workload): void {
  const resources = [...new Set(agents.map((group) => group.resources))].join(' ');
  const hasPorts = (group: AgentGroup): boolean =>
    parseResources(group.resources).lots.some(
      ({ descriptor, ranges }) => descriptor.name === 'ports' && ranges.length > 0,
    );
  if (frameworks.some(({ behavior }) => behavior.takesPorts === true) && !agents.some(hasPorts)) {
    const hint = 'add ports:[31000-32000] to --agents or --agent-resources';
    throw invalid('resources of agents', resources, 'tasks take ports, and no agent has any', hint);
  }

  const isNamed = setup.trace === undefined && findScenario(setup.scenario).preset !== undefined;
  const tasks = isMixed(setup) ? shapesOf(setup.parameters) : isNamed ? batches() : [];
  const roomOf = gangRoomOf(agents);
  for (const { need } of tasks) {
    if (roomOf(need, undefined) > 0) continue;

    const reason = `a task of ${need.cpus} cpus and ${need.mem} MB fits no agent`;
    const hint = `give agents more with --agents or --agent-resources${isNamed ? '' : ', or lower --task-cpus or --task-mem'}`;
    throw invalid('resources of agents', resources, reason, hint);
  }
}

/** Throws MeteError INVALID_ARGUMENT for an unknown name or size. */
export function findScenario(name: string, size?: string): Scenario {
  const found = ownValue(SCENARIOS, name);
  if (found !== undefined) return size === undefined ? found : sized(name, found, size);
  throw invalid(
    'scenario',
    name,
    'there is no such scenario',
    `use one of ${Object.keys(SCENARIOS).join(', ')}; for a file, use mete load trace FILE`,
  );
}

function sized(name: string, scenario: Scenario, size: string): Scenario {
  const { sizes = {}, parameters } = scenario;
  const names = Object.keys(sizes);
  if (!names.includes(size)) {
    const hint =
      names.length === 0
        ? 'remove it, or use the scenario steady, mixed-tasks or kueue'
        : `use one of ${names.join(', ')}`;
    throw invalid('--size', size, `${name} has no such size`, hint);
  }
  const { preset, masterSettings, ...own } = sizes[size]!;
  return { ...scenario, ...defined({ preset, masterSettings }), parameters: { ...parameters, ...own } };
}

/** The workload of a scenario, not of a trace. Throws MeteError INVALID_ARGUMENT for invalid parameters. */
export function workloadOf({ scenario, parameters, seed }: Setup): Workload {
  const { preset, jobs } = findScenario(scenario, parameters.size);
  if (preset !== undefined) return played(PRESETS[preset]!(), parameters);

  const workload = withJobTraits(mixedWorkload(scenario, parameters, seed), parameters, seed);
  return jobs === undefined ? stating(workload, parameters) : { ...workload, frameworks: [] };
}

/** A workload that does not come from the parameters, with their agents and behavior of frameworks. */
export function played(workload: Workload, parameters: ScenarioParameters): Workload {
  return stating({ ...workload, agents: agentGroupsOf(parameters) }, parameters);
}

function stating(given: Workload, parameters: ScenarioParameters): Workload {
  const { demand, durations = false, preemption, acknowledgeStarts = true, taskLabels = 0 } = parameters;
  const labelled = taskLabels === 0 ? given : withBehavior(given, { taskLabels });
  const workload = acknowledgeStarts ? labelled : withBehavior(labelled, { acknowledgesStarts: false });
  const isStated = demand === true || durations || preemption === true;
  return isStated ? withBehavior(workload, { statesDemand: true, statesDurations: durations }) : workload;
}

/** Number of tasks in a workload that ends with its last task; undefined for other scenarios. */
export function countTasks({ scenario, parameters }: Setup, { batches }: Workload): number | undefined {
  const { preset, jobs } = findScenario(scenario);
  if (jobs !== undefined && parameters.tasks > 0) return parameters.tasks;
  if (preset === undefined) return undefined;

  let count = 0;
  for (const batch of batches()) count += batch.count;
  return count;
}
