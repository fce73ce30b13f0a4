/**
 * An index gets no new volume beside a kept one that it cannot take yet. After a restore, it also waits for the agents of
 * the backup: they may have its data. The indices that have their volumes start as usual.
 */
import { type ControllerState, hostOf, type Job, volumeOf } from '../state.js';
import { listOf } from '../restore/unadopted.js';

export function withholdsVolumes({ findings }: ControllerState, { stored, awaitedVolume }: Job): boolean {
  const awaitsAgents = findings !== null && findings.unreported?.length !== 0;
  return stored.spec.volume !== undefined && (awaitsAgents || awaitedVolume !== undefined);
}

/** Names the agents that an instance waits for; empty if none does. */
export function withheldVolumeText(state: ControllerState, job: Job): string {
  if (job.awaitedVolume !== undefined) return job.awaitedVolume;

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
