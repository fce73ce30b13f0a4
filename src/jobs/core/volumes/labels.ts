/** The labels of a task with a volume. Its agent keeps them with that volume, as the record of its last use. */
import { labelValue } from '../../../protocol/messages/preemption-labels.js';
import type { JobSpec } from '../../../protocol/messages/job.js';
import type { StoredJob } from '../../../protocol/stored/jobs.js';
import type { Labels } from '../../../protocol/stored/job-runs.js';
import { programHashOf, runsSpec } from '../changed-fields.js';

const PROGRAM_LABEL = 'mete.program';
/** The volumes of the same index that a user has given up or has not chosen. */
const OUTDATED_LABEL = 'mete.outdated';

/** The labels have the latest so many. A volume beyond them holds its job if it appears after a restore. */
const MAX_OUTDATED = 10;

/** They replace labels of the user with the same keys. */
export function withVolumeLabels(labels: Labels, { spec, outdatedVolumes = [] }: StoredJob, index: number): Labels {
  const outdated = outdatedVolumes.filter((id) => id.startsWith(`${spec.name}.${index}.`)).slice(-MAX_OUTDATED);
  return [
    ...labels.filter(({ key }) => key !== PROGRAM_LABEL && key !== OUTDATED_LABEL),
    { key: PROGRAM_LABEL, value: programHashOf(spec) },
    ...(outdated.length === 0 ? [] : [{ key: OUTDATED_LABEL, value: outdated.join(' ') }]),
  ];
}

export function outdatedIn(labels: Labels = []): string[] {
  return labelValue(labels, OUTDATED_LABEL)?.split(' ') ?? [];
}

/** Whether a task has run something that may write other data than this description does. */
export function ranOtherProgram(spec: JobSpec, labels: Labels): boolean {
  const hash = labelValue(labels, PROGRAM_LABEL);
  return hash === undefined ? runsSpec(spec, labels) === false : hash !== programHashOf(spec);
}
