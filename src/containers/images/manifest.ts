/**
 * Parses the documents of an image: indexes, manifests and configurations, in OCI's format and Docker's schema 2. Only
 * the fields that are used are checked. Errors name the field.
 */
import type { Fields } from '../../base/fields.js';
import { checkJsonLimits, MAX_VALUES } from '../../base/parse-limits.js';
import { isDigest } from './reference.js';
import type { ImageConfig, ImageHealthcheck } from './images.js';

export interface Platform {
  readonly os: string;
  readonly architecture: string;
  /** For example `v8`; ''. */
  readonly variant: string;
}

/** Refers to a document or a layer by its digest. */
export interface Descriptor {
  readonly mediaType: string;
  readonly digest: string;
  readonly size: number;
  readonly platform: Platform | null;
  /** `org.opencontainers.image.ref.name`; ''. */
  readonly refName: string;
}

export interface ImageManifest {
  readonly config: Descriptor;
  /** From the oldest to the newest. */
  readonly layers: readonly Descriptor[];
}

/** An index has a manifest for each platform. */
export type ImageDocument = ImageManifest | { readonly manifests: readonly Descriptor[] };

export interface ConfigFile {
  readonly config: ImageConfig;
  /** Digests of the uncompressed layers. */
  readonly diffIds: readonly string[];
  readonly platform: Platform;
}

/** Maximum size of a document; registries have the same. */
export const MAX_DOCUMENT_BYTES = 4 * 2 ** 20;

/** As in Docker. More do not fit into the options of a mount. */
export const MAX_LAYERS = 127;

/** Types to request from a registry. */
export const MANIFEST_TYPES = [
  'application/vnd.oci.image.index.v1+json',
  'application/vnd.oci.image.manifest.v1+json',
  'application/vnd.docker.distribution.manifest.list.v2+json',
  'application/vnd.docker.distribution.manifest.v2+json',
] as const;

/** In a second. */
const NANOSECONDS = 1e9;

function fieldsOf(value: unknown, name: string): Fields {
  // Docker writes null for absent objects and lists.
  if (value === undefined || value === null) return {};
  if (typeof value === 'object' && !Array.isArray(value)) return value as Fields;
  throw new Error(`${name} is not an object`);
}

function listOf(value: unknown, name: string): readonly unknown[] {
  if (value === undefined || value === null) return [];
  if (Array.isArray(value)) return value as unknown[];
  throw new Error(`${name} is not a list`);
}

function checkedText(value: unknown, name: string): string {
  if (value === undefined || value === null) return '';
  if (typeof value === 'string' && !value.includes('\0')) return value;
  throw new Error(`${name} is not a string`);
}

function textsOf(value: unknown, name: string): string[] {
  return listOf(value, name).map((item, i) => checkedText(item, `${name}[${i}]`));
}

function parseFields(bytes: Buffer, name: string): Fields {
  const text = bytes.toString();
  checkJsonLimits(text, MAX_VALUES.item, { field: name });

  try {
    return fieldsOf(JSON.parse(text), name);
  } catch (cause) {
    throw new Error(`the ${name} is not a JSON object`, { cause });
  }
}

function digestOf(value: unknown, name: string): string {
  const digest = checkedText(value, name);
  if (isDigest(digest)) return digest;
  throw new Error(`${name} ${JSON.stringify(digest.slice(0, 80))} is not a sha256 digest`);
}

function descriptorOf(value: unknown, name: string): Descriptor {
  const { mediaType, digest, size, platform, annotations } = fieldsOf(value, name);
  const isSize = typeof size === 'number' && Number.isSafeInteger(size) && size >= 0;
  if (!isSize) throw new Error(`${name}.size is not a size`);
  const refName = fieldsOf(annotations, `${name}.annotations`)['org.opencontainers.image.ref.name'];
  return {
    mediaType: checkedText(mediaType, `${name}.mediaType`),
    digest: digestOf(digest, `${name}.digest`),
    size,
    platform: parsePlatform(platform, `${name}.platform`),
    refName: checkedText(refName, `${name}.annotations`),
  };
}

function parsePlatform(value: unknown, name: string): Platform | null {
  if (value === undefined || value === null) return null;
  const { os, architecture, variant } = fieldsOf(value, name);
  return {
    os: checkedText(os, `${name}.os`),
    architecture: checkedText(architecture, `${name}.architecture`),
    variant: checkedText(variant, `${name}.variant`),
  };
}

/** Parses an index or a manifest. Throws Error. */
export function parseDocument(bytes: Buffer): ImageDocument {
  const { schemaVersion, manifests, config, layers } = parseFields(bytes, 'manifest');
  if (schemaVersion !== 2) throw new Error(`manifests of schema ${String(schemaVersion)} are not supported`);
  if (manifests !== undefined) {
    return { manifests: listOf(manifests, 'manifests').map((item, i) => descriptorOf(item, `manifests[${i}]`)) };
  }
  const list = listOf(layers, 'layers');
  if (list.length > MAX_LAYERS) throw new Error(`${list.length} layers exceed the limit of ${MAX_LAYERS}`);
  return {
    config: descriptorOf(config, 'config'),
    layers: list.map((item, i) => descriptorOf(item, `layers[${i}]`)),
  };
}

function healthcheckOf(value: unknown): ImageHealthcheck | null {
  const name = 'config.Healthcheck';
  const fields = fieldsOf(value, name);
  const test = textsOf(fields['Test'], `${name}.Test`);
  if (test.length === 0) return null;
  const numberOf = (field: string): number => {
    const { [field]: found = 0 } = fields;
    if (typeof found === 'number' && found >= 0) return found;
    throw new Error(`${name}.${field} is not a positive number`);
  };
  const secondsOf = (field: string): number => numberOf(field) / NANOSECONDS;
  return {
    test,
    intervalSeconds: secondsOf('Interval'),
    timeoutSeconds: secondsOf('Timeout'),
    startPeriodSeconds: secondsOf('StartPeriod'),
    startIntervalSeconds: secondsOf('StartInterval'),
    retries: numberOf('Retries'),
  };
}

/** Parses the configuration of an image. Throws Error. */
export function parseConfigFile(bytes: Buffer): ConfigFile {
  const file = parseFields(bytes, 'configuration');
  const { config, rootfs } = file;
  const fields = fieldsOf(config, 'config');
  const workingDir = checkedText(fields['WorkingDir'], 'config.WorkingDir');
  return {
    config: {
      entrypoint: textsOf(fields['Entrypoint'], 'config.Entrypoint'),
      cmd: textsOf(fields['Cmd'], 'config.Cmd'),
      env: textsOf(fields['Env'], 'config.Env').filter((variable) => variable.indexOf('=') > 0),
      workingDir: workingDir === '' || workingDir.startsWith('/') ? workingDir : `/${workingDir}`,
      user: checkedText(fields['User'], 'config.User'),
      stopSignal: checkedText(fields['StopSignal'], 'config.StopSignal'),
      exposedPorts: Object.keys(fieldsOf(fields['ExposedPorts'], 'config.ExposedPorts')),
      volumes: Object.keys(fieldsOf(fields['Volumes'], 'config.Volumes')),
      shell: textsOf(fields['Shell'], 'config.Shell'),
      healthcheck: healthcheckOf(fields['Healthcheck']),
    },
    platform: parsePlatform(file, 'configuration')!,
    diffIds: listOf(fieldsOf(rootfs, 'rootfs')['diff_ids'], 'rootfs.diff_ids').map((item, i) =>
      digestOf(item, `rootfs.diff_ids[${i}]`),
    ),
  };
}

/** Names of architectures in Node and in Go, which images use. */
const ARCHITECTURES: Readonly<Record<string, readonly [architecture: string, variant: string]>> = {
  x64: ['amd64', ''],
  arm64: ['arm64', 'v8'],
  arm: ['arm', 'v7'],
  ia32: ['386', ''],
  ppc64: ['ppc64le', ''],
  loong64: ['loong64', ''],
  riscv64: ['riscv64', ''],
  s390x: ['s390x', ''],
};

export function platformOf(nodeArchitecture: string): Platform {
  const [architecture, variant] = ARCHITECTURES[nodeArchitecture] ?? [nodeArchitecture, ''];
  return { os: 'linux', architecture, variant };
}

/** The manifest for a platform: the same variant first, then any. Throws Error if there is none. */
export function selectManifest(manifests: readonly Descriptor[], wanted: Platform): Descriptor {
  const matching = manifests.filter(({ platform }) => {
    return platform === null || (platform.os === wanted.os && platform.architecture === wanted.architecture);
  });
  const found = matching.find(({ platform }) => platform?.variant === wanted.variant) ?? matching[0];
  if (found !== undefined) return found;
  const offered = manifests.map(({ platform }) => `${platform?.os ?? '?'}/${platform?.architecture ?? '?'}`);
  const list = [...new Set(offered)].slice(0, 20).join(', ');
  throw new Error(`the image is not built for ${wanted.os}/${wanted.architecture}, only for ${list || 'no platform'}`);
}
