/** What a new description of a job changes, without its secrets: for `mete apply` and the list of versions. */
import type { JobSpec } from './messages/job.js';

/** Both texts are the same if only values differ that are not shown. */
export interface FieldChange {
  readonly field: string;
  readonly before: string;
  readonly after: string;
}

/** The rest of the address may be secret. */
export function notifyText({ notify }: JobSpec): string {
  if (notify === undefined) return '';
  return `${/^https?:\/\/(?:[^/]*@)?([^/?#]+)/i.exec(notify.url)?.[1] ?? 'a webhook'}, on ${notify.on ?? 'end'}`;
}

/** Variables and the address of a webhook may be secret, and files long: only names are shown. */
function shownValue(spec: JobSpec | null, field: string): unknown {
  if (field === 'env') return spec?.env && Object.keys(spec.env);
  if (field === 'files') return spec?.files?.map(({ name }) => name);
  if (field === 'script') return spec?.script && `${spec.script.trimEnd().split('\n').length} lines`;
  if (field === 'notify') return spec?.notify && notifyText(spec);
  return spec?.[field as keyof JobSpec];
}

function valueText(value: unknown): string {
  if (value === undefined) return 'none';
  return typeof value === 'string' ? value : JSON.stringify(value);
}

export function changeOf(before: JobSpec | null, after: JobSpec, field: string): FieldChange {
  return { field, before: valueText(shownValue(before, field)), after: valueText(shownValue(after, field)) };
}

export function changeText({ field, before, after }: FieldChange): string {
  return `${field}: ${before === after ? 'values change' : `${before} → ${after}`}`;
}
