/**
 * A cluster in use: its agents and frameworks, which offers get a task, and when the tasks end. It makes no call of
 * the allocator; calls.ts does.
 *
 * While the cluster fills, each offer gets a task. Later a quarter of them does. A task runs for 1 to 80 rounds, and the
 * rest of its offer is declined.
 */
import type { AgentOptions, Filters, FrameworkOptions, HeldResources, OfferRows } from '../../allocator/model.js';
import { parseResources } from '../../resources/parse-text.js';
import { Resources } from '../../resources/resources.js';

/**
 * - `idle`: no task is launched, as in Mesos' benchmarks.
 * - `equal`: there is one size of task and of agent.
 * - `sizes`: there are 500 sizes of tasks, and 4 of agents.
 * - `ports`: as `sizes`, and each task takes a random port.
 */
export const TASK_KINDS = ['idle', 'equal', 'sizes', 'ports'] as const;
export type TaskKind = (typeof TASK_KINDS)[number];

export interface InUseOptions {
  readonly agents: number;
  readonly frameworks: number;
  readonly tasks: TaskKind;
  readonly seed: number;
}

export const DEFAULT_SEED = 7;
export const DECLINE: Filters = { refuseSeconds: 5 };

const LAST_FILLING_ROUND = 20;
const LONGEST_TASK_ROUNDS = 80;
const FIRST_PORT = 31_000;
const PORTS = 1001;
const ALL_PORTS = `ports:[${FIRST_PORT}-${FIRST_PORT + PORTS - 1}]`;

export const NO_PORT = -1;

/** The offers of a round. Only the digest reads `resources`. */
export type RoundOffers = Pick<OfferRows, 'count' | 'frameworkId' | 'agentId' | 'role' | 'contains' | 'resources'>;

/** `size` is shared with other tasks, so that the workload itself needs little memory. */
export interface Task extends Omit<HeldResources, 'resources'> {
  readonly size: Resources;
  readonly port: number;
}

const knownPorts = new Map<number, Resources>([[NO_PORT, Resources.EMPTY]]);

export function portResources(port: number): Resources {
  if (!knownPorts.has(port)) knownPorts.set(port, parseResources(`ports:[${port}-${port}]`));
  return knownPorts.get(port)!;
}

export function resourcesOf({ size, port }: Task): Resources {
  return size.plus(portResources(port));
}

/** The workload with ports on a tenth of a cluster, for commands that must end soon: it has 70 rounds. */
export function tenthOf({ agents, frameworks }: Pick<InUseOptions, 'agents' | 'frameworks'>): InUseOptions {
  return { agents: Math.ceil(agents / 10), frameworks: Math.ceil(frameworks / 10), tasks: 'ports', seed: DEFAULT_SEED };
}

/** Factors for the amounts of tasks. */
type TaskScale = Readonly<Record<keyof typeof MEAN_AGENT, number>>;

const MEAN_AGENT = { cpus: 40, mem: 160_000, disk: 500_000 };
const UNSCALED: TaskScale = { cpus: 1, mem: 1, disk: 1 };

/**
 * The workload for agents that exist. Its tasks take the same part of a mean agent as in `sizes`. They take only
 * resources that each agent has.
 */
export function workloadOn(totals: readonly Resources[]): InUseWorkload {
  const scaleOf = (name: keyof TaskScale): number => {
    if (totals.some((total) => total.get(name) === 0)) return 0;
    return totals.reduce((sum, total) => sum + total.get(name), 0) / (1000 * MEAN_AGENT[name] * totals.length || 1);
  };
  const ports = parseResources(ALL_PORTS);
  const tasks = totals.every((total) => total.contains(ports)) ? 'ports' : 'sizes';
  const scale = { cpus: scaleOf('cpus'), mem: scaleOf('mem'), disk: scaleOf('disk') };

  return new InUseWorkload({ agents: 0, frameworks: 0, tasks, seed: DEFAULT_SEED }, scale);
}

export class InUseWorkload {
  runningTasks = 0;
  private randomState: number;
  private readonly isMixed: boolean;
  private readonly sizes: readonly Resources[];
  /** The running tasks, by the round in which they end. */
  private readonly ends: Task[][] = [];

  constructor(
    private readonly options: InUseOptions,
    scale = UNSCALED,
  ) {
    this.randomState = options.seed;
    this.isMixed = options.tasks === 'sizes' || options.tasks === 'ports';
    this.sizes = this.isMixed
      ? Array.from({ length: 500 }, () => this.randomSize(scale))
      : [parseResources('cpus:2;mem:4096;disk:2500')];
  }

  /** They are in 100 teams of 10 organizations. Ids are a letter and a number. */
  *frameworks(): Generator<FrameworkOptions> {
    for (let i = 0; i < this.options.frameworks; i++) {
      yield { id: `f${i}`, roles: [`org${i % 10}/team${i % 100}`], capabilities: ['MULTI_ROLE'] };
    }
  }

  /** Each has its own `Resources`, as if decoded from its own message. */
  *agents(): Generator<AgentOptions> {
    for (let i = 0; i < this.options.agents; i++) {
      const size = this.isMixed ? 1 + (i % 4) : 3;
      yield { id: `a${i}`, total: parseResources(`cpus:${16 * size};mem:${64_000 * size};disk:500000;${ALL_PORTS}`) };
    }
  }

  /** The task that is launched on an offer; null if the whole offer is declined. */
  launch(round: number, offers: RoundOffers, row: number): Task | null {
    const { tasks } = this.options;
    if (tasks === 'idle' || (round > LAST_FILLING_ROUND && this.below(4) !== 0)) return null;

    const size = this.sizes[this.below(this.sizes.length)]!;
    const port = tasks === 'ports' ? FIRST_PORT + this.below(PORTS) : NO_PORT;
    if (size.isEmpty || !offers.contains(row, size, port)) return null;

    const task = {
      frameworkId: offers.frameworkId(row),
      agentId: offers.agentId(row),
      role: offers.role(row),
      size,
      port,
    };
    (this.ends[round + 1 + this.below(LONGEST_TASK_ROUNDS)] ??= []).push(task);
    this.runningTasks++;
    return task;
  }

  /** Removes and returns the tasks that end in a round. */
  takeEnded(round: number): Task[] {
    const ended = this.ends[round]?.splice(0) ?? [];
    this.runningTasks -= ended.length;
    return ended;
  }

  private randomSize(scale: TaskScale): Resources {
    const cpus = (1 + this.below(40)) / 10;
    const mem = 128 * (1 + this.below(64));
    const disk = 100 * (1 + this.below(50));
    return Resources.fromScalars({ cpus: cpus * scale.cpus, mem: mem * scale.mem, disk: disk * scale.disk });
  }

  /** An integer from 0 to n - 1, from a linear congruential generator. Its lowest bits are not random. */
  private below(n: number): number {
    this.randomState = (Math.imul(this.randomState, 1_664_525) + 1_013_904_223) >>> 0;
    return (this.randomState >>> 8) % n;
  }
}
