/** Parses the head of the registry (log-registry.ts), and makes the errors for corrupted cells and conflicts. */
import { MeteError } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';

/** Layout version of the cells; later ones are rejected. */
export const REGISTRY_LAYOUT = 1;

export interface RegistryHead {
  readonly layout: number;
  /** Version of the registry. */
  readonly version: number;
  /** Id of the process that wrote this head. */
  readonly writer: string;
  /** Null: there is no snapshot yet. */
  readonly snapshot: { readonly name: string; readonly parts: number } | null;
  /** Version of the first write after the snapshot. */
  readonly logFrom: number;
  /** Parts of the next write that are stored already. It makes the heads of those transactions differ. */
  readonly staged?: number;
}

/** Throws MeteError: REGISTRY_CORRUPT, REGISTRY_TOO_NEW. */
export function parseHead(data: Uint8Array, location: string): RegistryHead {
  const head = parse(data, location);
  if (isCount(head['layout']) && head['layout'] > REGISTRY_LAYOUT) {
    throw new MeteError('REGISTRY_TOO_NEW', {
      field: `registry (${location})`,
      value: head['layout'],
      reason: `its layout is version ${head['layout']}, but this version of mete supports up to ${REGISTRY_LAYOUT}`,
      hint: 'start the version of mete that wrote it, or a later one',
    });
  }
  const { layout, version, writer, snapshot, logFrom, staged } = head;
  const isHead =
    layout === REGISTRY_LAYOUT &&
    isCount(version) &&
    typeof writer === 'string' &&
    isCount(logFrom) &&
    logFrom <= version + 1 &&
    isSnapshot(snapshot);
  if (!isHead) throw corruptionError(location, 'head', 'malformed');
  return { layout, writer, version, snapshot, logFrom, ...(isCount(staged) ? { staged } : {}) };
}

function parse(data: Uint8Array, location: string): Readonly<Record<string, unknown>> {
  const value = orElse((): unknown => JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(data)), null);
  if (typeof value === 'object' && value !== null) return value as Readonly<Record<string, unknown>>;
  throw corruptionError(location, 'head', 'not a JSON object');
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 1;
}

function isSnapshot(value: unknown): value is RegistryHead['snapshot'] {
  if (value === null) return true;
  if (typeof value !== 'object') return false;
  const { name, parts } = value as Readonly<Record<string, unknown>>;
  return typeof name === 'string' && isCount(parts);
}

export function corruptionError(location: string, cell: string, reason: string): MeteError {
  return new MeteError('REGISTRY_CORRUPT', {
    field: `registry (${location})`,
    value: cell,
    reason,
    hint: 'restore a backup with `mete registry restore`; `mete registry check` shows what can be read',
  });
}
