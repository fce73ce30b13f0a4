/** Where images come from: a registry, a folder or an archive. */
import { createHash } from 'node:crypto';
import { MeteError } from '../../../base/errors.js';
import { type ImageConfig } from '../images.js';
import {
  type Descriptor,
  MAX_DOCUMENT_BYTES,
  parseConfigFile,
  parseDocument,
  type Platform,
  selectManifest,
} from '../manifest.js';

export interface ImageSource {
  /** The image's manifest or index. */
  root(): Promise<Buffer>;
  /** The digest of `root`, if it is cheaper to get; null: unknown. Rejects if the source is not available now. */
  rootDigest?(): Promise<string | null>;
  /** A manifest or configuration. The caller checks its digest. */
  document(descriptor: Descriptor): Promise<Buffer>;
  /** Passes the content of a layer to `use`; `onBytes` reports the number of received bytes. */
  layer(
    descriptor: Descriptor,
    use: (content: AsyncIterable<Buffer>) => Promise<void>,
    onBytes: (bytes: number) => void,
  ): Promise<void>;
  close(): Promise<void>;
}

export interface ImageLayer {
  readonly descriptor: Descriptor;
  readonly diffId: string;
}

export interface FoundImage {
  readonly digest: string;
  /** The digest of the source's root: that of the image, or of an index with it. */
  readonly rootDigest: string;
  /** The platform of the image if it is another than the wanted one, such as `linux/arm64`. */
  readonly foreignPlatform?: string;
  readonly config: ImageConfig;
  /** From the oldest to the newest. */
  readonly layers: readonly ImageLayer[];
}

/** Indexes may refer to indexes. */
const MAX_INDEXES = 4;

export function digestOfBytes(bytes: Buffer): string {
  return `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
}

export async function readDocument(source: ImageSource, descriptor: Descriptor): Promise<Buffer> {
  const { digest, size } = descriptor;
  const detail = { field: 'manifest', value: digest, hint: 'pull the image again, or rebuild it' };
  if (size > MAX_DOCUMENT_BYTES) {
    const reason = `${size} bytes exceed the limit of ${MAX_DOCUMENT_BYTES}`;
    throw new MeteError('LIMIT_EXCEEDED', { ...detail, reason });
  }
  const bytes = await source.document(descriptor);
  const actual = digestOfBytes(bytes);
  if (actual === digest) return bytes;
  throw new MeteError('WRONG_DIGEST', { ...detail, reason: `digest mismatch: its content is ${actual}` });
}

/** Reads manifest and configuration for a platform. Rejects with MeteError. */
export async function findImage(name: string, source: ImageSource, platform: Platform): Promise<FoundImage> {
  try {
    let bytes = await source.root();
    const rootDigest = digestOfBytes(bytes);
    let document = parseDocument(bytes);
    for (let i = 0; 'manifests' in document; i++) {
      if (i === MAX_INDEXES) throw new Error('too many nested indexes');
      bytes = await readDocument(source, selectManifest(document.manifests, platform));
      document = parseDocument(bytes);
    }
    const { layers } = document;
    const { config, diffIds, platform: built } = parseConfigFile(await readDocument(source, document.config));
    if (diffIds.length !== layers.length) throw new Error(`${layers.length} layers, but ${diffIds.length} diff ids`);
    const pairs = layers.map((descriptor, i) => ({ descriptor, diffId: diffIds[i]! }));
    const isForeign = built.architecture !== '' && built.architecture !== platform.architecture;
    const foreignPlatform = `${built.os || platform.os}/${built.architecture}`;
    const found = { digest: digestOfBytes(bytes), rootDigest, config, layers: pairs };
    return isForeign ? { ...found, foreignPlatform } : found;
  } catch (cause) {
    if (cause instanceof MeteError) throw cause;
    const reason = (cause as Error).message;
    throw new MeteError('INVALID_ARGUMENT', { field: 'image', value: name, reason, hint: 'rebuild the image', cause });
  }
}
