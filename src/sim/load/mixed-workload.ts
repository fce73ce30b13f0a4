/**
 * Generates a workload from a few parameters: jobs arrive at the given rate and go to the frameworks in turn. The rate
 * does not depend on the master, so a slow master does not slow the workload down.
 */
import { createRandom, type Random } from '../../base/random.js';
import { invalid } from '../../base/errors.js';
import { inRacks, parseAgentGroups } from '../workloads/model/agent-groups.js';
import { amountsOfAgents } from '../workloads/model/amounts.js';
import { type Arrivals, ARRIVALS } from '../workloads/model/arrivals.js';
import { heavyLengthMs } from '../workloads/model/synthetic.js';
import type { AgentGroup, FrameworkPlan, Need, TaskBatch, Workload } from '../workloads/model/workload.js';
import { parseMix, type Profile, PROFILES, takesJobs } from './profiles.js';

export interface MixParameters {
  /** Number of agents, or groups with their own resources: `20*cpus:16;mem:65536`. */
  readonly agents: number | readonly string[];
  /** Resources of each agent for which `agents` gives only a count; the syntax is that of `--resources`. */
  readonly agentResources: string;
  /** Number of racks that the agents are spread over; default 10. */
  readonly racks?: number | undefined;
  /** Framework profiles: `batch:20,ci:5`. */
  readonly mix: string;
  /** Number of roles that the frameworks share; 0: one role for each framework. */
  readonly roles: number;
  /** Tasks submitted per second by all frameworks together; 0: derived from `fill`. */
  readonly rate: number;
  /**
   * The share of all cpus that tasks request. Above 1 frameworks always have waiting tasks: that share is submitted at
   * once at the start, and afterwards as many tasks as end.
   */
  readonly fill: number;
  /** Distribution of job arrivals. */
  readonly arrivals: Arrivals;
  /** The rate is multiplied by this factor after every step. */
  readonly growth: number;
  readonly stepMs: number;
  /** Maximum number of submitted tasks; 0: unlimited. */
  readonly tasks: number;
  /** Share of the cluster that is guaranteed to roles, divided equally. */
  readonly guaranteed: number;
  /** Standard deviation of task run times relative to the mean; `heavy`: most are short and a few very long. */
  readonly lengthSpread: number | 'heavy';
  /** Probes have no tasks before this time, because the warm-up is not measured. */
  readonly warmUpMs: number;
  /** The following values override the profile: tasks per job, run time and resources of a task. */
  readonly jobTasks?: number | undefined;
  readonly taskLengthMs?: number | undefined;
  readonly taskCpus?: number | undefined;
  readonly taskMem?: number | undefined;
}

/** Interval of probe tasks. It equals their run time, so that a probe never exceeds its share. */
const PROBE_MS = 10_000;

/** Jobs of many sizes need one of so many amounts, in equal steps up to twice that of their kind. */
const SIZE_STEPS = { cpus: 40, mem: 64 };

interface Member {
  readonly plan: FrameworkPlan;
  readonly profile: Profile;
}

/** Throws MeteError (INVALID_ARGUMENT) for an invalid mix, or if the rate cannot be derived. */
export function mixedWorkload(name: string, parameters: MixParameters, seed: number): Workload {
  const agents = agentGroupsOf(parameters);
  const all = amountsOfAgents(agents);
  const members = membersOf(parameters);
  const submissionRate = rateFor(members, parameters, all.cpus);
  return {
    name,
    agents,
    frameworks: members.map(({ plan }) => plan),
    quotas: quotasOf(members, parameters, all),
    batches() {
      if (!members.some(({ profile }) => takesJobs(profile))) return probes(members, parameters);
      const random = createRandom(seed).split(name);
      return mergeByTime(jobs(members, parameters, submissionRate, random), probes(members, parameters));
    },
  };
}

/** The simulated agents. Throws MeteError INVALID_ARGUMENT. */
export function agentGroupsOf(parameters: Pick<MixParameters, 'agents' | 'agentResources' | 'racks'>): AgentGroup[] {
  const { agents, agentResources: resources, racks } = parameters;
  const ofCount = (count: number): AgentGroup[] => [{ count, resources }];
  return inRacks(typeof agents === 'number' ? ofCount(agents) : parseAgentGroups(agents, '--agents', ofCount), racks);
}

function membersOf({ mix, roles }: MixParameters): Member[] {
  const members: Member[] = [];
  for (const { profile: name, frameworks } of parseMix(mix)) {
    const profile = PROFILES[name]!;
    const before = members.filter((member) => member.profile === profile).length;
    for (let i = 1; i <= frameworks; i++) {
      const own = `${name}-${before + i}`;
      const role = roles === 0 ? own : `role-${(members.length % roles) + 1}`;
      const { behavior, isProbe = false } = profile;
      members.push({ plan: { name: own, role, behavior, isProbe }, profile });
    }
  }
  return members;
}

export interface TaskShape {
  readonly count: number;
  readonly need: Need;
  readonly lengthMs: number;
}

function shapeOf({ need, jobTasks, lengthMs }: Profile, parameters: MixParameters): TaskShape {
  const { taskCpus = need.cpus, taskMem = need.mem, taskLengthMs = lengthMs } = parameters;
  return { count: parameters.jobTasks ?? jobTasks, need: { cpus: taskCpus, mem: taskMem }, lengthMs: taskLengthMs };
}

function randomNeed(usual: Need, random: Random): Need {
  const amountOf = (kind: 'cpus' | 'mem'): number => {
    const share = random.whole(1, SIZE_STEPS[kind]) / SIZE_STEPS[kind];
    return Math.max(1, Math.round(2000 * usual[kind] * share)) / 1000;
  };
  return { cpus: amountOf('cpus'), mem: amountOf('mem') };
}

/** The largest tasks of each kind of framework in the mix. Those of probes are fixed, and do not count for the rate. */
export function shapesOf(parameters: MixParameters): (TaskShape & { readonly isProbe: boolean })[] {
  return parseMix(parameters.mix).map(({ profile: name }) => {
    const profile = PROFILES[name]!;
    const { need, jobTasks: count, lengthMs, isProbe = false } = profile;
    const shape = isProbe ? { need, count, lengthMs } : shapeOf(profile, parameters);
    const twice = { cpus: 2 * shape.need.cpus, mem: 2 * shape.need.mem };
    return { ...shape, need: profile.hasManySizes === true ? twice : shape.need, isProbe };
  });
}

interface SubmissionRate {
  /** Tasks per second. */
  readonly rate: number;
  /** Tasks submitted at the start. */
  readonly atOnce: number;
}

function rateFor(members: readonly Member[], parameters: MixParameters, allCpus: number): SubmissionRate {
  const { rate, fill } = parameters;
  if (rate > 0) return { rate, atOnce: 0 };
  let tasks = 0;
  let cpus = 0;
  let cpuMs = 0;
  for (const { profile } of members) {
    if (!takesJobs(profile)) continue;
    const { count, need, lengthMs } = shapeOf(profile, parameters);
    tasks += count;
    cpus += count * need.cpus;
    cpuMs += count * need.cpus * lengthMs;
  }
  const found = (Math.min(fill, 1) * allCpus * tasks * 1000) / cpuMs;
  const atOnce = fill > 1 ? (fill * allCpus * tasks) / cpus : 0;
  if (found > 0 && Number.isFinite(found)) return { rate: found, atOnce };
  const reason = 'the rate that fills the cluster is unknown: some tasks never end, take no time or use no cpus';
  const hint = 'set the number of tasks to submit per second';
  throw invalid('--rate', rate, reason, hint);
}

function quotasOf(members: readonly Member[], { guaranteed }: MixParameters, all: Need): Record<string, string> {
  const roles = new Set(members.map(({ plan }) => plan.role));
  if (guaranteed === 0) return {};
  const each = (amount: number): number => Math.floor((amount * guaranteed * 1000) / roles.size) / 1000;
  return Object.fromEntries([...roles].map((role) => [role, `cpus:${each(all.cpus)};mem:${each(all.mem)}`]));
}

function* jobs(
  all: readonly Member[],
  parameters: MixParameters,
  submissionRate: SubmissionRate,
  random: Random,
): Generator<TaskBatch> {
  const { tasks, arrivals, lengthSpread } = parameters;
  const { rate, atOnce } = submissionRate;
  const members = all.flatMap(({ profile }, framework) =>
    takesJobs(profile) ? [{ profile, shape: shapeOf(profile, parameters), framework }] : [],
  );
  const most = tasks === 0 ? Infinity : tasks;
  let atMs = 0;
  let submitted = 0;
  for (let job = 0; submitted < most && members.length > 0; job++) {
    const { framework, profile, shape } = members[job % members.length]!;
    const need = profile.hasManySizes === true ? randomNeed(shape.need, random) : shape.need;
    const count = Math.min(most - submitted, shape.count);
    const lengthMs = randomLength(shape.lengthMs, lengthSpread, random);
    yield { atMs, framework, job, count, need, lengthMs };
    submitted += count;
    if (submitted < atOnce) continue;
    atMs = afterGap(atMs, (ARRIVALS[arrivals](random) * count * 1000) / rate, parameters);
  }
}

/** The end of a gap that would last `gapMs` at the first rate. Its rest shrinks whenever the rate grows. */
function afterGap(fromMs: number, gapMs: number, { growth, stepMs }: MixParameters): number {
  if (growth === 1) return fromMs + gapMs;

  let atMs = fromMs;
  let leftMs = gapMs;
  for (let step = Math.floor(fromMs / stepMs); ; step++) {
    const speed = growth ** step;
    const endMs = (step + 1) * stepMs;
    if (atMs + leftMs / speed <= endMs) return atMs + leftMs / speed;

    leftMs -= (endMs - atMs) * speed;
    atMs = endMs;
  }
}

/** A random run time with this mean; of a normal distribution it is a whole number and not negative. */
function randomLength(meanMs: number, deviation: number | 'heavy', random: Random): number {
  if (deviation === 0 || meanMs === Infinity) return meanMs;
  if (deviation === 'heavy') return heavyLengthMs(meanMs, random);
  return Math.max(0, Math.round(meanMs + meanMs * deviation * random.normal()));
}

/** Probes get tasks in turn, at equal intervals. */
function* probes(members: readonly Member[], { warmUpMs }: MixParameters): Generator<TaskBatch> {
  const all = members.flatMap(({ profile }, framework) => (profile.isProbe === true ? [{ profile, framework }] : []));
  for (let turn = 0; all.length > 0; turn++) {
    const { framework, profile } = all[turn % all.length]!;
    const { need, lengthMs } = profile;
    const atMs = warmUpMs + (turn * PROBE_MS) / all.length;
    yield { atMs, framework, job: -1 - framework, count: 1, need, lengthMs };
  }
}

/** Merges two sources by time; ends with the first. */
function* mergeByTime(first: Iterator<TaskBatch>, second: Iterator<TaskBatch>): Generator<TaskBatch> {
  let a = first.next();
  let b = second.next();
  for (;;) {
    if (a.done === true) return;
    if (b.done === true || a.value.atMs <= b.value.atMs) {
      yield a.value;
      a = first.next();
    } else {
      yield b.value;
      b = second.next();
    }
  }
}
