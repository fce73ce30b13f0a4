/** Which state of its job a task was launched from. The counters only grow, so they order states without a clock. */
import { labelValue } from '../../../protocol/messages/preemption-labels.js';
import type { StoredJob } from '../../../protocol/stored/jobs.js';
import { isService } from '../policies.js';
import { type Labels, runIn, runLabelOf } from './job-run.js';

const NUMBER_LABEL = 'mete.number';
const VERSION_LABEL = 'mete.version';

export interface Stamp {
  readonly number: number;
  /** Tasks of a service have `version`, others have `revision`. The missing one is 0. */
  readonly version: number;
  readonly revision: number;
}

export function stampOf({ number = 0, version, revision }: StoredJob): Stamp {
  return { number, version, revision };
}

export function stampLabelsOf(stored: StoredJob): Labels {
  if (!isService(stored.spec)) return [runLabelOf(stored)];

  return [
    { key: NUMBER_LABEL, value: String(stored.number ?? 0) },
    { key: VERSION_LABEL, value: String(stored.version) },
  ];
}

/** Null for the task of a service from before 0.5.0, and for any from before 0.4.0. */
export function stampIn(labels: Labels = []): Stamp | null {
  // The labels of the controller come first; users may add any others.
  if (labels[0]?.key !== NUMBER_LABEL) {
    const run = runIn(labels);
    return run && { number: run.number, version: 0, revision: run.revision };
  }

  const number = Number(labelValue(labels, NUMBER_LABEL));
  const version = Number(labelValue(labels, VERSION_LABEL));
  return Number.isSafeInteger(number) && Number.isSafeInteger(version) ? { number, version, revision: 0 } : null;
}
