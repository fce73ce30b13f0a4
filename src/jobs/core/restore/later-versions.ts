/**
 * A service with volumes never returns to the version of a backup by itself: a later version may have changed the
 * format of the data. The service is held instead. Its instances keep running until a user says which version applies.
 */
import { launchMsIn } from '../../../protocol/legacy-text.js';
import { withChanges } from '../../../protocol/live-fields.js';
import { runsSpec } from '../changed-fields.js';
import type { ControllerEffects } from '../events.js';
import { notify } from '../notify.js';
import { countOf, isLost, isOutdated } from '../policies.js';
import { amend, type ControllerState, type Job } from '../state.js';
import { idOf } from '../volumes.js';
import { attemptsOf } from './catch-up.js';
import { type Attempt, evidenceFor } from './evidence.js';
import { type Findings, foundVolumes } from './findings.js';
import { lastLaunchOf } from './replay.js';
import { stampIn } from './task-stamp.js';
import { outdatedText } from './unadopted.js';

/** The last task on each volume of a job, if it was launched after the job got its description, and is unknown to it. */
function laterAttempts(findings: Findings, { stored, versions, instances }: Job): Attempt[] {
  const { spec, volumes = [], number = 0, createdMs } = stored;
  const describedMs = versions[0]?.replacedMs ?? createdMs;
  const existing = new Set(foundVolumes(findings, spec.name).map(({ id }) => id));
  const reported = attemptsOf(findings, spec.name).filter(({ labels }) => labels !== null);
  const latest = new Map(reported.map((attempt) => [attempt.index, attempt]));

  return volumes.flatMap((volume) => {
    const attempt = latest.get(volume.index);
    if (attempt?.agentId !== volume.agentId || !existing.has(idOf(volume))) return [];

    const isOfFormerJob = (stampIn(attempt.labels!)?.number ?? number) < number;
    const isLater = launchMsIn(attempt.id) > Math.max(describedMs, lastLaunchOf(instances.get(volume.index)));
    return isLater && !isOfFormerJob ? [attempt] : [];
  });
}

/** Call it when a service has adopted its volumes, and before it adopts its tasks. */
export function keepLaterVersion(
  state: ControllerState,
  findings: Findings,
  job: Job,
  effects: ControllerEffects,
): void {
  const { spec, changedMs } = job.stored;
  if (spec.volume === undefined || isLost(spec)) return;

  const later = laterAttempts(findings, job);
  const count = later.reduce((most, { index, end }) => (end === null ? Math.max(most, index + 1) : most), 0);
  const hasGrown = count > countOf(spec) && spec.everyAgent !== true && changedMs <= findings.restoredMs;
  if (hasGrown) amend(state, job, { spec: withChanges(spec, { count }) });
  if (isOutdated(spec) || later.every(({ labels }) => runsSpec(spec, labels!) !== false)) return;

  // The same evidence must not hold a service again that a user has released.
  const evidence = evidenceFor(findings, spec.name);
  if (evidence.isTaken) return;

  evidence.isTaken = true;
  amend(state, job, { spec: withChanges(job.stored.spec, { hold: true }), pending: undefined, onTrial: undefined });
  state.changedDemand.add(job);
  notify(state, job, 'failing', outdatedText(spec.name));
  effects.push({
    type: 'Log',
    level: 'warn',
    text: 'service held: a later version has used its volumes',
    fields: { job: spec.name },
  });
}
