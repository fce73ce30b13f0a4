/**
 * The contenders, and how each creates an allocator or a sorter. `-naive` is the same engine, but it sorts all clients
 * at every visit and visits every agent in every cycle: this separates the effect of the algorithm from that of the
 * language. `objects` is a third implementation with plain objects and strings, similar to Mesos (bench/allocator/naive). Other
 * contenders are transports, registry backends and system programs.
 */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import type { EngineFactory } from '../../src/allocator/engine/engine.js';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import type { AllocatorOptions } from '../../src/allocator/state.js';
import { createEngineFactory } from '../../src/allocator/native/create-engine.js';
import { chooseTransport } from '../../src/platform/transport/choose-transport.js';
import type { Benchmark, ContenderName, EngineContender, Size } from './problem.js';
import type { Run } from './run.js';

export type EngineName = 'native' | 'typescript' | 'none';

export interface Contender {
  readonly name: ContenderName;
  readonly engine: EngineName;
  readonly incremental: boolean;
  readonly title: string;
  /** In answers and tables; default: the name. */
  readonly label?: string;
  /** A program that must be installed. */
  readonly program?: string;
}

export const CONTENDERS: Readonly<Record<ContenderName, Contender>> = {
  native: { name: 'native', label: 'C++', engine: 'native', incremental: true, title: 'C++ engine' },
  typescript: {
    name: 'typescript',
    label: 'TypeScript',
    engine: 'typescript',
    incremental: true,
    title: 'TypeScript engine',
  },
  'native-naive': {
    name: 'native-naive',
    label: 'naive C++',
    engine: 'native',
    incremental: false,
    title: 'C++, not incremental',
  },
  'typescript-naive': {
    name: 'typescript-naive',
    label: 'naive TS',
    engine: 'typescript',
    incremental: false,
    title: 'TypeScript, not incremental',
  },
  objects: { name: 'objects', label: 'object model', engine: 'none', incremental: false, title: 'objects and strings' },
  'mete-flow': {
    name: 'mete-flow',
    label: "mete's flow",
    engine: 'none',
    incremental: false,
    title: 'a master with default flags',
  },
  'mesos-flow': {
    name: 'mesos-flow',
    label: "Mesos' flow",
    engine: 'none',
    incremental: false,
    title: 'with --offer-flow mesos',
  },
  demand: {
    name: 'demand',
    label: 'stated demand',
    engine: 'none',
    incremental: false,
    title: 'all frameworks state demand',
  },
  uws: {
    name: 'uws',
    label: 'uWebSockets.js',
    engine: 'none',
    incremental: false,
    title: 'connections over uWebSockets.js',
  },
  ws: { name: 'ws', engine: 'none', incremental: false, title: 'connections over ws' },
  memory: { name: 'memory', label: 'in-memory', engine: 'none', incremental: false, title: 'in one process' },
  worker: {
    name: 'worker',
    label: 'one thread',
    engine: 'none',
    incremental: false,
    title: 'the code of a task, one thread',
  },
  threads: {
    name: 'threads',
    label: 'a thread pool',
    engine: 'none',
    incremental: false,
    title: 'the code of a task, all processors',
  },
  cluster: { name: 'cluster', label: 'mete', engine: 'none', incremental: false, title: 'a master, agents, executors' },
  'one-worker': {
    name: 'one-worker',
    label: 'one worker',
    engine: 'none',
    incremental: false,
    title: 'one Piscina worker',
  },
  'two-workers': {
    name: 'two-workers',
    label: 'a pair of workers',
    engine: 'none',
    incremental: false,
    title: 'two Piscina workers',
  },
  'one-thread': {
    name: 'one-thread',
    label: 'one thread',
    engine: 'none',
    incremental: false,
    title: 'one plain thread',
  },
  'two-threads': {
    name: 'two-threads',
    label: 'two threads',
    engine: 'none',
    incremental: false,
    title: 'two plain threads',
  },
  coreutils: { name: 'coreutils', engine: 'none', incremental: false, title: 'tr, sort, uniq', program: 'uniq' },
  mawk: { name: 'mawk', engine: 'none', incremental: false, title: 'mawk', program: 'mawk' },
  python: { name: 'python', label: 'Python', engine: 'none', incremental: false, title: 'Python', program: 'python3' },
  xargs: { name: 'xargs', engine: 'none', incremental: false, title: 'xargs', program: 'xargs' },
  'image-store': {
    name: 'image-store',
    label: 'mete',
    engine: 'none',
    incremental: false,
    title: 'the image store of agents',
    program: 'docker-registry',
  },
  umoci: { name: 'umoci', engine: 'none', incremental: false, title: 'skopeo copy, umoci unpack', program: 'umoci' },
  agent: {
    name: 'agent',
    label: 'mete',
    engine: 'none',
    incremental: false,
    title: 'an agent of mete',
    program: 'runc',
  },
  runc: { name: 'runc', engine: 'none', incremental: false, title: 'runc run, without a cluster', program: 'runc' },
  lmdb: { name: 'lmdb', label: 'LMDB', engine: 'none', incremental: false, title: 'LMDB file' },
  zookeeper: {
    name: 'zookeeper',
    label: 'ZooKeeper',
    engine: 'none',
    incremental: false,
    title: 'ZooKeeper, one server',
    program: 'java',
  },
  etcd: { name: 'etcd', engine: 'none', incremental: false, title: 'etcd, one server', program: 'etcd' },
};

export const CONTENDER_NAMES = Object.keys(CONTENDERS) as ContenderName[];

/** Its path on Debian. */
export const ZOOKEEPER_JAR = '/usr/share/java/zookeeper.jar';

/** Why a contender is unavailable on this machine; null if it is available. */
export async function missingReason(contender: ContenderName): Promise<string | null> {
  const { engine, program } = CONTENDERS[contender];
  if (program !== undefined && spawnSync(program, ['--version'], { stdio: 'ignore' }).error !== undefined) {
    return `${program} is not installed`;
  }
  if (contender === 'zookeeper' && !existsSync(ZOOKEEPER_JAR)) return `${ZOOKEEPER_JAR} does not exist`;
  const needsRoot = ['image-store', 'umoci', 'agent', 'runc'].includes(contender);
  if (needsRoot && process.getuid?.() !== 0) return 'only root can use images';
  try {
    if (contender === 'uws') await chooseTransport('uws');
    if (engine !== 'none') createEngineFactory(engine);
    return null;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}

/** The engine factory of a contender. Throws MeteError (ENGINE_UNAVAILABLE) if the engine is unavailable. */
export function engineFactory(contender: ContenderName): EngineFactory {
  const { engine, incremental } = CONTENDERS[contender];
  if (engine === 'none') throw new Error(`${contender} has no engine`);
  const factory = createEngineFactory(engine);
  return (options) => factory({ ...options, incremental: options.incremental && incremental });
}

/** Creates an allocator for a contender. */
export type MakeAllocator = (options?: Omit<AllocatorOptions, 'engine'>) => HierarchicalAllocator;

/** The four contenders that run mete's allocator on different engines. */
export function allocatorContenders<S extends Size>(
  benchmark: (run: Run, size: S, make: MakeAllocator, input?: unknown) => void,
): Record<Exclude<EngineContender, 'objects'>, Benchmark<S>> {
  const on =
    (contender: ContenderName): Benchmark<S> =>
    (run, size, input) => {
      const engine = engineFactory(contender);
      const make: MakeAllocator = (options = {}) => {
        const allocator = new HierarchicalAllocator({ ...options, engine });
        run.allocator = allocator;
        return allocator;
      };
      benchmark(run, size, make, input);
    };
  return {
    native: on('native'),
    typescript: on('typescript'),
    'native-naive': on('native-naive'),
    'typescript-naive': on('typescript-naive'),
  };
}
