/** The fields of a job that can change in place, by `mete apply` or by `POST /jobs/NAME/adjust`. */
import { type JobSpec, jobSpec } from './messages/job.js';

/** Fields that running instances need not be replaced for. */
export const LIVE_FIELDS: ReadonlySet<string> = new Set<keyof JobSpec>([
  'count',
  'priority',
  'nice',
  'parallelism',
  'unreachable',
  'update',
  'shutdownDelay',
  'notify',
  'retries',
  'hold',
  'notBefore',
  'requeue',
  'stopIfUnmet',
]);

/** The fields of `POST /jobs/NAME/adjust`. */
export const ADJUSTABLE_FIELDS = ['duration', ...LIVE_FIELDS].filter(
  (field) => field !== 'count' && field !== 'notify',
);

/** New values by field; null restores the default. */
export type JobChanges = { readonly [Field in keyof JobSpec]?: JobSpec[Field] | null };

/** The result has its fields in the order of the schema, as after a restart of the master. */
export function withChanges(spec: JobSpec, changes: JobChanges): JobSpec {
  const merged: Readonly<Record<string, unknown>> = { ...spec, ...changes };
  const fields = Object.keys(jobSpec.properties).filter((field) => (merged[field] ?? null) !== null);
  return Object.fromEntries(fields.map((field) => [field, merged[field]])) as JobSpec;
}
