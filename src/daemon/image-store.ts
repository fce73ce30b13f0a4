/** Opens the image store of a machine from its configuration. */
import { join, resolve } from 'node:path';
import { startInterval } from '../base/long-timer.js';
import { diskSpace } from '../platform/system/disk-space.js';
import type { PlacedAgentConfiguration } from './settings/agent-settings.js';
import { canSwitchUser } from '../containers/launch/users.js';
import { type ManagedImageStore, openImageStore } from '../containers/images/store/image-store.js';
import type { ImageRequest, PreparedImage, PullProgress } from '../containers/images/images.js';
import type { Logger } from '../platform/telemetry/logger.js';

export type ImageConfiguration = Pick<
  PlacedAgentConfiguration,
  'workDir' | 'dockerStoreDir' | 'dockerRegistry' | 'dockerConfig' | 'insecureRegistries'
>;

/** Rejects with MeteError for an invalid configuration. */
export function openImages(config: ImageConfiguration): Promise<ManagedImageStore> {
  const { dockerStoreDir, dockerRegistry, dockerConfig, insecureRegistries } = config;
  return openImageStore({
    root: resolve(dockerStoreDir ?? join(config.workDir, 'images')),
    defaultRegistry: dockerRegistry,
    dockerConfig,
    insecureRegistries,
  });
}

/** Removes unused images but the excluded ones, if the disk has less space than configured. Never rejects. */
type Collect = (excluded: readonly string[]) => Promise<void>;

function collectorOf(store: ManagedImageStore, config: PlacedAgentConfiguration, log: Logger['log']): Collect {
  const { imageGcConfig, dockerStoreDir } = config;
  const folder = dockerStoreDir ?? config.workDir;
  return async (excluded) => {
    const { headroom } = imageGcConfig;
    try {
      if (1 - diskSpace(folder).usedShare >= headroom) return;
      for (const { name } of await store.collect({ headroom, excluded })) log('info', 'removed an image', { name });
    } catch (error) {
      log('warn', 'failed to remove unused images', { error: (error as Error).message });
    }
  };
}

/** Logs images that were not in the store. */
async function prepareAndLog(
  store: ManagedImageStore,
  request: ImageRequest,
  signal: AbortSignal,
  log: Logger['log'],
): Promise<PreparedImage> {
  const startMs = performance.now();
  let bytes = 0;
  const onProgress = (progress: PullProgress): void => {
    bytes = progress.totalBytes;
    request.onProgress?.(progress);
  };
  const image = await store.prepare({ ...request, onProgress }, signal);
  const seconds = Math.round((performance.now() - startMs) / 100) / 10;
  if (bytes > 0) log('info', 'pulled an image', { name: request.name, digest: image.digest, bytes, seconds });
  const { foreignPlatform, registryFailure: error } = image;
  if (error !== undefined) log('warn', 'the registry failed: using the cached image', { name: request.name, error });
  if (foreignPlatform !== undefined) {
    log('warn', 'the image is built for another processor', { name: request.name, platform: foreignPlatform });
  }
  return image;
}

/**
 * The image store of an agent. It collects unused images regularly and before each pull. Null if this process cannot
 * unpack layers, because it is not root.
 */
export async function openAgentImages(
  config: PlacedAgentConfiguration,
  log: Logger['log'],
): Promise<ManagedImageStore | null> {
  if (process.platform !== 'linux' || !canSwitchUser()) return null;
  const opened = await openImages(config);
  const kept = config.imageGcConfig.excluded;
  const store: ManagedImageStore = {
    ...opened,
    collect: (request) => opened.collect({ ...request, excluded: [...kept, ...(request?.excluded ?? [])] }),
  };
  const collect = collectorOf(store, config, log);
  const timer = startInterval(() => void collect([]), config.imageGcConfig.intervalMs).unref();
  return {
    ...store,
    async prepare(request, signal) {
      await collect([request.name]);
      return prepareAndLog(store, request, signal, log);
    },
    close() {
      clearInterval(timer);
      return store.close();
    },
  };
}
