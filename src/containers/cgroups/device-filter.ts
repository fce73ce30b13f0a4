/**
 * Denies the processes of a cgroup the devices of other tasks. In v1 that is the controller `devices`. In v2 it is a
 * BPF program, which the native launcher attaches, since Node cannot make that system call.
 */
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Device } from '../../resources/devices.js';
import { numbersOf } from '../devices/machine-files.js';
import { findLauncher } from '../launch/program.js';
import type { Place } from './cgroup-mounts.js';

/** Devices in the kernel's notation, such as `c 195:0`. Those in neither list are allowed. */
export interface DeviceAccess {
  readonly denied: readonly string[];
  /** They may have been denied before. */
  readonly allowed: readonly string[];
}

function numbered(devices: readonly Device[]): string[] {
  const numbers = devices.flatMap(({ nodes }) => nodes.flatMap((path) => numbersOf(path) ?? []));
  return [...new Set(numbers.map(({ type, major, minor }) => `${type} ${major}:${minor}`))];
}

/** The access of a container with the devices `own` of `all`. Devices may share a node, as MIG instances do. */
export function deviceAccess(all: readonly Device[], own: readonly Device[]): DeviceAccess {
  const allowed = numbered(own);
  return { allowed, denied: numbered(all).filter((number) => !allowed.includes(number)) };
}

/** Replaces the former access. Devices that are open stay usable. Throws if the kernel refuses. */
export function filterDevices(cgroup: string, version: Place['version'], { denied, allowed }: DeviceAccess): void {
  if (version === 1) {
    // Creating nodes stays allowed: runc allows that in nested containers, which cannot have more than their parent.
    for (const number of denied) writeFileSync(join(cgroup, 'devices.deny'), `${number} rw`);
    for (const number of allowed) writeFileSync(join(cgroup, 'devices.allow'), `${number} rw`);
    return;
  }
  const launcher = findLauncher();
  if (launcher === null) throw new Error('the native launcher is not built');
  const { status, stderr, error } = spawnSync(launcher, ['--deny-devices', cgroup, ...denied], { encoding: 'utf8' });
  if (status !== 0) throw error ?? new Error(stderr.trim());
}
