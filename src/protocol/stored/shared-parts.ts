/**
 * Environments and scripts that are stored once, in entries `shared/ID`, for all jobs and versions that have them.
 * Slurm's variables are a part of their own, because they differ between jobs that are submitted from one shell.
 */
import { equalItems } from '../../base/equal-items.js';
import type { JobSpec } from '../messages/job.js';
import { digestOf, printDigest } from './registry-digest.js';
import { encodeEntry, type EntryOf } from './registry-entries.js';

export const SHARED = 'shared/';

/** A smaller part costs less than the reference to it saves. */
const MIN_BYTES = 256;

export type SharedPart = EntryOf<'shared'>;

interface Entry {
  readonly bytes: Uint8Array;
  /** The number of references, by principal. */
  readonly users: Map<string, number>;
}

function partsOf({ env = {}, envPatterns, script }: JobSpec): SharedPart[] {
  const variables = Object.entries(env);
  const ofSlurm = ([name]: readonly [string, string]): boolean => name.startsWith('SLURM_');
  const groups = [variables.filter((variable) => !ofSlurm(variable)), variables.filter(ofSlurm)];
  return [
    ...groups.filter((group) => group.length > 0).map((group) => ({ env: Object.fromEntries(group) })),
    ...(envPatterns === undefined ? [] : [{ envPatterns }]),
    ...(script === undefined ? [] : [{ script }]),
  ];
}

function without(spec: JobSpec, part: SharedPart): JobSpec {
  const { env: taken } = part;
  if (taken === undefined)
    return Object.fromEntries(Object.entries(spec).filter(([name]) => !(name in part))) as JobSpec;

  return {
    ...spec,
    env: Object.fromEntries(Object.entries(spec.env ?? {}).filter(([name]) => !Object.hasOwn(taken, name))),
  };
}

/** Returns a function that restores descriptions. Those with equal environments share one object. */
export function createJoiner(partOf: (id: string) => SharedPart): (spec: JobSpec, ids: readonly string[]) => JobSpec {
  const environments = new Map<string, NonNullable<JobSpec['env']>>();

  return (spec, ids) => {
    const parts = ids.map(partOf);
    const joined = Object.assign({}, spec, ...parts) as JobSpec;
    const ofVariables = ids.filter((_id, i) => parts[i]!.env !== undefined);
    if (ofVariables.length === 0) return joined;

    const key = JSON.stringify([ofVariables, spec.env]);
    const env =
      environments.get(key) ?? Object.fromEntries([spec, ...parts].flatMap((one) => Object.entries(one.env ?? {})));
    environments.set(key, env);
    return { ...joined, env };
  };
}

/** Counts the references to the shared entries. */
export class SharedParts {
  /** Keys whose entry may have been added or removed; the caller clears it. */
  readonly changed = new Set<string>();
  private readonly entries = new Map<string, Entry>();
  /** By the key of a job or version. */
  private readonly references = new Map<string, { readonly principal: string; readonly ids: readonly string[] }>();

  /** `charge` is called when a principal begins (positive) or ceases to use an entry. */
  constructor(private readonly charge: (principal: string, bytes: number) => void) {}

  /** Records a stored entry. */
  note(id: string, bytes: Uint8Array): void {
    this.entries.set(id, { bytes, users: new Map() });
  }

  /** The value of a key; null if nothing refers to it. */
  valueAt(key: string): Uint8Array | null {
    const id = key.slice(SHARED.length);
    const entry = this.entries.get(id);
    if (entry !== undefined && entry.users.size > 0) return entry.bytes;

    this.entries.delete(id);
    return null;
  }

  /** Moves the large parts of a description to entries. The result must be passed to `refer`. */
  split(whole: JobSpec): { readonly spec: JobSpec; readonly shared?: string[] } {
    let spec = whole;
    const shared: string[] = [];
    for (const part of partsOf(whole)) {
      const bytes = encodeEntry('shared', part);
      if (bytes.length < MIN_BYTES) continue;
      spec = without(spec, part);
      shared.push(this.idOf(bytes));
    }
    return shared.length === 0 ? { spec } : { spec, shared };
  }

  /** Replaces the references of a key. */
  refer(key: string, principal: string, ids: readonly string[] = []): void {
    const former = this.references.get(key);
    for (const id of ids) this.count(id, principal, 1);
    for (const id of former?.ids ?? []) this.count(id, former!.principal, -1);

    if (ids.length === 0) this.references.delete(key);
    else this.references.set(key, { principal, ids });
  }

  /** The digest is not cryptographic, so the bytes are compared. */
  private idOf(bytes: Uint8Array): string {
    let id = printDigest(digestOf(SHARED, bytes));
    while (this.entries.has(id) && !equalItems(this.entries.get(id)!.bytes, bytes)) id += '+';

    if (!this.entries.has(id)) this.note(id, bytes);
    return id;
  }

  private count(id: string, principal: string, step: 1 | -1): void {
    const { bytes, users } = this.entries.get(id)!;
    const before = users.get(principal) ?? 0;
    if (before + step === 0) users.delete(principal);
    else users.set(principal, before + step);
    if (before > 0 && before + step > 0) return;

    this.charge(principal, step * bytes.length);
    this.changed.add(SHARED + id);
  }
}
