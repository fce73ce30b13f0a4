/** Opens image stores for tests. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { MeteError } from '../../../src/base/errors.js';
import type { ImageRequest, PreparedImage } from '../../../src/containers/images/images.js';
import {
  type ImageStoreOptions,
  type ManagedImageStore,
  openImageStore,
} from '../../../src/containers/images/store/image-store.js';
import { temporaryFolder } from './fixtures.js';

export async function openStore(t: TestContext, options: Partial<ImageStoreOptions> = {}): Promise<ManagedImageStore> {
  const store = await openImageStore({ root: temporaryFolder(t), retryMs: 1, ...options });
  t.after(() => store.close());
  return store;
}

export function prepare(
  store: ManagedImageStore,
  name: string,
  more: Partial<ImageRequest> = {},
): Promise<PreparedImage> {
  return store.prepare({ name, pull: 'missing', ...more }, new AbortController().signal);
}

/** Whether a promise is rejected with a MeteError of this code and text. */
export function rejects(work: Promise<unknown>, code: string, text: RegExp): Promise<void> {
  return assert.rejects(work, (error) => {
    assert.ok(error instanceof MeteError, String(error));
    assert.deepEqual([error.code, text.test(error.message)], [code, true], error.message);
    return true;
  });
}
