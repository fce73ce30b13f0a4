/**
 * A service with volumes never returns to the version of a backup by itself: a later version may have changed the
 * format of the data. The service is held instead. Its instances keep running until a user says which version applies.
 */
import { launchMsIn } from '../../../protocol/launch-time.js';
import { withChanges } from '../../../protocol/live-fields.js';
import { labelValue } from '../../../protocol/messages/preemption-labels.js';
import { SPEC_HASH_LABEL, workHashOf } from '../changed-fields.js';
import type { ControllerEffects } from '../events.js';
import { notify } from '../notify.js';
import { countOf, isLost, isOutdated } from '../policies.js';
import { amend, type ControllerState, type Job } from '../state.js';
import { idOf } from '../volumes.js';
import { attemptsOf } from './catch-up.js';
import { evidenceFor, type VolumeUse } from './evidence.js';
import { type Findings, foundVolumes } from './findings.js';
import { lastLaunchOf } from './replay.js';
import { stampIn } from './task-stamp.js';
import { outdatedText } from './unadopted.js';

/** By index. An agent forgets its ended tasks when it restarts, and the history may be lost, so both count. */
function lastUses(findings: Findings, name: string): Map<number, VolumeUse> {
  const uses = new Map(findings.evidence.get(name)?.volumeUses);
  for (const { id, index, agentId, labels, end } of attemptsOf(findings, name)) {
    if (labels === null || launchMsIn(id) < launchMsIn(uses.get(index)?.id ?? id)) continue;

    const number = stampIn(labels)?.number ?? null;
    const specHash = labelValue(labels, SPEC_HASH_LABEL) ?? null;
    uses.set(index, { id, agentId, number, specHash, isRunning: end === null });
  }
  return uses;
}

/** The last use of each volume of a job, if it began after the job got its description, and is unknown to it. */
function laterUses({ agents }: ControllerState, findings: Findings, job: Job): [index: number, use: VolumeUse][] {
  const { spec, volumes = [], number = 0, createdMs } = job.stored;
  const describedMs = job.versions[0]?.replacedMs ?? createdMs;
  const existing = new Set(foundVolumes(findings, spec.name).map(({ id }) => id));

  return [...lastUses(findings, spec.name)].filter(([index, use]) => {
    const volume = volumes.find((one) => one.index === index);
    if (volume?.agentId !== use.agentId) return false;

    // Only this leader reads the history, so it also decides for an agent that it has awaited in vain.
    const isUnreported = findings.isSettled && (agents?.get(use.agentId)?.status ?? 'absent') === 'absent';
    const isOfFormerJob = (use.number ?? number) < number;
    const isLater = launchMsIn(use.id) > Math.max(describedMs, lastLaunchOf(job.instances.get(index)));
    return (existing.has(idOf(volume)) || isUnreported) && isLater && !isOfFormerJob;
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

  const later = laterUses(state, findings, job);
  const count = later.reduce((most, [index, { isRunning }]) => (isRunning ? Math.max(most, index + 1) : most), 0);
  const hasGrown = count > countOf(spec) && spec.everyAgent !== true && changedMs <= findings.restoredMs;
  if (hasGrown) amend(state, job, { spec: withChanges(spec, { count }) });
  if (isOutdated(spec) || later.every(([, { specHash }]) => specHash === null || specHash === workHashOf(spec))) return;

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
