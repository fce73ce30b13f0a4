/**
 * After a restore, an index gets no new volume while an agent of the backup has not reported: that may have its data.
 * The other indices of its job start as usual.
 */
import { type ControllerState, hostOf, type Job, volumeOf } from '../state.js';
import { listOf } from './unadopted.js';

export function withholdsVolumes({ findings }: ControllerState, { stored }: Job): boolean {
  return stored.spec.volume !== undefined && findings !== null && findings.unreported?.length !== 0;
}

/** Names the agents that an instance waits for; empty if none does. */
export function withheldVolumeText(state: ControllerState, job: Job): string {
  const awaited = withholdsVolumes(state, job) ? (state.findings!.unreported ?? []) : [];
  const hosts = awaited.map((id) => `${hostOf(state, id)} (agent ${id})`);
  const waiting = hosts.length === 0 ? undefined : [...job.ready].find((one) => volumeOf(one) === undefined);
  if (waiting === undefined) return '';

  return (
    `instance ${waiting.index} gets no new volume yet: its data may be on ${listOf(hosts)}, which ` +
    `${hosts.length === 1 ? 'has' : 'have'} not reported since the restore; ` +
    'mete agent mark-gone or --agent-reregister-timeout ends the wait'
  );
}
