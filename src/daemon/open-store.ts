/** Selects the file store of a master from its configuration. */
import { randomUUID } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { StoreSettings } from '../jobs/shell/store/file-store.js';
import { FolderObjects } from '../platform/storage/objects/folder-objects.js';
import { defaultStoreIn, openObjects } from '../platform/storage/objects/open-objects.js';
import type { Host } from './host.js';
import type { MasterConfiguration } from './settings/master-settings.js';

/** Undefined: it has none, since its standbys could not read a folder of its own. Throws MeteError INVALID_ARGUMENT. */
export async function storeOf(
  { store, workDir, zk, storeQuotaBytes: quotaBytes, storeRetentionMs: retentionMs }: MasterConfiguration,
  environment: Host['environment'],
): Promise<StoreSettings | undefined> {
  if (store === undefined && zk !== undefined) return undefined;

  // Without a work directory the jobs end with the master, and so do their files.
  const location = store ?? (workDir === undefined ? undefined : defaultStoreIn(workDir));
  const backend =
    location === undefined
      ? new FolderObjects(join(tmpdir(), `mete-store-${randomUUID()}`), true)
      : await openObjects(location, environment);
  return { backend, quotaBytes, retentionMs };
}
