/**
 * Enforces the disk resource of executors by measuring: the files in their sandboxes, and the changes to their images
 * and image volumes. An executor that uses more is killed, and its tasks fail for that reason. Facts: the isolator
 * `disk/du` of Mesos.
 */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { changesIn } from '../../containers/oci/bundle.js';
import { logsOf } from '../../containers/sandbox/log-folder.js';
import { namesIn } from '../../platform/system/files.js';
import { isVolume } from '../core/resource-operations.js';
import { executorResources } from '../core/views.js';
import type { CoreAccess } from './core-access.js';

const run = promisify(execFile);
const KIB_PER_MB = 1024;

/** Folders with changes to images and image volumes: of the executor, and of its tasks in containers of their own. */
function changesOf(workDir: string, containerId: string): string[] {
  const directory = join(workDir, 'provisioner', 'containers');
  const own = namesIn(directory).filter((name) => name === containerId || name.startsWith(`${containerId}.`));
  return own.flatMap((name) => changesIn(join(directory, name)));
}

/** Disk space in KiB. Links, and so persistent volumes, do not count. */
async function usedKib(directories: readonly string[]): Promise<number> {
  // Files may disappear while it runs, which is an error to it.
  const { stdout } = await run('du', ['-skxc', '--', ...directories]).catch((error: { stdout?: string }) => {
    if (error.stdout === undefined || error.stdout === '') throw error;
    return { stdout: error.stdout };
  });
  return Number(/^(\d+)\ttotal$/m.exec(stdout)?.[1] ?? 0);
}

/** Measures all running executors with a disk resource, one after the other. */
export async function checkDiskQuotas({ state, push, now, warn }: CoreAccess): Promise<void> {
  const running = [...state.containers.values()].filter(({ state: phase }) => phase === 'RUNNING');
  for (const executor of running) {
    const { containerId, directory } = executor;
    const quotaMb =
      executorResources(executor)
        .filter((lot) => !isVolume(lot))
        .get('disk') / 1000;
    if (quotaMb <= 0) continue;
    try {
      const folders = [directory, logsOf(directory), ...changesOf(state.config.workDir, containerId)];
      const usedMb = (await usedKib(folders)) / KIB_PER_MB;
      if (usedMb <= quotaMb || !state.containers.has(containerId)) continue;
      const message = `Disk usage (${Math.ceil(usedMb)}MB) exceeds quota (${Math.floor(quotaMb)}MB)`;
      push({ type: 'ExecutorLimited', at: now(), containerId, reason: 'REASON_CONTAINER_LIMITATION_DISK', message });
    } catch (error) {
      warn('failed to measure the disk usage of an executor', error as Error);
    }
  }
}
