/**
 * Names of images, as in `docker pull`: `busybox`, `host:5000/team/app:1.2`, `busybox@sha256:…`. Local images have a
 * prefix and an absolute path: `oci:DIR[:TAG]`, `oci-archive:FILE[:TAG]`, `docker-archive:FILE[:NAME]`. Facts: the
 * grammar of `distribution/reference`; the transports of containers-transports(5).
 */
import { MeteError } from '../../base/errors.js';

export interface RegistryReference {
  readonly kind: 'registry';
  /** `host[:port]` of the registry. */
  readonly host: string;
  readonly repository: string;
  /** Set if there is no digest; `latest` by default. */
  readonly tag: string;
  /** `sha256:…`, or null. */
  readonly digest: string | null;
}

export interface FileReference {
  readonly kind: 'oci' | 'oci-archive' | 'docker-archive';
  /** Absolute. */
  readonly path: string;
  /** Which image of the folder or file; null: the only one. */
  readonly tag: string | null;
  /** The file is in the folder that the operator has made the default registry. */
  readonly isOfRegistry?: true;
}

export type ImageReference = RegistryReference | FileReference;

export const DOCKER_HUB = 'registry-1.docker.io';

/** Docker's names of its registry. */
const HUB_NAMES: ReadonlySet<string> = new Set(['docker.io', 'index.docker.io', 'registry.hub.docker.com', DOCKER_HUB]);

const MAX_LENGTH = 255;
const HOST = /^(?:[a-z0-9](?:[a-z0-9-]*[a-z0-9])?(?:\.[a-z0-9](?:[a-z0-9-]*[a-z0-9])?)*|\[[0-9a-f:]+\])(?::\d{1,5})?$/i;
const COMPONENT = /^[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*$/;
const TAG = /^\w[\w.-]{0,127}$/;
const DIGEST = /^sha256:[0-9a-f]{64}$/;
const FILE = /^(oci|oci-archive|docker-archive):(\/[^:]*)(?::(.+))?$/s;

const EXAMPLES = 'give a name as in docker pull, for example busybox:1.36 or host:5000/team/app';

function invalid(name: string, reason: string, hint = EXAMPLES): MeteError {
  return new MeteError('INVALID_ARGUMENT', { field: 'image', value: name, reason, hint });
}

export function isDigest(text: string): boolean {
  return DIGEST.test(text);
}

/** Whether a name is that of whatever was pushed last. */
export function isLatest(reference: ImageReference): boolean {
  return reference.kind === 'registry' && reference.digest === null && reference.tag === 'latest';
}

/** The host that a registry's name stands for. */
export function registryHost(name: string): string {
  return HUB_NAMES.has(name.toLowerCase()) ? DOCKER_HUB : name;
}

/** The first component is a host if it could not be a part of a path on Docker Hub. */
function splitHost(path: string, defaultHost: string): readonly [host: string, repository: string] {
  const slash = path.indexOf('/');
  const first = path.slice(0, Math.max(0, slash));
  const isHost = /[.:A-Z]/.test(first) || first === 'localhost';
  const [host, repository] = isHost ? [registryHost(first), path.slice(slash + 1)] : [defaultHost, path];
  return [host, host === DOCKER_HUB && !repository.includes('/') ? `library/${repository}` : repository];
}

/** Parses a name; those without host belong to `defaultHost`. Throws MeteError INVALID_ARGUMENT. */
export function parseReference(name: string, defaultHost = DOCKER_HUB): ImageReference {
  const file = FILE.exec(name);
  if (file !== null) {
    if (name.includes('\0')) throw invalid(name, 'the path contains a NUL');
    return { kind: file[1] as FileReference['kind'], path: file[2]!, tag: file[3] ?? null };
  }
  if (/^(oci|oci-archive|docker-archive):[^/]*[/:]/.test(name)) {
    throw invalid(name, 'the path is not absolute', 'write it as oci:/path/to/layout:tag');
  }
  const at = name.indexOf('@');
  const digest = at < 0 ? null : name.slice(at + 1);
  if (digest !== null && !isDigest(digest)) throw invalid(name, 'invalid digest', 'write it as @sha256:<64 digits>');
  const tagged = at < 0 ? name : name.slice(0, at);
  const colon = tagged.indexOf(':', tagged.lastIndexOf('/') + 1);
  const tag = colon < 0 ? 'latest' : tagged.slice(colon + 1);
  if (!TAG.test(tag)) throw invalid(name, `invalid tag ${JSON.stringify(tag)}`);
  const [host, repository] = splitHost(colon < 0 ? tagged : tagged.slice(0, colon), defaultHost);
  if (!HOST.test(host)) throw invalid(name, `invalid registry host ${JSON.stringify(host)}`);
  if (host.length + repository.length >= MAX_LENGTH) throw invalid(name, `longer than ${MAX_LENGTH} characters`);
  const wrong = repository.split('/').find((component) => !COMPONENT.test(component));
  if (wrong === undefined) return { kind: 'registry', host, repository, tag, digest };
  const hint = wrong.toLowerCase() !== wrong ? 'use lower case' : EXAMPLES;
  throw invalid(name, wrong === '' ? 'a part of the name is empty' : `invalid part ${JSON.stringify(wrong)}`, hint);
}

/** The full name; equal for all names of one image. */
export function printReference(reference: ImageReference): string {
  if (reference.kind !== 'registry') {
    const { kind, path, tag } = reference;
    return `${kind}:${path}${tag === null ? '' : `:${tag}`}`;
  }
  const { host, repository, tag, digest } = reference;
  const shown = host === DOCKER_HUB ? 'docker.io' : host;
  return `${shown}/${repository}${digest === null ? `:${tag}` : `@${digest}`}`;
}
