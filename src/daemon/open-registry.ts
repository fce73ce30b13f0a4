/** Selects and opens the registry storage of a master from its configuration. */
import { printEnsembleUrl } from '../base/ensemble-url.js';
import { invalid, MeteError } from '../base/errors.js';
import type { RegistryBackend } from '../base/registry-backend.js';
import type { MasterConfiguration } from './settings/master-settings.js';
import type { OpenElection } from '../platform/ha/open-election.js';
import { registryOfElection } from '../platform/ha/open-registry.js';
import type { MasterOptions } from './start-master.js';
import { createMemoryBackend } from '../platform/storage/memory-backend.js';
import { openRegistrar } from '../platform/storage/registrar.js';
import type { Logger } from '../platform/telemetry/logger.js';

type Registry = 'memory' | 'lmdb' | 'zookeeper' | 'etcd';
type Settings = Pick<
  MasterConfiguration,
  'registry' | 'registryFetchTimeoutMs' | 'registryStoreTimeoutMs' | 'workDir' | 'zk'
>;

/** Whether `mete master` keeps its registry in a work directory, and so has a default one. */
export function needsWorkDir({ registry, zk }: Pick<Settings, 'registry' | 'zk'>): boolean {
  return zk === undefined && (registry === undefined || registry === 'lmdb' || registry === 'replicated_log');
}

/** The storage type. Throws MeteError (INVALID_ARGUMENT) for contradictory settings. */
export function registryOf({ registry, workDir, zk }: Pick<Settings, 'registry' | 'workDir' | 'zk'>): Registry {
  const ofEnsemble = zk === undefined ? null : zk.scheme === 'zk' ? 'zookeeper' : 'etcd';
  if (registry === undefined) return ofEnsemble ?? (workDir === undefined ? 'memory' : 'lmdb');
  const aliases: Readonly<Record<string, Registry>> = { in_memory: 'memory', replicated_log: ofEnsemble ?? 'lmdb' };
  const wanted = aliases[registry] ?? (registry as Registry);
  if (wanted === 'lmdb') {
    if (zk !== undefined) {
      throwInvalid(registry, 'standby masters of --zk cannot read a local registry', 'remove --registry');
    }
    if (workDir === undefined) throwInvalid(registry, 'it needs a directory', 'set --work-dir');
  } else if (wanted !== 'memory' && wanted !== ofEnsemble) {
    const place = wanted === 'etcd' ? 'etcd://host:2379/path' : 'zk://host:2181/path';
    throwInvalid(registry, 'it needs the address of its servers', `set --zk ${place}`);
  }
  return wanted;
}

function throwInvalid(value: unknown, reason: string, hint: string): never {
  throw invalid('--registry', value, reason, hint);
}

/**
 * Returns the function that opens the registry when the master becomes leader. Checks the settings immediately.
 * `opened` is the election of `zk`.
 */
export function registrarOpener(
  config: Settings,
  opened: OpenElection | null,
  log: Logger['log'],
): NonNullable<MasterOptions['openRegistrar']> {
  const kind = registryOf(config);
  return async (leader, onFailure, onWritten) => {
    const backend = await backendOf(kind, config, opened, log);
    log('info', 'reading the registry', { place: backend.location });
    const { registryFetchTimeoutMs: fetchTimeoutMs, registryStoreTimeoutMs: storeTimeoutMs } = config;
    const onFull = (reason: string, hint: string): void =>
      log('error', 'the storage of the registry is full; changes wait', { reason, hint });
    try {
      return await openRegistrar({ backend, leader, fetchTimeoutMs, storeTimeoutMs, onFailure, onFull, onWritten });
    } catch (error) {
      // Closing may hang after a timeout, so do not wait for it.
      backend.close().catch(() => undefined);
      throw error;
    }
  };
}

async function backendOf(
  kind: Registry,
  { workDir, zk }: Settings,
  opened: OpenElection | null,
  log: Logger['log'],
): Promise<RegistryBackend> {
  if (kind === 'memory') return createMemoryBackend();
  if (kind === 'lmdb') {
    const { lmdbPlaces, openLmdbBackend } = await import('../platform/storage/lmdb-backend.js');
    return openLmdbBackend({ ...lmdbPlaces(workDir!), warn: (text) => log('warn', text) });
  }
  if (opened !== null && zk !== undefined) return registryOfElection(opened, zk, log);
  const where = zk === undefined ? '' : printEnsembleUrl(zk);
  const reason = 'no election was opened';
  const hint = 'this is a bug in mete; report it';
  const detail = { field: '--zk', value: where, reason, hint };
  throw new MeteError('INTERNAL', detail);
}
