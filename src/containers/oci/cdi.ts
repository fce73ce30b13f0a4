/**
 * Devices of the Container Device Interface (CDI): makers of GPUs and other devices describe in files, in YAML or JSON,
 * what a container needs to use one. Source: the CDI specification 1.1; its network devices and Intel RDT are ignored.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { MeteError } from '../../base/errors.js';
import { namesIn } from '../../platform/system/files.js';
import type { Device } from '../../resources/devices.js';
import { readDataFile } from '../devices/machine-files.js';
import type { Hook, OciDevice } from './spec.js';

export interface DeviceNode {
  readonly path: string;
  readonly hostPath?: string;
  readonly type?: OciDevice['type'];
  readonly major?: number;
  readonly minor?: number;
  readonly fileMode?: number;
  readonly uid?: number;
  readonly gid?: number;
  /** Letters of `rwm`, or `none`; empty: all. */
  readonly permissions?: string;
}

export interface CdiMount {
  readonly hostPath: string;
  readonly containerPath: string;
  readonly type?: string;
  readonly options?: readonly string[];
}

export interface Edits {
  readonly additionalGids?: readonly number[];
  readonly env?: readonly string[];
  readonly deviceNodes?: readonly DeviceNode[];
  readonly mounts?: readonly CdiMount[];
  readonly hooks?: readonly (Hook & { readonly hookName: string })[];
}

interface CdiFile {
  readonly kind: string;
  readonly devices?: readonly { readonly name: string | number; readonly containerEdits?: Edits }[];
  readonly containerEdits?: Edits;
}

/** A device by its full name, such as `nvidia.com/gpu=0`. */
export interface CdiDevice {
  readonly name: string;
  /** All its names, without the kind. */
  readonly aliases: readonly string[];
  /** What all devices of the file need, then what this one needs. */
  readonly edits: readonly Edits[];
}

export const CDI_DIRECTORIES = ['/etc/cdi', '/var/run/cdi'];

function filesIn(directory: string): string[] {
  const names = namesIn(directory).filter((name) => /\.(json|yaml)$/.test(name));
  return names.sort().map((name) => join(directory, name));
}

/** Null, after a call of `invalid`, for an invalid file: those of other devices still count. */
async function readCdiFile(path: string, invalid: (error: MeteError) => void): Promise<CdiFile | null> {
  try {
    const file = (await readDataFile(path, 'CDI file')) as CdiFile | null;
    if (typeof file?.kind !== 'string') throw new Error('it has no kind');
    // Each of these throws for a list that is none.
    for (const { containerEdits = {} } of [file, ...(file.devices ?? [])]) nodePathsOf(containerEdits);
    return file;
  } catch (cause) {
    const reason = (cause as Error).message;
    const hint = 'create it again, or remove it';
    invalid(new MeteError('INVALID_ARGUMENT', { field: 'CDI file', value: path, reason, hint, cause }));
    return null;
  }
}

function nodePathsOf({ deviceNodes = [] }: Edits): string[] {
  return deviceNodes.map(({ path, hostPath = path }) => hostPath);
}

/** The files in /dev that only this device needs. */
export function hostNodesOf({ edits }: CdiDevice): string[] {
  return nodePathsOf(edits.at(-1) ?? {});
}

/** Identifies a device among those of a file: NVIDIA's tool lists each GPU by its index and again by its UUID. */
function identityOf(name: string | number, edits: Edits): string {
  return (edits.deviceNodes ?? []).length === 0 ? `name ${name}` : JSON.stringify(edits);
}

/** Whether `all` stands for several GPUs. For WSL and Jetson, NVIDIA's tool may write no other name. */
function hasSeveral({ devices = [] }: CdiFile): boolean {
  const paths = devices[0]?.containerEdits?.deviceNodes?.map(({ path }) => path) ?? [];
  const hasTwo = (form: RegExp): boolean => paths.filter((path) => form.test(path)).length > 1;
  return devices.length > 1 || hasTwo(/\/nvidia\d+$/) || hasTwo(/\/renderD\d+$/);
}

/**
 * The devices of a kind, such as `nvidia.com/gpu`, each by its first name. A name for several devices is left out.
 * Later directories take precedence.
 */
export async function readCdiDevices(
  kind: string,
  directories: readonly string[],
  invalid: (error: MeteError) => void,
): Promise<CdiDevice[]> {
  const devices = new Map<string, CdiDevice>();
  for (const path of directories.flatMap(filesIn)) {
    const file = await readCdiFile(path, invalid);
    if (file?.kind !== kind) continue;
    const known = new Map<string, string[]>();
    for (const { name: own, containerEdits = {} } of file.devices ?? []) {
      if (own === 'all' && hasSeveral(file)) continue;
      const identity = identityOf(own, containerEdits);
      const name = `${kind}=${own}`;
      const aliases = known.get(identity) ?? [];
      const edits = [file.containerEdits ?? {}, containerEdits];
      if (aliases.length === 0) devices.set(name, { name, aliases, edits });
      aliases.push(String(own));
      known.set(identity, aliases);
    }
  }
  return [...devices.values()];
}

/** The description of a device by its UUID, or else by its nodes. Numbers differ between tools, and are not compared. */
export function descriptionOf({ uuid = '', nodes }: Device, described: readonly CdiDevice[]): CdiDevice | undefined {
  const named = described.findLast(({ aliases }) => aliases.includes(uuid));
  if (named !== undefined) return named;

  // The MIG instances of a GPU share its node, and differ only in further ones.
  if (uuid.startsWith('MIG-') && nodes.length < 2) return undefined;
  // In WSL, all GPUs share one node and one description.
  if (nodes.length === 0) return described.length === 1 ? described[0] : undefined;

  // With a driver in another root, only the path in the container is the usual one.
  const has = ({ edits }: CdiDevice, node: string): boolean =>
    (edits.at(-1)?.deviceNodes ?? []).some(({ path, hostPath }) => path === node || hostPath === node);
  return described.findLast((one) => nodes.every((node) => has(one, node)));
}

/** A file that is older than the driver names libraries that are gone. */
function checkMounts({ name, edits }: CdiDevice): void {
  const missing = edits.flatMap(({ mounts = [] }) => mounts).find(({ hostPath }) => isMissing(hostPath));
  if (missing === undefined) return;
  throw new Error(`The CDI file of ${name} names ${missing.hostPath}, which does not exist; generate the file again`);
}

/** The source of a mount may also be a word, such as `tmpfs`. */
function isMissing(source: string): boolean {
  return source.startsWith('/') && !existsSync(source);
}

/**
 * What a container needs for a device of the agent. The files are read at each launch, since they change with the
 * driver. Without a description the container gets only the nodes. Rejects if it could not use the device so.
 */
export async function describeDevice(device: Device, directories = CDI_DIRECTORIES): Promise<CdiDevice> {
  const { id, cdiKind, cdiName, needsCdi = false, nodes, driverNodes = [] } = device;
  const [statedKind, own] = cdiKind === undefined ? (cdiName?.split('=') ?? []) : [];
  const kind = cdiKind ?? statedKind;
  const problems: string[] = [];
  const all =
    kind === undefined ? [] : await readCdiDevices(kind, directories, ({ message }) => problems.push(message));

  const named = (name: string): CdiDevice | undefined => all.findLast(({ aliases }) => aliases.includes(name));
  const found = own === undefined ? descriptionOf(device, all) : (named(id) ?? named(own));
  if (found !== undefined) {
    checkMounts(found);
    return found;
  }

  if (needsCdi || own !== undefined) {
    const lack = `No valid file in ${directories.join(' or ')} describes ${own === undefined ? id : cdiName}`;
    const hint = needsCdi ? ['run nvidia-ctk cdi generate --output=/etc/cdi/nvidia.yaml on the agent'] : [];
    throw new Error([`${lack}, so the container would lack its driver`, ...hint, ...problems].join('; '));
  }

  const editsFor = (paths: readonly string[]): Edits => ({ deviceNodes: paths.map((path) => ({ path })) });
  return { name: id, aliases: [], edits: [editsFor(driverNodes), editsFor(nodes)] };
}
