/** The backup file of a registry: JSON, readable for administrators. */
import { existsSync, readFileSync } from 'node:fs';
import { errorMessage, MeteError } from '../../../base/errors.js';
import { checkJsonLimits, maxStoredValues } from '../../../base/parse-limits.js';
import { replaceFile } from '../../../base/replace-file.js';
import { decodeText } from '../../../base/text-decoder.js';
import type { MasterInfo } from '../../../protocol/messages/framework.js';
import { migrateJobs } from '../../../protocol/stored/migrations/jobs.js';
import { migrateBackup } from '../../../protocol/stored/migrations/registry.js';
import type { Registry } from '../../../protocol/stored/registry.js';
import {
  type RegistrySnapshot,
  restoreRegistry,
  snapshotRegistry,
} from '../../../protocol/stored/registry-snapshot.js';
import { REGISTRY_FORM } from '../../../protocol/stored/registry-form.js';

export interface RegistryBackup {
  /** Identifies the file type. */
  readonly mete: 'registry';
  readonly form: number;
  /** Version of the registry at the time of the backup. A restored registry counts its own. */
  readonly version: number;
  /** The last master that wrote to it. */
  readonly leader: MasterInfo | null;
  readonly registry: RegistrySnapshot;
  /** The certificate and private key of the master's own authority, in PEM. */
  readonly authority?: string | undefined;
}

export function backupOf(registry: Registry, leader: MasterInfo | null, version: number): RegistryBackup {
  // A restore records its own time, and waits for the agents anew. Only the deleted jobs must outlast it.
  const { jobRestore: _restore, lateAgents, ...snapshot } = snapshotRegistry(registry);
  const deleted = lateAgents?.deleted === undefined ? {} : { lateAgents: { deleted: lateAgents.deleted } };

  return { mete: 'registry', form: REGISTRY_FORM, version, leader, registry: { ...snapshot, ...deleted } };
}

/**
 * Removes the orders of a backup that end tasks, and returns a warning for each. An agent may be back in service since
 * the backup, and an old drain or maintenance would kill all that it runs now.
 */
export function dropEvictions({ draining, maintenance }: Registry): string[] {
  const warnings = [...draining.keys()].map(
    (id) => `agent ${id} has a drain in the backup, and is now only deactivated; drain or undrain it`,
  );
  draining.clear();

  for (const [key, machine] of maintenance.machines) {
    if (machine.mode !== 'DOWN') continue;

    maintenance.machines.set(key, { ...machine, mode: 'DRAINING' });
    const name = machine.id.hostname ?? machine.id.ip ?? key;
    warnings.push(`machine ${name} is down in the backup; its maintenance is now only scheduled; start or cancel it`);
  }
  return warnings;
}

/** Throws MeteError ALREADY_EXISTS if the file exists. */
export function refuseExisting(path: string): void {
  if (!existsSync(path)) return;

  const hint = 'choose another name, or add --force';
  throw new MeteError('ALREADY_EXISTS', { field: 'file', value: path, reason: 'the file exists', hint });
}

/** Writes the file atomically. Throws file system errors. */
export function writeBackup(path: string, backup: RegistryBackup): void {
  replaceFile(path, `${JSON.stringify(backup, null, 1)}\n`, { survives: 'power-failure', mode: 0o600 });
}

/** Reads the registry from a backup. Throws MeteError: NOT_FOUND, INVALID_SNAPSHOT, REGISTRY_TOO_NEW. */
export function readBackup(path: string): { readonly registry: Registry; readonly authority?: string | undefined } {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(path);
  } catch (cause) {
    const reason = errorMessage(cause);
    throw new MeteError('NOT_FOUND', { field: 'file', value: path, reason, hint: 'give the path of a backup', cause });
  }
  const backup = parse(path, decodeText(bytes, { field: 'file', value: path }));
  const { mete, form, authority } = backup;
  if (mete !== 'registry') throw noBackup(path, 'it is not a registry backup');
  if (typeof form === 'number' && form > REGISTRY_FORM) {
    const hint = 'use the version of mete that wrote it, or a later one';
    throw new MeteError('REGISTRY_TOO_NEW', {
      field: 'file',
      value: path,
      reason: `its format version ${form} is not supported`,
      hint,
    });
  }

  if (form === REGISTRY_FORM) {
    return {
      registry: restoreRegistry(backup['registry']),
      authority: typeof authority === 'string' ? authority : undefined,
    };
  }

  const registry = restoreRegistry(migrateBackup(backup));
  migrateJobs(registry);
  return { registry };
}

function parse(path: string, text: string): Readonly<Record<string, unknown>> {
  checkJsonLimits(text, maxStoredValues(text), { field: 'backup', value: path }, Infinity);

  try {
    const value: unknown = JSON.parse(text);
    if (typeof value === 'object' && value !== null) return value as Readonly<Record<string, unknown>>;
  } catch {
    // Reported below.
  }
  throw noBackup(path, 'it is not a JSON object');
}

function noBackup(path: string, reason: string): MeteError {
  const hint = 'use a file written by `mete registry backup`';
  return new MeteError('INVALID_SNAPSHOT', { field: 'file', value: path, reason, hint });
}
