/** Registry settings of a master. */
import { duration, oneOf } from '../../platform/settings/value-types.js';
import { optional, setting } from '../../platform/settings/setting.js';

const SECOND = 1_000;

/** `in_memory` and `replicated_log` are Mesos' values for a volatile and a persistent registry. */
export const REGISTRIES = ['memory', 'lmdb', 'zookeeper', 'etcd', 'in_memory', 'replicated_log'] as const;

export const REGISTRY_SETTINGS = {
  registry: optional(
    oneOf(REGISTRIES),
    'storage of the registry; default: the servers of --zk, else lmdb in --work-dir',
    'registry',
  ),
  registryFetchTimeoutMs: setting(
    duration({ min: 1 }),
    60 * SECOND,
    'timeout for reading the registry; the master exits when it expires',
    'registry_fetch_timeout',
  ),
  registryStoreTimeoutMs: setting(
    duration({ min: 1 }),
    20 * SECOND,
    'timeout for a write to the registry; the master exits when it expires',
    'registry_store_timeout',
  ),
};
