/** The agent records which task of a job has last used each volume. A master that has lost its registry asks for that. */
import { volumeUseOf } from '../../protocol/messages/volume-use.js';
import { volumesIn } from '../../protocol/stored/agent-identity.js';
import { volumeIdsIn } from '../../resources/task-resources.js';
import { checkpoint, KEYS } from './checkpoint.js';
import type { Effects } from './events.js';
import type { AgentState, Task } from './state.js';

/** The record is flushed before the executor gets the task. */
export function noteVolumeUses({ volumeUses }: AgentState, { info, executor }: Task, effects: Effects): void {
  if (executor.framework.info.runsJobs !== true) return;

  for (const { id } of volumesIn(info.resources)) {
    const use = volumeUseOf(id, info);
    volumeUses.set(id, use);
    checkpoint(effects, KEYS.volumeUses + id, { type: 'VOLUME_USE', use });
  }
}

/** Releases until 0.7.0 kept no records, but the tasks that they have started still have their labels. */
export function noteFormerUses(state: AgentState, effects: Effects): void {
  const isUnrecorded = ({ info }: Task): boolean =>
    volumesIn(info.resources).some(({ id }) => !state.volumeUses.has(id));
  for (const { tasks } of state.frameworks.values()) {
    for (const task of [...tasks.values()].filter(isUnrecorded)) noteVolumeUses(state, task, effects);
  }
}

/** Drops the records of destroyed volumes. */
export function pruneVolumeUses({ volumeUses, checkpointedResources }: AgentState, effects: Effects): void {
  if (volumeUses.size === 0) return;

  const existing = new Set(volumeIdsIn(checkpointedResources));
  for (const id of volumeUses.keys()) {
    if (existing.has(id)) continue;

    volumeUses.delete(id);
    checkpoint(effects, KEYS.volumeUses + id, null);
  }
}
