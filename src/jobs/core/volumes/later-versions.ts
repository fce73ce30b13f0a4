/**
 * A service with volumes never returns to the version of a backup by itself: a later version may have changed the
 * format of the data. The service is held instead. Its instances keep running until a user says which version applies.
 */
import { withChanges } from '../../../protocol/live-fields.js';
import type { VolumeUse } from '../../../protocol/messages/volume-use.js';
import type { StoredVolume } from '../../../protocol/stored/jobs.js';
import { sequenceIn } from '../../../protocol/task-sequence.js';
import type { ControllerEffects } from '../events.js';
import { notify } from '../notify.js';
import { isLost, isOutdated, isService } from '../policies.js';
import { isBeforeRestore } from '../restore/findings.js';
import { isKnownLaunch, stampIn } from '../restore/task-stamp.js';
import { launchOrderOf } from '../sequence.js';
import { amend, type ControllerState, type Job } from '../state.js';
import { idOf } from '../volumes.js';
import { ranOtherProgram } from './labels.js';
import type { NamedVolume } from './named-volumes.js';

type Use = Pick<VolumeUse, 'taskId' | 'labels'>;

export function outdatedText(name: string): string {
  return (
    'it starts no instance, because a later version than the restored one has used its volumes; ' +
    `apply the later file, or downgrade it with mete release ${name}`
  );
}

/** The last use of a volume, if the registry has lost it, and the job has not accounted for it. */
function unseenUse(
  state: ControllerState,
  job: Job,
  volume: StoredVolume,
  listed: NamedVolume | undefined,
): Use | null {
  const findings = state.findings!;
  const { name } = job.stored.spec;
  const noted = findings.evidence.get(name)?.volumeUses.get(volume.index);
  // The note stands in for the record of an absent agent, unless the job knows of a later use.
  const known = Math.max(sequenceIn(volume.seenUse ?? ''), launchOrderOf(state, job.instances.get(volume.index)));
  const isLatest = noted?.agentId === volume.agentId && sequenceIn(noted.taskId) > known;
  const mayBeNoted = listed !== undefined && isLatest && (listed.report !== null || !job.awaitsAgents);
  const use = listed?.report?.use ?? (mayBeNoted ? noted : undefined);
  if (use === undefined || use.taskId === volume.seenUse) return null;

  const stamp = stampIn(use.labels);
  return isBeforeRestore(findings, use.taskId, stamp) && !isKnownLaunch(findings.known, name, use.taskId, stamp)
    ? use
    : null;
}

/** Each use counts once, so it does not hold a service again that a user has released or updated. */
export function keepLaterVersion(
  state: ControllerState,
  job: Job,
  named: readonly NamedVolume[],
  effects: ControllerEffects,
): void {
  const { spec, volumes = [] } = job.stored;
  const { findings } = state;
  if (!isService(spec) || findings === null) return;

  const byId = new Map(named.map((one) => [one.id, one]));
  const uses = volumes.map((one) => unseenUse(state, job, one, byId.get(idOf(one))));
  if (uses.every((use) => use === null)) return;

  amend(state, job, {
    volumes: volumes.map((one, at) => (uses[at] == null ? one : { ...one, seenUse: uses[at].taskId })),
  });
  if (isLost(spec) || isOutdated(spec) || !uses.some((use) => use !== null && ranOtherProgram(spec, use.labels)))
    return;

  amend(state, job, { spec: withChanges(spec, { hold: true }), pending: undefined, onTrial: undefined });
  notify(state, job, 'failing', outdatedText(spec.name));
  const text = 'service held: a later version has used its volumes';
  effects.push({ type: 'Log', level: 'warn', text, fields: { job: spec.name } });
}
