/**
 * Finds the devices of a machine, and decides which of them an agent offers.
 *
 * To add a kind of devices, such as `fpgas`: write a function that finds them, and add a line to KINDS. Assignment,
 * variables, cgroups, containers and views work for every kind.
 */
import type { Device } from '../../resources/devices.js';
import { CDI_DIRECTORIES, type CdiDevice, descriptionOf, hostNodesOf, readCdiDevices } from '../oci/cdi.js';
import { findAmdGpus } from './amd.js';
import { MAX_DEVICES, readDeviceFile } from './device-file.js';
import type { Environment, MachineFiles } from './machine-files.js';
import { CUDA_VARIABLE, findNvidiaGpus } from './nvidia.js';

interface DeviceKind {
  readonly resource: string;
  /** Of its devices in the Container Device Interface. */
  readonly cdiKind: string;
  readonly find: (machine: MachineFiles, warn: (text: string) => void) => Device[] | Promise<Device[]>;
}

const NVIDIA_CDI_KIND = 'nvidia.com/gpu';

/** For each resource the first line that finds devices counts: beside NVIDIA's cards, AMD's GPU is that of the CPU. */
const KINDS: readonly DeviceKind[] = [
  { resource: 'gpus', cdiKind: NVIDIA_CDI_KIND, find: findNvidiaGpus },
  { resource: 'gpus', cdiKind: 'amd.com/gpu', find: findAmdGpus },
];

/** The resources whose devices an agent finds by itself. */
export const FOUND_RESOURCES: readonly string[] = [...new Set(KINDS.map(({ resource }) => resource))];

export interface DeviceSettings {
  /** `auto`, `none`, or the path of a file. */
  readonly devices: string;
  /** The kind of CDI devices that are `gpus`. */
  readonly gpuKind: string;
  /** Replaces the variable of the vendor. */
  readonly gpuVariable?: string | undefined;
  readonly gpuUuids: boolean;
}

function withCdiName(device: Device, cdiKind: string, described: readonly CdiDevice[]): Device {
  if (device.cdiName !== undefined) return device;
  return { ...device, cdiKind, cdiName: descriptionOf(device, described)?.name };
}

/** A GPU that only the Container Device Interface knows. */
function gpuOf(described: CdiDevice, index: number, machine: MachineFiles): Device {
  const { name, aliases } = described;
  const uuid = aliases.find((alias) => /^(GPU|MIG)-/.test(alias));
  const all = hostNodesOf(described);
  const nodes = all.filter((node) => machine.has(node));
  const variable = name.startsWith(`${NVIDIA_CDI_KIND}=`) ? CUDA_VARIABLE : undefined;
  return { resource: 'gpus', id: uuid ?? name, uuid, model: '', index, variable, nodes, cdiName: name };
}

async function findOnMachine(
  machine: MachineFiles,
  { gpuKind }: DeviceSettings,
  described: (kind: string) => Promise<CdiDevice[]>,
  warn: (text: string) => void,
): Promise<Device[]> {
  const ofOperator = (await described(gpuKind)).map((one, index) => gpuOf(one, index, machine));
  const devices = KINDS.some(({ cdiKind }) => cdiKind === gpuKind) ? [] : [...ofOperator];
  for (const { resource, cdiKind, find } of KINDS) {
    if (devices.some((device) => device.resource === resource)) continue;
    const found = await find(machine, warn);
    const known = found.length === 0 ? [] : await described(cdiKind);
    devices.push(...found.map((one) => withCdiName(one, cdiKind, known)));
    if (found.length === 0 && cdiKind === gpuKind) devices.push(...ofOperator);
  }
  return devices;
}

/** The numbers and UUIDs in a variable, if it is set. As in CUDA, the list ends at any other word, such as -1. */
function namesIn(environment: Environment, variable: string): string[] | undefined {
  const names = environment[variable]?.split(',').map((name) => name.trim());
  const end = names?.findIndex((name) => !/^(\d+$|(GPU|MIG)-.)/.test(name)) ?? -1;
  return end < 0 ? names : names?.slice(0, end);
}

function positionIn(names: readonly string[], { index, uuid }: Pick<Device, 'index' | 'uuid'>): number {
  return names.findIndex((name) => (/^\d/.test(name) ? Number(name) === index : uuid?.startsWith(name)));
}

/**
 * An agent that is itself told its devices, as in a job of Slurm, offers only these. As in ROCm, the numbers in a
 * second variable are positions in the list of the vendor's variable, unless it only repeats that list.
 */
function isNamedIn(environment: Environment, device: Device, secondVariable = ''): boolean {
  const first = namesIn(environment, device.variable ?? '');
  const second = namesIn(environment, secondVariable);
  const index = first === undefined ? device.index : positionIn(first, device);
  if (index === -1) return false;
  return second === undefined || second.join() === first?.join() || positionIn(second, { ...device, index }) >= 0;
}

/** The devices of the machine. Rejects with MeteError INVALID_ARGUMENT for an invalid file of the operator. */
export async function findDevices(
  machine: MachineFiles,
  settings: DeviceSettings,
  warn: (text: string) => void,
): Promise<Device[]> {
  const { devices: source, gpuVariable, gpuUuids, gpuKind } = settings;
  if (source === 'none') return [];
  const described = (kind: string): Promise<CdiDevice[]> =>
    readCdiDevices(
      kind,
      CDI_DIRECTORIES.map((path) => machine.path(path)),
      (error) => warn(error.message),
    );
  const isStated = source !== 'auto';
  const found = isStated
    ? await readDeviceFile(source, machine)
    : await findOnMachine(machine, settings, described, warn);
  const ofGpus = isStated ? await described(gpuKind) : [];
  return found.map((one) => {
    const isGpu = one.resource === 'gpus';
    const isWithheld = one.isWithheld === true || !isNamedIn(machine.environment, one, isGpu ? gpuVariable : undefined);
    const device = {
      ...(isStated && (isGpu || one.nodes.length > 0) ? withCdiName(one, gpuKind, ofGpus) : one),
      isWithheld,
    };
    if (!isGpu) return device;
    const index = gpuUuids && device.uuid !== undefined ? undefined : device.index;
    return { ...device, index, variable: gpuVariable ?? device.variable };
  });
}

/**
 * The devices of an agent, given those that the machine has `now`. A new device shifts the numbers of the others, and
 * no cgroup hides it. So while the numbers are not those of the agent's start, tasks get UUIDs where there are any.
 */
export function recheckDevices(atStart: readonly Device[], now: readonly Device[]): Device[] {
  const isRenumbered = now.some(({ id, index }) => !atStart.some((one) => one.id === id && one.index === index));
  return atStart.map((device) => {
    const current = now.find(({ id }) => id === device.id);
    if (current === undefined) return { ...device, isLost: true };
    const index = isRenumbered && device.uuid !== undefined ? undefined : current.index;

    // The vendor's tool may write its CDI file after the agent has started.
    return { ...device, index, isLost: current.isLost ?? false, cdiName: current.cdiName ?? device.cdiName };
  });
}

/** GPUs that are stated but not found: numbered from 0, or those that the agent's own variable names. */
function assumedGpus(count: number, variable: string, environment: Environment): Device[] {
  const numbers = Array.from({ length: count }, (_, index) => String(index));
  const named = namesIn(environment, variable) ?? namesIn(environment, CUDA_VARIABLE) ?? numbers;
  const own = named.map((name) => (/^\d/.test(name) ? String(Number(name)) : name));
  return [...new Set([...own, ...numbers])].map((name) => {
    const identity = /^\d/.test(name) ? { id: `gpus-${name}`, index: Number(name) } : { id: name, uuid: name };
    return { resource: 'gpus', ...identity, model: '', variable, nodes: [], isWithheld: !own.includes(name) };
  });
}

/**
 * Fits devices to the amounts that the operator states: of more devices the first working ones are offered. GPUs that
 * are stated but not found at all are taken for those of CUDA.
 */
export function fitDevices(
  found: readonly Device[],
  stated: ReadonlyMap<string, number>,
  { devices: source, gpuVariable = CUDA_VARIABLE }: Pick<DeviceSettings, 'devices' | 'gpuVariable'>,
  environment: Environment,
): Device[] {
  const gpus = Math.floor(stated.get('gpus') ?? 0);
  // More are not the devices of one machine, but a count.
  const isAssumed = source === 'auto' && gpus <= MAX_DEVICES && !found.some(({ resource }) => resource === 'gpus');
  const all = isAssumed && gpus > 0 ? [...found, ...assumedGpus(gpus, gpuVariable, environment)] : found;
  const left = new Map(stated);
  const offered = new Set<Device>();
  for (const device of all.toSorted((a, b) => Number(a.isLost ?? false) - Number(b.isLost ?? false))) {
    const amount = left.get(device.resource) ?? Infinity;
    if (device.isWithheld === true || amount < 1) continue;
    left.set(device.resource, amount - 1);
    offered.add(device);
  }
  return all.map((device) => ({ ...device, isWithheld: !offered.has(device) }));
}
