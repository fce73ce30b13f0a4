/** What has last used the volume of a job. The agent keeps this with the volume, so it outlasts tasks and registries. */
import type { Type } from 'typebox';
import { list, object, optional, taskId, text } from '../schema/schema.js';
import type { TaskInfo } from './task.js';

export const volumeUse = object(
  {
    volumeId: text('Persistence id.'),
    taskId,
    labels: list(object({ key: text('Key.'), value: optional(text('Value.')) }, 'A label.'), 'Its `mete.` labels.'),
  },
  'The last task that has mounted a volume.',
);
export type VolumeUse = Type.Static<typeof volumeUse>;

export function volumeUseOf(volumeId: string, task: Pick<TaskInfo, 'taskId' | 'labels'>): VolumeUse {
  return { volumeId, taskId: task.taskId, labels: (task.labels ?? []).filter(({ key }) => key.startsWith('mete.')) };
}
