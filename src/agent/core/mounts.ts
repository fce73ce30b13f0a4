/** The persistent volumes of a custom executor with an image. Its container gets them only when it starts. */
import { hasImage } from '../../protocol/container-images.js';
import type { Resource } from '../../protocol/messages/common.js';
import type { ExecutorInfo, TaskInfo } from '../../protocol/messages/task.js';
import type { Executor } from './state.js';

function mountOf({ disk, reservations }: Resource): string {
  return JSON.stringify([
    reservations?.at(-1)?.role,
    disk?.persistence?.id,
    disk?.volume?.containerPath,
    disk?.volume?.mode,
  ]);
}

function volumesOf(holders: readonly Pick<TaskInfo, 'resources'>[]): Resource[] {
  return holders.flatMap(({ resources = [] }) => resources.filter(({ disk }) => disk?.persistence !== undefined));
}

/** The tasks of the default executor have containers of their own. */
function hasFixedMounts({ type, container }: ExecutorInfo): boolean {
  return type !== 'DEFAULT' && hasImage(container);
}

/** Those of an executor that starts for these tasks; undefined if it can get volumes later. */
export function mountsOf(info: ExecutorInfo, tasks: readonly TaskInfo[]): string[] | undefined {
  return hasFixedMounts(info) ? volumesOf([info, ...tasks]).map(mountOf) : undefined;
}

/** Why an executor cannot run further tasks, which would write their data into its sandbox; null if it can. */
export function mountRefusal({ id, info, mounts = [] }: Executor, tasks: readonly TaskInfo[]): string | null {
  if (!hasFixedMounts(info)) return null;

  const missing = volumesOf(tasks).find((volume) => !mounts.includes(mountOf(volume)));
  if (missing === undefined) return null;
  return (
    `Executor '${id}' has an image, and was started without the persistent volume '${missing.disk?.persistence?.id}'; ` +
    'use another executor for this task'
  );
}
