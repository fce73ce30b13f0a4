/** The image store of a machine: pulls images, unpacks their layers, and removes what is unused. */
import { rm } from 'node:fs/promises';
import { defined } from '../../../base/defined.js';
import { errorMessage, MeteError } from '../../../base/errors.js';
import { checkDiskSpace } from '../disk-space.js';
import type { ImageRequest, ImageStore, PreparedImage, PullPolicy } from '../images.js';
import type { LayerLimits } from '../layers/unpack-layer.js';
import { platformOf } from '../manifest.js';
import { DOCKER_HUB, type ImageReference, isLatest, printReference, type RegistryReference } from '../reference.js';
import { parseDockerConfig } from '../registry/credentials.js';
import { RegistryHttp } from '../registry/http.js';
import { digestOfBytes, findImage, type FoundImage, type ImageSource } from '../sources/image-source.js';
import { collectImages, type CollectOptions } from './collect.js';
import { KeyedMutex, Semaphore, SingleFlight } from './concurrency.js';
import { type DefaultRegistry, parseDefaultRegistry } from './default-registry.js';
import { addDirectories } from './directories-layer.js';
import { removeDamaged, syncLayers } from './durability.js';
import { addLayer, useLayer, visibleLayers } from './layer-folders.js';
import { loginsFor, mayUse, withAccepted } from './logins.js';
import { openSource, type SourceAccess, type SourceContext } from './open-source.js';
import { ProgressReports } from './progress.js';
import {
  addHold,
  type ImageRecord,
  preparedImage,
  readHolds,
  readRecord,
  readRecords,
  recordPath,
  removeHolds,
  writeRecord,
} from './records.js';
import { prepareFolders, touch } from './store-files.js';

export interface ImageStoreOptions extends Partial<LayerLimits> {
  /** The folder of the store; created if it does not exist. */
  readonly root: string;
  /** For names without host: the URL of a registry, or a folder with files of `docker save`. Default: Docker Hub. */
  readonly defaultRegistry?: string | undefined;
  /** Hosts that may use plain HTTP, as `host:port`. */
  readonly insecureRegistries?: readonly string[] | undefined;
  /** Credentials for registries: the text of a Docker `config.json`. */
  readonly dockerConfig?: string | undefined;
  /** Delay before the first retry; it doubles. Default 500. */
  readonly retryMs?: number | undefined;
  /** A registry that sends no data for this time is disconnected. Default 60,000. */
  readonly stallMs?: number | undefined;
}

export type CollectRequest = Partial<Pick<CollectOptions, 'headroom' | 'minAgeMs'>> & {
  /** Names of images to keep. */
  readonly excluded?: readonly string[];
};

/** An image store with what an operator needs: the methods of `Store`. */
export type ManagedImageStore = Pick<Store, keyof Store>;

/** Of an image, as in Docker and containerd. */
const PARALLEL_LAYERS = 3;
/** An image of 100 GB is the largest that registries take commonly. */
const LIMITS: LayerLimits = { maxBytes: 100 * 2 ** 30, maxEntries: 2_000_000 };
/** What was used within this time is not collected by default. So an image stays between `prepare` and `hold`. */
const MIN_AGE_MS = 600_000;
/** A silent registry delays the start of a stored image by this time. */
const CHECK_MS = 10_000;

/** The work that equal requests share. */
interface PullWork extends SourceAccess {
  readonly key: string;
  readonly signal: AbortSignal;
}

/** Opens a store. Several processes may use it at a time. Rejects with MeteError for invalid options. */
export async function openImageStore(options: ImageStoreOptions): Promise<ManagedImageStore> {
  const registry = parseDefaultRegistry(options.defaultRegistry ?? DOCKER_HUB);
  const { root, insecureRegistries = [], dockerConfig, retryMs = 500, stallMs } = options;
  const plainHosts = registry.plainHost === null ? insecureRegistries : [...insecureRegistries, registry.plainHost];
  const context: SourceContext = {
    root,
    retryMs,
    http: new RegistryHttp(plainHosts, stallMs),
    credentials: dockerConfig === undefined ? null : parseDockerConfig(dockerConfig),
  };
  await prepareFolders(root);
  await removeDamaged(root);
  const { maxBytes = LIMITS.maxBytes, maxEntries = LIMITS.maxEntries } = options;
  return new Store(context, registry, { maxBytes, maxEntries });
}

class Store implements ImageStore {
  private readonly root: string;
  private readonly closing = new AbortController();
  private readonly pulls = new SingleFlight<PreparedImage>();
  private readonly progress = new ProgressReports();
  private readonly layerLocks = new KeyedMutex();

  constructor(
    private readonly context: SourceContext,
    private readonly registry: DefaultRegistry,
    private readonly limits: LayerLimits,
  ) {
    this.root = context.root;
  }

  readonly prepare = async (request: ImageRequest, signal: AbortSignal): Promise<PreparedImage> => {
    const { name, pull, credentials, onProgress } = request;
    const reference = this.registry.parse(name);
    const logins = loginsFor(reference, credentials, this.context.credentials);
    const reader = reference.kind === 'registry' || reference.isOfRegistry === true ? undefined : request.reader;
    const key = JSON.stringify([printReference(reference), pull, logins, reader?.name]);
    const either = AbortSignal.any([signal, this.closing.signal]);
    return this.progress.during(key, onProgress, () =>
      this.pulls.run(key, either, (shared) => this.find(reference, pull, { key, logins, reader, signal: shared })),
    );
  };

  readonly hold = async (containerId: string, image: PreparedImage): Promise<void> => {
    await addHold(this.root, containerId, image);
  };

  readonly release = (containerId: string): Promise<void> => removeHolds(this.root, containerId);

  readonly holders = async (): Promise<readonly string[]> => {
    return [...new Set((await readHolds(this.root)).map(({ containerId }) => containerId))];
  };

  /** All images, the one that was used last first. */
  readonly list = (): ReturnType<typeof readRecords> => readRecords(this.root);

  /** Removes an image. Rejects with MeteError NOT_FOUND, or NOT_AVAILABLE if a container holds it. */
  readonly remove = async (name: string): Promise<void> => {
    const full = printReference(this.registry.parse(name));
    const record = await readRecord(this.root, full);
    if (record === null) throw notStored(full, 'it is not in the image store', 'list the images with mete image list');
    const hold = (await readHolds(this.root)).find(({ digest }) => digest === record.digest);
    if (hold !== undefined) {
      const reason = `container ${hold.containerId} uses it`;
      throw new MeteError('NOT_AVAILABLE', { field: 'image', value: full, reason, hint: 'end the container first' });
    }
    await rm(recordPath(this.root, full), { force: true });
    await this.collect({ headroom: 0, minAgeMs: 0 });
  };

  /** Removes unused images until the headroom is free; by default all that were unused for 10 minutes. */
  readonly collect = ({ headroom = 1, minAgeMs = MIN_AGE_MS, excluded = [] }: CollectRequest = {}): Promise<
    readonly ImageRecord[]
  > => {
    const names = new Set(excluded.map((name) => printReference(this.registry.parse(name))));
    return collectImages({ root: this.root, headroom, minAgeMs, excluded: names, nowMs: Date.now() });
  };

  readonly close = async (): Promise<void> => {
    this.closing.abort(
      new MeteError('UNAVAILABLE', {
        field: 'image store',
        value: this.root,
        reason: 'it was closed',
        hint: 'retry after the restart of the agent',
      }),
    );
    await this.pulls.settle();
    this.context.http.close();
  };

  private async find(reference: ImageReference, pull: PullPolicy, work: PullWork): Promise<PreparedImage> {
    const name = printReference(reference);
    const { logins, signal } = work;
    const followsTag = pull === 'latest' && isLatest(reference);
    const imageOf = (record: ImageRecord): PreparedImage => {
      const latestDigest = followsTag ? record.rootDigest : undefined;
      return { ...preparedImage(this.root, record), ...defined({ latestDigest }) };
    };

    const record = reference.kind === 'registry' ? await this.stored(reference) : null;
    if (pull === 'never' && reference.kind === 'registry') {
      if (record !== null) return imageOf(record);
      throw notStored(name, 'not in the image store, and the pull policy is never', 'pull it with mete image pull');
    }

    if (record !== null) {
      const isPermitted = mayUse(record, logins);
      const mayUseStored = isPermitted && pull !== 'always';
      if (mayUseStored && !followsTag) return imageOf(record);

      const { digest, failure } = await this.check(reference, work);
      if (mayUseStored && failure !== undefined) return { ...imageOf(record), registryFailure: failure };
      if (digest !== null && digest === record.rootDigest) {
        if (!isPermitted) await writeRecord(this.root, withAccepted(record, logins));
        return imageOf(record);
      }
    }

    const source = await openSource(reference, this.context, work, signal);
    try {
      return imageOf(await this.pull(reference, source, work));
    } finally {
      await source.close();
    }
  }

  /** The complete image of a name, marked as used. An image with a digest may be stored under its tag. */
  private async stored(reference: RegistryReference): Promise<ImageRecord | null> {
    let record = await readRecord(this.root, printReference(reference));
    if (record === null && reference.digest !== null) {
      const tagged = await readRecord(this.root, printReference({ ...reference, digest: null }));
      if (tagged?.rootDigest === reference.digest) record = tagged;
    }
    return record !== null && (await this.useAll(record)) ? record : null;
  }

  /**
   * Asks a registry which digest a name has. Registries limit the number of pulls, but not of checks. The manifest
   * decides if the check has no result, since some registries refuse only the check.
   */
  private async check(reference: ImageReference, work: PullWork): Promise<{ digest: string | null; failure?: string }> {
    const timeout = AbortSignal.timeout(CHECK_MS);
    const source = await openSource(reference, this.context, work, AbortSignal.any([work.signal, timeout]));
    try {
      return { digest: (await source.rootDigest?.()) ?? digestOfBytes(await source.root()) };
    } catch (error) {
      work.signal.throwIfAborted();
      const reason = error instanceof MeteError ? error.reason : errorMessage(error);
      return { digest: null, failure: timeout.aborted ? `no response in ${CHECK_MS / 1000} s` : reason };
    } finally {
      await source.close();
    }
  }

  /** Marks an image and its layers as used. False if a layer is missing. */
  private async useAll({ name, diffIds }: ImageRecord): Promise<boolean> {
    await touch(recordPath(this.root, name));
    for (const diffId of diffIds) if (!(await useLayer(this.root, diffId))) return false;
    return true;
  }

  private async pull(
    reference: ImageReference,
    source: ImageSource,
    { key, logins, signal }: PullWork,
  ): Promise<ImageRecord> {
    const name = printReference(reference);
    const image = await findImage(name, source, platformOf(process.arch));
    const bytes = image.layers.reduce((sum, { descriptor }) => sum + descriptor.size, 0);
    const listed = image.layers.map(({ diffId }) => diffId);
    const { layers: _layers, ...found } = image;
    const work = { key, signal, host: reference.kind === 'registry' ? reference.host : '' };
    // Garbage collection may remove the first layers while the last ones are still on their way.
    let record: ImageRecord;
    do {
      await this.addLayers(image, source, work);
      const diffIds = visibleLayers(this.root, listed);
      const { volumes } = image.config;
      const own = await addDirectories({ ...this.limits, root: this.root, diffIds, volumes, signal });
      const all = own === null ? diffIds : [...diffIds, own];
      record = withAccepted({ name, ...found, diffIds: all, bytes, pulledMs: Date.now() }, logins);
    } while (!(await this.useAll(record)));
    await writeRecord(this.root, record);
    syncLayers(this.root).catch(() => undefined);
    return record;
  }

  private async addLayers(
    { layers }: FoundImage,
    source: ImageSource,
    { key, signal, host }: { readonly key: string; readonly signal: AbortSignal; readonly host: string },
  ): Promise<void> {
    const sizes = layers.map(({ diffId, descriptor }) => ({ id: diffId, bytes: descriptor.size }));
    const report = this.progress.start(key, sizes);
    const slots = new Semaphore(PARALLEL_LAYERS);
    // One failure ends the other downloads, too.
    const failure = new AbortController();
    const either = AbortSignal.any([signal, failure.signal]);
    const work = layers.map(({ diffId, descriptor }) =>
      // Images share a layer that is on its way, but never wait for a registry that is not theirs.
      this.layerLocks
        .run(`${host} ${diffId}`, async () => {
          if (!(await useLayer(this.root, diffId))) {
            await slots.run(async () => {
              either.throwIfAborted();
              checkDiskSpace(this.root, descriptor.size);
              const options = { ...this.limits, root: this.root, diffId, signal: either };
              const unpack = (content: AsyncIterable<Buffer>): Promise<void> =>
                addLayer({ ...options, source: content });
              await source.layer(descriptor, unpack, (bytes) => report(diffId, bytes));
            });
          }
          report(diffId, descriptor.size);
        })
        .catch((error: unknown) => {
          failure.abort(error);
          throw error;
        }),
    );
    const results = await Promise.allSettled(work);
    signal.throwIfAborted();
    if (results.some(({ status }) => status === 'rejected')) throw failure.signal.reason as Error;
  }
}

function notStored(value: string, reason: string, hint: string): MeteError {
  return new MeteError('NOT_FOUND', { field: 'image', value, reason, hint });
}
