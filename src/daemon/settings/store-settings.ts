/** Settings of a master's file store. */
import { MIB } from '../../base/size.js';
import { IN_USE_MS } from '../../protocol/file-store.js';
import { optional, setting } from '../../platform/settings/setting.js';
import { bytes, duration, TEXT } from '../../platform/settings/value-types.js';

export const STORE_SETTINGS = {
  store: optional(
    { ...TEXT, form: '<path|s3://…>' },
    'folder or bucket for the files of jobs, which all masters must share; default without --zk: store in --work-dir',
  ),
  storeQuotaBytes: setting(bytes({ min: MIB }), 20 * 1024 * MIB, 'size of the files of each principal in the store'),
  storeRetentionMs: setting(
    duration({ min: IN_USE_MS }),
    24 * 60 * 60_000,
    'files that no job needs are removed from the store this long after their last use',
  ),
};
