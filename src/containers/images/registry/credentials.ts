/**
 * Credentials for registries, from the `auths` of a Docker `config.json`. Errors and logs never contain them.
 * Credential helpers are programs on the machine of a user; they are not run.
 */
import { invalid, type MeteError } from '../../../base/errors.js';
import { type Fields, isObject } from '../../../base/fields.js';
import { checkJsonLimits, MAX_VALUES } from '../../../base/parse-limits.js';
import { registryHost } from '../reference.js';

export type RegistryCredentials =
  | { readonly username: string; readonly password: string }
  /** An OAuth2 refresh token. */
  | { readonly identityToken: string };

export interface CredentialStore {
  /** The credentials for a repository: those of the longest matching path. */
  find(host: string, repository: string): RegistryCredentials | null;
}

interface Entry {
  readonly host: string;
  /** Path below the host, as podman allows; ''. */
  readonly path: string;
  readonly credentials: RegistryCredentials;
}

function invalidConfig(reason: string): MeteError {
  const hint = 'give the content of a Docker config.json: {"auths": {"HOST": {"auth": "…"}}}';
  return invalid('docker config', '(hidden)', reason, hint);
}

function fieldsOf(value: unknown, name: string): Fields {
  if (isObject(value)) return value;
  throw invalidConfig(`${name} is not an object`);
}

/** Keys are hosts, also with scheme and path: `https://index.docker.io/v1/`. */
function placeOf(key: string): Pick<Entry, 'host' | 'path'> {
  const [host = '', ...path] = key
    .replace(/^https?:\/\//, '')
    .split('/')
    .filter((part) => part !== '');
  const isApi = /^v[12]$/.test(path[0] ?? '');
  return { host: registryHost(host).toLowerCase(), path: isApi ? '' : path.join('/') };
}

function credentialsOf(value: unknown, key: string): RegistryCredentials | null {
  const { auth, username, password, identitytoken } = fieldsOf(value, `auths[${JSON.stringify(key)}]`);
  if (typeof identitytoken === 'string' && identitytoken !== '') return { identityToken: identitytoken };
  if (typeof username === 'string' && typeof password === 'string' && username !== '') return { username, password };
  if (typeof auth !== 'string' || auth === '') return null;
  const text = Buffer.from(auth, 'base64').toString();
  const colon = text.indexOf(':');
  if (colon <= 0) throw invalidConfig(`auths[${JSON.stringify(key)}].auth is not the base64 form of user:password`);
  return { username: text.slice(0, colon), password: text.slice(colon + 1).replace(/\0+$/, '') };
}

function parseJson(text: string): unknown {
  checkJsonLimits(text, MAX_VALUES.item, { field: 'Docker configuration' });

  try {
    return JSON.parse(text);
  } catch {
    // The parser's message would contain a part of the text.
    throw invalidConfig('it is not valid JSON');
  }
}

/** Throws MeteError INVALID_ARGUMENT. */
export function parseDockerConfig(text: string): CredentialStore {
  const config = fieldsOf(parseJson(text), 'it');
  const auths = fieldsOf(config['auths'] ?? {}, 'auths');
  const entries = Object.entries(auths).flatMap(([key, value]): Entry[] => {
    const credentials = credentialsOf(value, key);
    return credentials === null ? [] : [{ ...placeOf(key), credentials }];
  });
  entries.sort((a, b) => b.path.length - a.path.length);
  return {
    find(host, repository) {
      const ofHost = entries.filter((entry) => entry.host === host.toLowerCase());
      const found = ofHost.find(({ path }) => path === '' || `${repository}/`.startsWith(`${path}/`));
      return found?.credentials ?? null;
    },
  };
}
