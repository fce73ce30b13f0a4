/**
 * Finds the mount points of cgroup controllers. Each controller has its own hierarchy in v1; v2 has one unified
 * hierarchy. Machines can have both at once, so each controller is searched for separately.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { orElse } from '../../base/or-else.js';
import { parseMounts } from '../processes/mounts.js';

export type Controller = 'cpu' | 'memory' | 'cpuset' | 'devices';

export interface Place {
  readonly version: 1 | 2;
  /** Mount point of the hierarchy with the controller. */
  readonly path: string;
}

function controllersOf(path: string): string[] {
  return orElse(() => readFileSync(join(path, 'cgroup.controllers'), 'latin1').trim().split(' '), []);
}

/** Finds a controller in the text of /proc/self/mountinfo; null if it is not available. */
export function findController(controller: Controller, mountInfo: string): Place | null {
  const mounts = parseMounts(mountInfo);
  const own = mounts.find(({ type, options }) => type === 'cgroup' && options.includes(controller));
  if (own !== undefined) return { version: 1, path: own.path };
  // In v2 every cgroup can filter devices.
  const has = (path: string): boolean => controller === 'devices' || controllersOf(path).includes(controller);
  const common = mounts.find(({ type, path }) => type === 'cgroup2' && has(path));
  return common === undefined ? null : { version: 2, path: common.path };
}
