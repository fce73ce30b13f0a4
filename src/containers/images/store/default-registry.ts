/** The registry of names without host: a server, or a folder with files of `docker save`, as in Mesos. */
import { join } from 'node:path';
import { invalid, type MeteError } from '../../../base/errors.js';
import { type ImageReference, parseReference, registryHost } from '../reference.js';

export interface DefaultRegistry {
  readonly parse: (name: string) => ImageReference;
  /** A host that was given with `http://`; null. */
  readonly plainHost: string | null;
}

/** Stands for the folder while a name is parsed. */
const FOLDER_HOST = 'folder.invalid';

function invalidRegistry(value: string, reason: string): MeteError {
  const hint = 'give https://host[:port], or the absolute path of a directory with images';
  return invalid('docker registry', value, reason, hint);
}

/** Throws MeteError INVALID_ARGUMENT. */
export function parseDefaultRegistry(value: string): DefaultRegistry {
  if (value.startsWith('/')) return { parse: (name) => inFolder(value, name), plainHost: null };
  const address = value.includes('://') ? value : `https://${value}`;
  if (!URL.canParse(address)) throw invalidRegistry(value, 'it is not a URL');
  const { protocol, host, pathname, username } = new URL(address);
  if (protocol !== 'https:' && protocol !== 'http:') throw invalidRegistry(value, `unsupported scheme ${protocol}`);
  if (username !== '') throw invalidRegistry(value, 'it contains credentials, which belong in --docker-config');
  if (!/^\/(v[12]\/?)?$/.test(pathname)) throw invalidRegistry(value, 'it has a path');
  // A plain word before a slash would be a part of the path.
  const isHost = /[.:]|^localhost$/.test(host);
  const registry = isHost ? registryHost(host) : `${host}:${protocol === 'http:' ? 80 : 443}`;
  return { parse: (name) => parseReference(name, registry), plainHost: protocol === 'http:' ? registry : null };
}

/** `busybox:1.36` is the file `busybox:1.36.tar`. */
function inFolder(folder: string, name: string): ImageReference {
  const reference = parseReference(name, FOLDER_HOST);
  if (reference.kind !== 'registry' || reference.host !== FOLDER_HOST) return reference;
  return { kind: 'docker-archive', path: join(folder, `${name}.tar`), tag: null, isOfRegistry: true };
}
