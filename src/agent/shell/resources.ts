/**
 * Detects the default resources of an agent (CPUs, memory, disk, ports) with Mesos' formulas. Reading the machine is
 * separate from the computation. Facts: Containerizer::resources of Mesos 1.11.
 */
import { availableParallelism, totalmem } from 'node:os';
import { MIB } from '../../base/size.js';
import { type Cpuset, numbersIn } from '../../containers/cgroups/cpuset.js';
import { allowedCpus, readOwnLimits } from '../../containers/cgroups/own-limits.js';
import { diskSpace } from '../../platform/system/disk-space.js';
import type { AgentInfo } from '../../protocol/messages/framework.js';
import type { Resource } from '../../protocol/messages/common.js';
import { quantitiesToRecord } from '../../resources/quantities.js';
import { Resources } from '../../resources/resources.js';
import { parseResources } from '../../resources/parse-text.js';
import { amountsFor } from '../../resources/task-resources.js';

/** Capacity of the machine in bytes; null if unknown. */
export interface Machine {
  readonly cpus: number | null;
  readonly memoryBytes: number | null;
  /** Size of the file system of the work directory. */
  readonly diskBytes: number | null;
}

/** Resources with the names of all given kinds, including those given as zero. */
export interface NamedResources {
  readonly value: Resources;
  readonly names: ReadonlySet<string>;
}

const GIB = 2 ** 30;

const DETECTED_AMOUNTS: readonly string[] = ['cpus', 'mem', 'disk'];

const DEFAULT_CPUS = 1;
const DEFAULT_MEMORY_BYTES = GIB;
const DEFAULT_DISK_BYTES = 10 * GIB;
const DEFAULT_PORTS = '[31000-32000]';

/** Reserves a part for the system: `spareBytes` on a machine with at least `fromBytes`, else half. In MB. */
function usableMb(bytes: number, fromBytes: number, spareBytes: number): number {
  return Math.floor((bytes >= fromBytes ? bytes - spareBytes : bytes / 2) / MIB);
}

/** The default values by kind, as text. */
export function detectedResources(machine: Machine): Readonly<Record<string, string>> {
  const { cpus, memoryBytes, diskBytes: bytes } = machine;
  const memory = memoryBytes === null ? DEFAULT_MEMORY_BYTES / MIB : usableMb(memoryBytes, 2 * GIB, GIB);
  const disk = bytes === null ? DEFAULT_DISK_BYTES / MIB : usableMb(bytes, 10 * GIB, 5 * GIB);
  return { cpus: String(cpus ?? DEFAULT_CPUS), mem: String(memory), disk: String(disk), ports: DEFAULT_PORTS };
}

/** Whether the user has stated a kind of resources, if only as zero. */
function isNamed({ value, names }: NamedResources, kind: string): boolean {
  return names.has(kind) || value.lots.some((lot) => lot.descriptor.name === kind);
}

export function namedResources(given: Resources | NamedResources = Resources.EMPTY): NamedResources {
  return given instanceof Resources ? { value: given, names: new Set() } : given;
}

/**
 * Adds the detected resources of all kinds that are not given. A kind given as zero (`cpus:0`) stays zero: it is in
 * `names` but not in `given`.
 */
export function completeResources(given: Resources, names: ReadonlySet<string>, machine: Machine): Resources {
  const missing = Object.entries(detectedResources(machine)).filter(
    ([name]) => !isNamed({ value: given, names }, name),
  );
  return given.plus(parseResources(missing.map(([name, text]) => `${name}:${text}`).join(';')));
}

/**
 * The description of an agent with the former amounts of its detected resources. Another size of the disk or the memory
 * is no change of the settings, so it does not count as a reconfiguration.
 */
export function withFormerAmounts(now: AgentInfo, former: AgentInfo, given: NamedResources): AgentInfo {
  const isDetected = ({ name }: Resource): boolean =>
    [...DETECTED_AMOUNTS, 'ports'].includes(name) && !isNamed(given, name);
  const kept = (now.resources ?? []).filter((resource) => !isDetected(resource));
  return { ...now, resources: [...kept, ...(former.resources ?? []).filter(isDetected)] };
}

/**
 * A detected amount may fall, as the size of a ZFS dataset does whenever its pool fills. This raises it as far as the
 * reservations, volumes and tasks of the former run need, which are `held`, but not beyond its former value.
 */
export function coveringHeld(now: Resources, former: Resources, held: Resources, given: NamedResources): Resources {
  const [has, had, needs] = [now, former, held].map((one) => quantitiesToRecord(amountsFor(one, () => true)));
  const missing = DETECTED_AMOUNTS.filter((name) => !isNamed(given, name)).map((name) => {
    return [name, Math.max(0, Math.min(had![name] ?? 0, needs![name] ?? 0) - (has![name] ?? 0))] as const;
  });
  return now.plus(Resources.fromScalars(Object.fromEntries(missing)));
}

function diskBytes(directory: string): number | null {
  try {
    return diskSpace(directory).totalBytes;
  } catch {
    return null;
  }
}

/** Resources have a precision of 0.001. */
const MILLI = 1000;

/** Reads the capacity of the machine, limited by the cgroups of this process, and by the CPUs that tasks may use. */
export function readMachine(workDir: string, { cpus: list }: Cpuset = {}): Machine {
  const limits = readOwnLimits();
  const ofTasks = list === undefined ? Infinity : (numbersIn(list)?.size ?? Infinity);
  const cpus = Math.min(allowedCpus() ?? availableParallelism(), limits.cpus ?? Infinity, ofTasks);
  return {
    cpus: Math.max(1, Math.floor(cpus * MILLI)) / MILLI,
    memoryBytes: Math.min(limits.memoryBytes ?? Infinity, totalmem()),
    diskBytes: diskBytes(workDir),
  };
}
