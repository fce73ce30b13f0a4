/** Which of the volumes that agents have under the name of a job are its own. */
import { launchMsIn } from '../../../protocol/launch-time.js';
import type { StoredVolume } from '../../../protocol/stored/jobs.js';
import { isLost } from '../policies.js';
import { type ControllerState, type Job, roleOf } from '../state.js';
import { type Findings, type FoundVolume, foundVolumes } from './findings.js';
import { stampIn } from './task-stamp.js';
import { mayAdopt, storedVolumeOf } from './unadopted.js';

/** The numbers of the jobs that have launched a task at the index of a volume since its date. */
function jobsSince({ evidence }: Findings, name: string, { id, index }: FoundVolume): (number | null)[] {
  const known = evidence.get(name);
  const attempts = [...(known?.attempts.values() ?? [])].filter((one) => one.index === index);
  const uses = attempts.map((one) => ({ id: one.id, number: stampIn(one.labels ?? [])?.number ?? null }));

  const noted = known?.volumeUses.get(index);
  if (noted !== undefined) uses.push(noted);

  return uses.filter((use) => launchMsIn(use.id) >= launchMsIn(id)).map(({ number }) => number);
}

/**
 * A wrong clock can make the kept volume of a deleted job the latest. So an unused volume does not displace one in use
 * on its own agent, where a job never makes a second. If it is dated after the restore, which is certainly wrong, it
 * does not displace one on another agent either, unless that job has used both.
 */
function isStranger(findings: Findings, name: string, volume: FoundVolume, all: FoundVolume[]): boolean {
  const { mounted, restoredMs } = findings;
  if (mounted.has(volume.id)) return false;

  const inUse = all.filter(({ id, index }) => index === volume.index && mounted.has(id));
  if (inUse.some(({ agent }) => agent.id === volume.agent.id)) return true;
  if (launchMsIn(volume.id) <= restoredMs) return false;

  const users = jobsSince(findings, name, volume);
  return inUse.some(({ id }) => !users.includes(mounted.get(id)!));
}

/**
 * For each index, the latest found volume. Earlier ones were kept from a deleted job, or left on a lost agent, where a
 * task may still mount them.
 */
export function likeliestVolumes(state: ControllerState, findings: Findings, job: Job): FoundVolume[] {
  const { name } = job.stored.spec;
  const found = foundVolumes(findings, name).filter((one) => one.role === roleOf(job) && mayAdopt(state, one));
  const own = found.filter((one) => !isStranger(findings, name, one, found));

  own.sort((a, b) => launchMsIn(a.id) - launchMsIn(b.id));
  return [...new Map(own.map((one) => [one.index, one])).values()];
}

/**
 * A lost job takes its volumes only when it is described again, but a user can delete them with it. So it lists only
 * those that are certainly its own, because its tasks have mounted them.
 */
export function listedVolumes(state: ControllerState, job: Job): readonly StoredVolume[] {
  const { findings } = state;
  const { spec, volumes = [] } = job.stored;
  if (findings === null || !isLost(spec)) return volumes;

  const used = likeliestVolumes(state, findings, job).filter(({ id }) => findings.mounted.has(id));
  return used.map(storedVolumeOf);
}
