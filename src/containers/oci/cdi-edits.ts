/** Applies the edits of CDI devices (cdi.ts) to the OCI specification of a container. */
import { numbersOf } from '../devices/machine-files.js';
import type { CdiDevice, CdiMount, DeviceNode, Edits } from './cdi.js';
import type { DeviceRule, Hook, Mount, OciDevice, OciProcess, OciSpec } from './spec.js';

const BIND_OPTIONS = ['rbind', 'ro', 'nosuid', 'nodev'];
const PERMISSION_BITS = 0o7777;

/** Files omit a minor number of 0. If they omit the major number, the node on the host has both. */
function numbersOfNode(node: DeviceNode): Pick<OciDevice, 'type' | 'major' | 'minor'> {
  const { path, hostPath = path, type, major = 0, minor = 0 } = node;
  if (type === 'p') return { type, major, minor };

  const ofHost = numbersOf(hostPath);
  if (major !== 0) return { type: type ?? ofHost?.type ?? 'c', major, minor };
  if (ofHost === null) throw new Error(`The device ${hostPath} does not exist`);
  return ofHost;
}

/** A node without an owner belongs to the container's user, who could not open one with the mode 0660 otherwise. */
function deviceOf(node: DeviceNode, user: OciProcess['user']): OciDevice {
  const { path, fileMode = 0o666, uid = user.uid, gid = user.gid } = node;
  return { path, ...numbersOfNode(node), fileMode: fileMode & PERMISSION_BITS, uid, gid };
}

/** The devices cgroup does not control pipes, and counts an unbuffered device as a character device. */
function rulesOf({ type, major, minor }: OciDevice, { permissions }: DeviceNode): DeviceRule[] {
  if (type === 'p' || permissions === 'none') return [];
  return [{ allow: true, type: type === 'b' ? 'b' : 'c', major, minor, access: permissions || 'rwm' }];
}

function mountOf({ hostPath, containerPath, type = '', options }: CdiMount): Mount {
  const isBind = ['', 'bind', 'none'].includes(type);
  const mount = { destination: containerPath, source: hostPath, options: options ?? (isBind ? BIND_OPTIONS : []) };
  return type === '' ? mount : { ...mount, type };
}

/** The last mount of a path counts. Parents come first, since they would hide the mounts below them. */
function withMounts(own: readonly Mount[], edits: readonly Edits[]): Mount[] {
  const added = edits.flatMap(({ mounts = [] }) => mounts.map(mountOf));
  const byPath = new Map([...own, ...added].map((mount) => [mount.destination, mount]));
  const depthOf = ({ destination }: Mount): number => destination.split('/').filter(Boolean).length;
  return [...byPath.values()].sort((a, b) => depthOf(a) - depthOf(b));
}

function hooksOf(all: readonly Edits[]): Readonly<Record<string, readonly Hook[]>> {
  const hooks: Record<string, Hook[]> = {};
  for (const { hookName, ...hook } of all.flatMap((edits) => edits.hooks ?? [])) (hooks[hookName] ??= []).push(hook);
  return hooks;
}

/** All edits; devices of one file share some. */
function editsOf(devices: readonly CdiDevice[]): readonly Edits[] {
  const edits = devices.flatMap((device) => device.edits);
  return [...new Map(edits.map((one) => [JSON.stringify(one), one])).values()];
}

/** `NAME=value` */
export function variablesFor(devices: readonly CdiDevice[]): string[] {
  return editsOf(devices).flatMap(({ env = [] }) => env);
}

/** Gives a container the devices with the files that they need. */
export function withDevices(spec: OciSpec, devices: readonly CdiDevice[]): OciSpec {
  if (devices.length === 0) return spec;

  const { resources } = spec.linux;
  const { user } = spec.process;
  const edits = editsOf(devices);
  const nodes = [...new Map(edits.flatMap(({ deviceNodes = [] }) => deviceNodes).map((n) => [n.path, n])).values()];
  const found = nodes.map((node) => deviceOf(node, user));
  const rules = found.flatMap((device, i) => rulesOf(device, nodes[i]!));

  // The specification says to ignore the group 0.
  const gids = edits.flatMap(({ additionalGids = [] }) => additionalGids).filter((gid) => gid !== 0);
  return {
    ...spec,
    process: { ...spec.process, user: { ...user, additionalGids: [...new Set([...user.additionalGids, ...gids])] } },
    mounts: withMounts(spec.mounts, edits),
    hooks: hooksOf(edits),
    linux: { ...spec.linux, devices: found, resources: { ...resources, devices: [...resources.devices, ...rules] } },
  };
}
