/** Changes to persistent volumes while the agent runs. */
import { basename, normalize } from 'node:path';
import type { LogFunction } from '../../base/core.js';
import { errorMessage } from '../../base/errors.js';
import {
  linkVolumes,
  openVolumes,
  readTombstones,
  removeVolume,
  volumeDirectories,
  writeTombstone,
} from '../../containers/sandbox/persistent-volumes.js';
import { hasImage } from '../../protocol/container-images.js';
import type { Resource } from '../../protocol/messages/common.js';
import type { ContainerId } from '../../protocol/schema/schema.js';
import { resourcesToMessages } from '../../resources/message-form.js';
import type { AgentEffect } from '../core/events.js';
import type { Executor } from '../core/state.js';
import type { CoreAccess } from './core-access.js';

interface Options {
  readonly workDir: { readonly path: string };
  readonly log: LogFunction;
}

type Change<Type extends AgentEffect['type']> = Extract<AgentEffect, { readonly type: Type }>;

/** Throws Error for a volume that a process without an image cannot get. It would write past the volume. */
export function checkLinkable(resources: readonly Resource[]): void {
  for (const { disk } of resources) {
    const path = disk?.persistence === undefined ? undefined : disk.volume?.containerPath;
    if (path === undefined || !/^(?:\/|\.\.(?:\/|$)|\.\/?$)/.test(normalize(path))) continue;
    throw new Error(`the persistent volume at ${path} needs an image, or a container_path below the sandbox`);
  }
}

/**
 * Links the volumes of later tasks into the sandbox of a custom executor. If that fails, the executor ends, as in Mesos:
 * a task would write its data into the sandbox, and lose it. A container with an image has all of them already.
 */
function link({ workDir }: Options, core: CoreAccess, executor: Executor, resources: readonly Resource[]): void {
  const { containerId, directory, info } = executor;
  if (hasImage(info.container)) return;

  try {
    if (info.type !== 'DEFAULT') checkLinkable(resources);
    const [taken] = linkVolumes(openVolumes(workDir.path, resources, directory), directory, true);
    if (taken !== undefined) throw new Error(`the executor has a file at ${taken}`);
  } catch (error) {
    // The tasks of a group have links of their own.
    if (info.type === 'DEFAULT') return;

    const message = `Failed to link a persistent volume: ${errorMessage(error)}`;
    core.push({
      type: 'ExecutorLimited',
      at: core.now(),
      containerId,
      reason: 'REASON_CONTAINER_UPDATE_FAILED',
      message,
    });
  }
}

/** An executor that has not started may have no sandbox yet; `addQueuedVolumes` serves it. */
export function addVolumes(options: Options, core: CoreAccess, { directory, volumes }: Change<'LinkVolumes'>): void {
  const executor = core.state.containers.get(basename(directory) as ContainerId);
  if (executor !== undefined && executor.pid !== null) link(options, core, executor, volumes);
}

/** Links the volumes of the tasks that wait for an executor which has just started. */
export function addQueuedVolumes(options: Options, core: CoreAccess, containerId: ContainerId): void {
  const executor = core.state.containers.get(containerId);
  if (executor === undefined || executor.generated) return;

  const resources = [...executor.queued.values()].flatMap(({ info }) => info.resources ?? []);
  link(options, core, executor, resources);
}

/** Call it before the destruction is checkpointed, so that no crash leaves the data without a tombstone. */
export function markDestroyed({ workDir, log }: Options, volumes: readonly Resource[]): void {
  try {
    for (const volume of volumes) writeTombstone(workDir.path, volume);
  } catch (error) {
    log('warn', 'failed to mark a persistent volume as destroyed', { error: errorMessage(error) });
  }
}

/** Deletes the data of destroyed volumes. */
export async function clearVolumes({ workDir, log }: Options, volumes: readonly Resource[]): Promise<void> {
  for (const volume of volumes) {
    try {
      await removeVolume(workDir.path, volume);
    } catch (error) {
      log('warn', 'failed to delete a persistent volume', { error: errorMessage(error) });
    }
  }
}

/**
 * Finishes the deletions of an earlier run. It spares the directories of existing volumes, because that run may have
 * ended before it stored the destruction, and releases until 0.7.0 ignore tombstones.
 */
export async function resumeClearing(options: Options, { state }: CoreAccess): Promise<void> {
  const { path } = options.workDir;
  const destroyed = await readTombstones(path);
  const existing = volumeDirectories(path, resourcesToMessages(state.checkpointedResources));
  const isUnused = (volume: Resource): boolean =>
    ![...volumeDirectories(path, [volume])].some((one) => existing.has(one));
  await clearVolumes(options, destroyed.filter(isUnused));
}
