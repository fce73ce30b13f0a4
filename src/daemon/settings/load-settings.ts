/** Settings of `mete load` and `mete sim load`. Unset parameters come from the scenario. */
import { CLIENT_ACCESS } from './access-settings.js';
import { ENSEMBLE, MASTERS } from './cluster-types.js';
import { ELECTION_SETTINGS, ENGINE_SETTINGS, TRANSPORT_SETTINGS } from './common-settings.js';
import type { Config } from './config.js';
import { MASTER_FLAGS } from './master-flags.js';
import { MASTER_SETTINGS } from './master-settings.js';
import { duration, FLAG, integer, megabytes, number, oneOf, PATH, TEXT } from '../../platform/settings/value-types.js';
import { type ValueType, optional, rejectValue, setting } from '../../platform/settings/setting.js';
import { parseAgentGroups } from '../../sim/workloads/model/agent-groups.js';
import { type Arrivals, ARRIVALS } from '../../sim/workloads/model/arrivals.js';

const COUNT = integer({ min: 1, max: 10_000_000 });
const AS_KIND = 'default: that of the framework kind';

/** API of the frameworks: the native protocol, or Mesos' v1 API over HTTP with JSON or protobuf. */
export const LOAD_APIS = ['native', 'json', 'protobuf'] as const;

const SHARE = number({ min: 0, max: 1 });
const LENGTH_SPREAD: ValueType<number | 'heavy'> = {
  form: '<share|heavy>',
  read(value, source) {
    if (value === 'heavy') return value;
    const share = typeof value === 'string' && value !== '' ? Number(value) : value;
    if (typeof share === 'number' && share >= 0 && share <= 1) return share;
    return rejectValue(source, value, "it is neither a number nor 'heavy'", "give a number from 0 to 1, or 'heavy'");
  },
  print: String,
};

const MAX_AGENTS = 200_000;
const AGENT_COUNT = integer({ min: 1, max: MAX_AGENTS });

/** A number of agents, or groups of agents. Groups without resources get the default ones. */
const AGENTS: ValueType<number | readonly string[]> = {
  form: '<n|groups>',
  repeats: true,
  read(value, source) {
    const texts = (Array.isArray(value) ? value : [value]).map(String);
    if (texts.length === 1 && !texts[0]!.includes('*')) return AGENT_COUNT.read(texts[0], source);
    const groups = parseAgentGroups(texts, source, (count) => [{ count, resources: '' }]);
    AGENT_COUNT.read(
      groups.reduce((sum, { count }) => sum + count, 0),
      source,
    );
    return texts;
  },
  print: (value) => (typeof value === 'number' ? String(value) : value.join(' ')),
};

/** Gangs and priorities of generated jobs. */
export const TRAIT_SETTINGS = {
  gangs: optional(SHARE, 'fraction of the jobs whose tasks start together; default: 0, with --near 1'),
  near: optional(oneOf(['rack'] as const), 'with the word rack, each gang runs in one rack'),
  priorities: optional(integer({ min: 1, max: 1000 }), 'number of priorities; each job gets a random one'),
};

/** Agents, frameworks and their tasks; default: that of the scenario (`mete load --list`). */
const WORK_SETTINGS = {
  size: optional(TEXT, 'variant of the scenario steady, mixed-tasks or kueue; mete load --list describes them'),
  agents: optional(AGENTS, "number of simulated agents, or groups as '20*cpus:16;mem:65536'; repeatable"),
  agentResources: optional(TEXT, 'resources of agents without a group, as cpus:64;mem:256000 (MB)'),
  racks: optional(AGENT_COUNT, 'number of racks that the agents are spread over; default: 10'),
  mix: optional(TEXT, 'number of frameworks of each kind, as batch:20,ci:5; --list prints the kinds'),
  roles: optional(integer({ min: 0, max: 100_000 }), 'number of roles; 0: one per framework'),
  rate: optional(number({ min: 0, max: 10_000_000 }), 'tasks submitted per second; 0: derived from --fill'),
  fill: optional(
    number({ min: 0.001, max: 100 }),
    'with --rate 0: requested fraction of all cpus; above 1, tasks always queue',
  ),
  arrivals: optional(
    oneOf(Object.keys(ARRIVALS) as Arrivals[]),
    'arrival process of jobs: uniform, Poisson, or bursts with long pauses as in real traces',
  ),
  growth: optional(number({ min: 1, max: 100 }), 'factor by which the rate grows after each step'),
  stepMs: optional(duration({ min: 500 }), 'length of a step'),
  tasks: optional(integer({ min: 0, max: 100_000_000 }), 'total number of tasks; 0: unlimited'),
  jobTasks: optional(COUNT, `tasks that a framework submits at once; ${AS_KIND}`),
  taskLengthMs: optional(duration(), `mean duration of a task; ${AS_KIND}`),
  lengthSpread: optional(
    LENGTH_SPREAD,
    'standard deviation of task durations, relative to the mean; heavy: heavy-tailed, as in real traces',
  ),
  taskCpus: optional(number({ min: 0.001 }), `cpus of a task; ${AS_KIND}`),
  taskMem: optional(megabytes(), `memory of a task in MB; ${AS_KIND}`),
  taskLabels: optional(integer({ min: 0, max: 1000 }), 'number of labels of each task; with labels, all tasks differ'),
  demand: optional(FLAG, 'frameworks state what their waiting tasks need, and are offered no more'),
  durations: optional(FLAG, 'as --demand, and frameworks state how long tasks take, so that starts are planned'),
  acknowledgeStarts: optional(
    FLAG,
    'frameworks acknowledge TASK_RUNNING, as in Mesos; default: on, except in one-by-one',
  ),
  ...TRAIT_SETTINGS,
  guaranteed: optional(SHARE, 'fraction of the cluster guaranteed to the roles by quota, in equal parts'),
  durationMs: optional(duration({ min: 100 }), 'time during which tasks are submitted, including the warm-up'),
  warmUpMs: optional(duration(), 'initial time excluded from the results'),
};

/** Agents and frameworks that come and go, and the master. */
const TURNOVER_SETTINGS = {
  linkDrops: optional(number({ min: 0, max: 10_000 }), 'agent connections dropped per second, on average'),
  agentTurnover: optional(
    number({ min: 0, max: 10_000 }),
    'agents removed per second, on average; each is replaced and its tasks are relaunched',
  ),
  frameworkTurnover: optional(
    number({ min: 0, max: 10_000 }),
    'frameworks torn down per second, on average, after their work is done; each is replaced',
  ),
  restartAtMs: optional(
    duration(),
    'kill the master after this time (with --tasks, not before all are running), then restart it or, with --zk, ' +
      'fail over to a standby. The test outlasts --duration until all agents and frameworks reconnect. 0: never',
  ),
  preemption: optional(FLAG, 'as --demand, and the started master preempts tasks; the lost work is reported'),
  masterFlag: optional(MASTER_FLAGS, 'flag for the started master, as role-sorter=hdrf; repeatable'),
};

/** Parameters that only scenarios of jobs have. */
export const JOB_LOAD_SETTINGS = {
  jobCount: optional(COUNT, 'number of jobs that wait; in job-services, number of services'),
  jobUsers: optional(integer({ min: 1, max: 100_000 }), 'number of users that submit jobs'),
  jobLimits: optional(SHARE, 'fraction of the waiting jobs that have a time limit'),
  jobPrincipals: optional(FLAG, 'each user of jobs authenticates as a principal with the started master'),
};

const READER_SETTINGS = {
  readers: optional(
    integer({ min: 0, max: 1000 }),
    'measure each large read of the master for a --step, and /state with this many clients at once; 0: none',
  ),
};

/** All parameters of scenarios. */
export const SCENARIO_SETTINGS = { ...WORK_SETTINGS, ...JOB_LOAD_SETTINGS, ...READER_SETTINGS, ...TURNOVER_SETTINGS };

const SEED = setting(
  integer({ min: 0, max: 0xffffffff }),
  1,
  'random seed; the same seed submits the same tasks at the same times',
);

/** The master under test, and the API that frameworks use. */
const MASTER_UNDER_TEST = {
  master: optional(
    MASTERS,
    'address of the master under test, or of the servers that elect it; default: start one for the test',
    'master',
  ),
  sharedMaster: setting(
    FLAG,
    false,
    'test a master that other agents and frameworks use; their tasks fail on simulated agents',
  ),
  zk: optional(
    ENSEMBLE,
    'start several masters, which elect a leader with these ZooKeeper or etcd servers, in a new path for each test',
  ),
  masters: setting(integer({ min: 2, max: 9 }), 3, 'number of masters to start with --zk'),
  ...ELECTION_SETTINGS,
  ...CLIENT_ACCESS,
  api: setting(oneOf(LOAD_APIS), 'native', 'protocol of the frameworks: native, or the v1 API over HTTP'),
  awaitResponses: setting(FLAG, false, 'with the v1 API: a framework sends one call at a time, without pipelining'),
};

/** The end of a test, and its results. */
const MEASUREMENT = {
  drainMs: optional(duration(), 'timeout for running tasks at the end of the test; default: 1mins, with jobs 10mins'),
  allowOverload: setting(FLAG, false, 'exit with 0 even if the rate was not held'),
  processes: optional(integer({ min: 1, max: 64 }), 'load generator processes; default: one per 20,000 agents'),
  seed: SEED,
  json: optional(PATH, 'write the result to this file (-: standard output), for mete load compare'),
  html: optional(PATH, 'write a report with charts to this file'),
  ...ENGINE_SETTINGS,
  ...TRANSPORT_SETTINGS,
  tls: setting(FLAG, false, 'start the master with TLS, with certificates made for the test'),
};

export const LOAD_SETTINGS = {
  ...MASTER_UNDER_TEST,
  ...SCENARIO_SETTINGS,
  until: optional(
    TEXT,
    'increase the rate step by step until this condition holds, as "offerLatencyMs.p99 > 100"; with max: the condition that fails a run',
  ),
  ...MEASUREMENT,
};

export type LoadConfiguration = Config<typeof LOAD_SETTINGS>;

/** The part that does not depend on the workload. */
export type TestConfiguration = Config<typeof MASTER_UNDER_TEST & typeof MEASUREMENT>;

/** Parameters that also apply to workloads that are not generated: traces and named workloads. */
export const PLAYED_SETTINGS = {
  agents: WORK_SETTINGS.agents,
  agentResources: WORK_SETTINGS.agentResources,
  racks: WORK_SETTINGS.racks,
  demand: WORK_SETTINGS.demand,
  durations: WORK_SETTINGS.durations,
  durationMs: WORK_SETTINGS.durationMs,
  warmUpMs: WORK_SETTINGS.warmUpMs,
  ...TURNOVER_SETTINGS,
};

/** Settings of `mete load trace`. */
export const TRACE_LOAD_SETTINGS = { ...MASTER_UNDER_TEST, ...PLAYED_SETTINGS, ...MEASUREMENT };

/** A load test in virtual time, without turnover of agents and frameworks and without dropped connections. */
export const SIMULATED_LOAD_SETTINGS = {
  ...WORK_SETTINGS,
  offerFlow: MASTER_SETTINGS.offerFlow,
  firstOffers: MASTER_SETTINGS.firstOffers,
  offerBudget: MASTER_SETTINGS.offerBudget,
  wayMs: setting(duration(), 1, 'network latency of each message'),
  seed: SEED,
  ...ENGINE_SETTINGS,
};

export type SimulatedLoadConfiguration = Config<typeof SIMULATED_LOAD_SETTINGS>;
