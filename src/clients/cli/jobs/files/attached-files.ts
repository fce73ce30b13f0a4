/** The files of a command that is not a job. Without the store, the agent downloads them from this process. */
import { MeteError } from '../../../../base/errors.js';
import type { TaskTemplate } from '../../../../framework/task/core/template.js';
import type { FileServer } from '../../../../framework/task/shell/file-server.js';
import { areSmall, embedded, type LocalFiles } from './local-files.js';
import type { StoreClient } from './store-client.js';

export interface AttachedFiles {
  readonly fields: Pick<TaskTemplate, 'files' | 'uris'>;
  /** Call it when the command has ended. */
  release(): void | Promise<void>;
}

export interface AttachedOptions {
  /** Null: this process is a driver, which has its files because the cluster has no store. */
  readonly store: StoreClient | null;
  readonly serve: () => Promise<FileServer>;
  readonly warn: (text: string) => void;
}

/** Null if the cluster has no store. */
async function throughMaster(local: LocalFiles, store: StoreClient): Promise<AttachedFiles | null> {
  // A framework may need no credentials where HTTP does.
  const obstacle = await store.obstacle().catch((error: unknown) => {
    if (error instanceof MeteError) return error;
    throw error;
  });
  if (obstacle !== null) return null;

  if (areSmall(local)) return { fields: { files: embedded(local)! }, release: () => undefined };

  const content = await store.upload(local.entries);
  return { fields: { uris: [{ value: content.uri, extract: false }] }, release: store.hold(content) };
}

/** Throws MeteError. */
export async function attachFiles(local: LocalFiles, { store, serve, warn }: AttachedOptions): Promise<AttachedFiles> {
  try {
    const attached = store === null ? null : await throughMaster(local, store);
    if (attached !== null) return attached;
  } catch (error) {
    // A framework may be permitted to run what the store does not take.
    if (!(error instanceof MeteError)) throw error;
    warn(`the agent must download the files from this machine, since the store failed: ${error.reason}`);
  }

  const server = await serve();
  try {
    const { uris } = await server.share(local.entries);
    return { fields: { uris }, release: () => server.close() };
  } catch (error) {
    await server.close();
    throw error;
  }
}
