/**
 * A benchmark is a problem with parameters, sizes and contenders. A contender runs the problem once: it sets up the
 * state, times its steps through a `Run`, and reports results that must be equal for all contenders.
 */
import type { Run } from './run.js';

/** The parameter values of a problem. */
export type Size = Readonly<Record<string, number | string>>;

/** An engine, an engine without incremental work, or plain objects similar to Mesos. */
export type EngineContender = 'native' | 'typescript' | 'native-naive' | 'typescript-naive' | 'objects';

/** A transport. */
export type TransportContender = 'uws' | 'ws' | 'memory';

/** The code of a task in threads or on a cluster, and equivalent system programs. */
export type JobContender = 'worker' | 'threads' | 'cluster' | 'coreutils' | 'mawk' | 'python' | 'xargs';

/** The size of an executor's pool, and as many threads without a cluster. */
export type PoolContender = 'one-worker' | 'two-workers' | 'one-thread' | 'two-threads';

/** A registry backend. */
export type RegistryContender = 'memory' | 'lmdb' | 'zookeeper' | 'etcd';

/** What pulls images. */
export type ImageContender = 'image-store' | 'umoci';

/** What runs containers. */
export type ContainerContender = 'agent' | 'runc';

/** How frameworks get offers. */
export type FlowContender = 'mete-flow' | 'mesos-flow' | 'demand';

/** All contenders. */
export type ContenderName =
  | EngineContender
  | TransportContender
  | JobContender
  | PoolContender
  | FlowContender
  | RegistryContender
  | ImageContender
  | ContainerContender;

/** The two engines as used by mete. */
export const ENGINES: readonly ContenderName[] = ['native', 'typescript'];

/** The set of sizes: for tests, for `--quick`, or for published figures. */
export type Scale = 'tiny' | 'quick' | 'default';

/** Description and display unit of a step. Samples of durations are always milliseconds. */
export interface Metric {
  readonly title: string;
  readonly unit: Unit;
  /** In a terminal: the heading of the steps from this one on. */
  readonly group?: string;
}

export type Unit = 'ms' | 'us' | 'ns' | 'MB';

/** One size of a problem. Budgets refer to its `name`, which is the same at each scale. */
export interface Case<S extends Size = Size> {
  readonly name: string;
  readonly size: S;
  /**
   * Contenders of this case; absent: all contenders of the problem. Naive ones are excluded where they would take
   * minutes.
   */
  readonly contenders?: readonly ContenderName[];
  /** Repetitions in one process, each from an empty state; default 1. */
  readonly repeats?: number;
  /** Processes of each contender, which take turns with those of the others; default 1. */
  readonly processes?: number;
  /** JSON values that the benchmark needs besides the size. */
  readonly input?: unknown;
}

export type Benchmark<S extends Size = Size> = (run: Run, size: S, input?: unknown) => void | Promise<void>;

export interface Definition<S extends Size> {
  /** Name of its directory. */
  readonly name: string;
  readonly title: string;
  /** Setup and timed steps, in one or two sentences. */
  readonly shape: string;
  /** Description of each parameter. */
  readonly parameters: Readonly<Record<keyof S & string, string>>;
  /** The valid values of text parameters that take more than the words in `scales`. */
  readonly patterns?: Readonly<Record<string, RegExp>>;
  /** In the order of the steps. */
  readonly metrics: Readonly<Record<string, Metric>>;
  /** The steps that the answer is about, each as the subject of "… takes 3 ms". Contenders are compared in the first. */
  readonly mainSteps: Readonly<Record<string, string>>;
  /** Where a difference holds, for the answer: "on a cluster in use". */
  readonly setting?: string;
  /** The size of the steps on a cluster in use, if it is not that of the case. */
  readonly sizeInUse?: (size: S) => Size;
  /** The two contenders that the answer compares; default: the engines, or else the fastest two. */
  readonly compared?: readonly [ContenderName, ContenderName];
  readonly scales: Readonly<Record<Scale, readonly Case<S>[]>>;
  readonly contenders: Partial<Readonly<Record<ContenderName, Benchmark<S>>>>;
  /** It is shown with cold and warm times apart, and these sentences below. */
  readonly phaseNotes?: readonly string[];
  /** Compares with programs of others, which it installs for the time of the run (`--peers`). False if one failed. */
  readonly comparePeers?: () => Promise<boolean>;
}

export type Problem = Definition<Size>;

/** Whether its cold and warm times are shown apart. Its repetitions do equal work. */
export function hasPhases(definition: Problem | undefined): boolean {
  return definition?.phaseNotes !== undefined;
}

/** Erases the specific parameter type. */
export function problem<S extends Size>(definition: Definition<S>): Problem {
  return definition as unknown as Problem;
}

/** A metric shown in milliseconds. */
export function ms(title: string): Metric {
  return { title, unit: 'ms' };
}

export function us(title: string): Metric {
  return { title, unit: 'us' };
}

export function ns(title: string): Metric {
  return { title, unit: 'ns' };
}

/** A metric that is no duration but memory. */
export function mb(title: string): Metric {
  return { title, unit: 'MB' };
}

/** Units per millisecond; 1 for memory. */
export const PER_MS: Readonly<Record<Unit, number>> = { ms: 1, us: 1e3, ns: 1e6, MB: 1 };

/** A size as text: `10,000 agents` … */
export function sizeText(size: Size): string {
  return Object.entries(size)
    .map(([name, value]) => (typeof value === 'number' ? `${value.toLocaleString('en')} ${name}` : `${name} ${value}`))
    .join(', ');
}
