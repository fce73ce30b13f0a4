/**
 * Volumes with a relative host path are directories of the sandbox. A file that was fetched there may be a link to
 * another place of the machine, which the engine would follow.
 */
import { realpathSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { orElse } from '../../base/or-else.js';
import { pathInSandbox, type PersistentVolume } from '../sandbox/persistent-volumes.js';
import { createDirectory, makeParents } from '../sandbox/sandbox.js';
import type { User } from '../launch/users.js';
import type { ContainerInfo } from '../../protocol/messages/container.js';

function outside(hostPath: string): Error {
  return new Error(`The host_path '${hostPath}' of a volume is outside of the sandbox`);
}

function find(path: string): string | null {
  return orElse(() => realpathSync(path), null);
}

/** Creates missing directories of volumes in the sandbox. Throws if a path leads out of it. */
export function prepareSandboxVolumes(
  { volumes = [] }: ContainerInfo,
  directory: string,
  persistent: readonly PersistentVolume[],
  user: User | null,
): void {
  for (const { hostPath } of volumes) {
    if (hostPath === undefined || isAbsolute(hostPath)) continue;
    const place = pathInSandbox(directory, hostPath, persistent);
    const root = realpathSync(place.directory);
    let path = root;
    for (const name of place.path.split('/').filter((part) => part !== '' && part !== '.')) {
      path = join(path, name);
      if (find(path) === null) {
        makeParents(root, path);
        createDirectory(path, user);
      } else if (find(path) !== path) {
        throw outside(hostPath);
      }
    }
  }
}
