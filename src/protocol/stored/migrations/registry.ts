/**
 * Converts the entries, snapshots and backups of an earlier registry to today's schemas. The input is not validated yet,
 * so what is malformed stays as it is, and the reader rejects it. `migrateJobs` then adds the facts that jobs lack.
 */
import type { Fields } from '../../../base/fields.js';
import { LATE_AGENTS } from '../jobs.js';
import { decodeEntry, parseEntry } from '../registry-entries.js';
import { formerJobId } from './stamps.js';

/** 0.7.0 stored the late agents as the script of this entry, which 0.6.0 ignored. */
const DISGUISED_LATE_AGENTS = 'shared/late-agents';

const encoder = new TextEncoder();

function encode(value: unknown): Uint8Array {
  return encoder.encode(JSON.stringify(value));
}

function fieldsOf(value: unknown): Fields {
  return typeof value === 'object' && value !== null ? (value as Fields) : {};
}

/** Format 3 kept one former version in the job itself. Returns null for a job without one. */
function splitPrevious(stored: unknown): { readonly job: Fields; readonly version: Fields } | null {
  const { previous, ...job } = fieldsOf(stored);
  if (previous === undefined) return null;

  // The changes of a schedule did not count as revisions.
  const { spec, revision: own } = fieldsOf(previous);
  const revision = Math.min(Number(own), Number(job['revision']) - 1);
  // The version counts as healthy, since a rollback would have returned to it.
  return { job, version: { revision, spec, healthy: true, replacedMs: job['changedMs'] } };
}

/** Deleted jobs were known by their number and by dates. */
function withIds(deleted: unknown): unknown {
  if (!Array.isArray(deleted)) return deleted;

  return deleted.map((job) => {
    const { number, frameworkId: _frameworkId, lastLaunchMs: _lastLaunchMs, ...rest } = fieldsOf(job);
    return { ...rest, id: formerJobId(Number(number ?? 0)) };
  });
}

/** Entries that need no change keep their bytes. Throws MeteError REGISTRY_CORRUPT with `location`. */
export function migrateEntries(stored: ReadonlyMap<string, Uint8Array>, location: string): Map<string, Uint8Array> {
  const entries = new Map(stored);
  for (const [key, value] of stored) {
    if (key === 'head') {
      const { lastingForm: _lastingForm, ...head } = fieldsOf(parseEntry(key, value, location));
      entries.set(key, encode(head));
    } else if (key === DISGUISED_LATE_AGENTS) {
      entries.delete(key);
      const script = encoder.encode(decodeEntry('shared', key, value, location).script);
      const late = fieldsOf(parseEntry(key, script, location));
      entries.set(LATE_AGENTS, encode({ ...late, deleted: withIds(late['deleted']) }));
    } else if (key.startsWith('job/')) {
      const split = splitPrevious(parseEntry(key, value, location));
      if (split === null) continue;

      entries.set(key, encode(split.job));
      entries.set(`versions/${key.slice('job/'.length)}/${String(split.version['revision'])}`, encode(split.version));
    }
  }
  return entries;
}

export function migrateSnapshot(snapshot: unknown): unknown {
  const { jobs } = fieldsOf(snapshot);
  if (!Array.isArray(jobs)) return snapshot;

  const migrateEntry = (entry: unknown): unknown => {
    const split = splitPrevious(fieldsOf(entry)['job']);
    return split === null ? entry : { ...fieldsOf(entry), job: split.job, versions: [split.version] };
  };
  return { ...fieldsOf(snapshot), jobs: jobs.map(migrateEntry) };
}

/** The snapshot in a backup. 0.7.0 wrote the deleted jobs beside it. */
export function migrateBackup({ registry, deletedJobs }: Fields): unknown {
  const snapshot = migrateSnapshot(registry);
  return deletedJobs === undefined
    ? snapshot
    : { ...fieldsOf(snapshot), lateAgents: { deleted: withIds(deletedJobs) } };
}
