/** Changes to persistent volumes while the agent runs. Failures are logged. */
import type { LogFunction } from '../../base/core.js';
import { linkVolumes, openVolumes, removeVolumes } from '../../containers/sandbox/persistent-volumes.js';
import { hasImage } from '../../protocol/container-images.js';
import type { AgentEffect } from '../core/events.js';

interface Options {
  readonly workDir: { readonly path: string };
  readonly log: LogFunction;
}

type Change<Type extends AgentEffect['type']> = Extract<AgentEffect, { readonly type: Type }>;

/** Links volumes into the sandbox of a running executor. In a container with an image it cannot get more of them. */
export function addVolumes({ workDir, log }: Options, { executor, directory, volumes }: Change<'LinkVolumes'>): void {
  if (hasImage(executor.container)) return;

  try {
    for (const path of linkVolumes(openVolumes(workDir.path, volumes, directory), directory, true)) {
      log('warn', 'a persistent volume is not linked: the executor has a file at its path', { directory, path });
    }
  } catch (error) {
    log('warn', 'failed to link a persistent volume', { error: (error as Error).message });
  }
}

/** Deletes the data of destroyed volumes. */
export async function clearVolumes({ workDir, log }: Options, { volumes }: Change<'RemoveVolumes'>): Promise<void> {
  try {
    await removeVolumes(workDir.path, volumes);
  } catch (error) {
    log('warn', 'failed to delete a persistent volume', { error: (error as Error).message });
  }
}
