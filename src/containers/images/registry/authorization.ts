/**
 * Authorization at a registry: the challenge of a 401 response asks for Basic credentials or for a token of another
 * server. Facts: RFC 9110, section 11; "Token Authentication Specification" of the distribution project.
 */
import type { IncomingMessage } from 'node:http';
import { MeteError } from '../../../base/errors.js';
import { MAX_VALUES, parseLimitedJson } from '../../../base/parse-limits.js';
import type { RegistryCredentials } from './credentials.js';
import type { RegistryHttp } from './http.js';
import { readBody } from './read-body.js';
import { temporaryError } from './retries.js';

export interface Challenge {
  /** In lower case. */
  readonly scheme: string;
  readonly parameters: ReadonlyMap<string, string>;
}

const MAX_TOKEN_BYTES = 1 << 20;

/** Parses `WWW-Authenticate: Bearer realm="…",service="…"`; several challenges are separated by commas, too. */
export function parseChallenges(header: string): Challenge[] {
  const challenges: { scheme: string; parameters: Map<string, string> }[] = [];
  const pattern = /\s*,?\s*([\w!#$%&'*+.^`|~-]+)(?:\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^\s,"]*))|(?=\s|,|$))/gy;
  for (const [, name = '', quoted, plain] of header.matchAll(pattern)) {
    const value = quoted?.replace(/\\(.)/g, '$1') ?? plain;
    if (value === undefined) challenges.push({ scheme: name.toLowerCase(), parameters: new Map() });
    else challenges.at(-1)?.parameters.set(name.toLowerCase(), value);
  }
  return challenges;
}

function notAuthenticated(host: string, reason: string): MeteError {
  const hint = 'give credentials for it in --docker-config or in the config of the image';
  return new MeteError('NOT_AUTHENTICATED', { field: 'registry', value: host, reason, hint });
}

const basic = ({ username, password }: { readonly username: string; readonly password: string }): string =>
  `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`;

export interface AuthorizeOptions {
  readonly http: RegistryHttp;
  /** The address of its API. */
  readonly base: URL;
  readonly repository: string;
  readonly credentials: RegistryCredentials | null;
  readonly signal: AbortSignal;
}

/** Returns the value of `Authorization` for a 401 response. Rejects with MeteError NOT_AUTHENTICATED. */
export async function authorize(response: IncomingMessage, options: AuthorizeOptions): Promise<string> {
  const { base, credentials } = options;
  const { host } = base;
  const challenges = parseChallenges(response.headers['www-authenticate'] ?? '');
  const bearer = challenges.find(({ scheme }) => scheme === 'bearer');
  if (bearer !== undefined) return `Bearer ${await requestToken(bearer, options)}`;
  if (credentials === null) throw notAuthenticated(host, 'it requires credentials');
  if ('username' in credentials && challenges.some(({ scheme }) => scheme === 'basic')) return basic(credentials);
  throw notAuthenticated(host, `unsupported authentication: ${challenges.map(({ scheme }) => scheme).join(', ')}`);
}

async function requestToken({ parameters }: Challenge, options: AuthorizeOptions): Promise<string> {
  const { http, base, repository, credentials, signal } = options;
  const { host } = base;
  const realm = parameters.get('realm') ?? '';
  if (!URL.canParse(realm)) throw notAuthenticated(host, 'the address of its token server is invalid');
  const url = new URL(realm);
  if (url.protocol !== 'https:' && url.protocol !== base.protocol) {
    throw notAuthenticated(host, 'its token server uses plain HTTP');
  }
  const service = parameters.get('service');
  const query = new URLSearchParams(service === undefined ? {} : { service });
  query.set('scope', parameters.get('scope') ?? `repository:${repository}:pull`);
  const headers: Record<string, string> = {};
  let form: URLSearchParams | undefined;
  if (credentials !== null && 'identityToken' in credentials) {
    form = new URLSearchParams([...query, ['grant_type', 'refresh_token'], ['client_id', 'mete']]);
    form.set('refresh_token', credentials.identityToken);
  } else {
    for (const [name, value] of query) url.searchParams.append(name, value);
    if (credentials !== null) headers['authorization'] = basic(credentials);
  }
  const response = await http.send({ url, headers, signal, form });
  const body = await readBody(response, MAX_TOKEN_BYTES);
  const { statusCode = 0 } = response;
  if (statusCode === 429 || statusCode >= 500) {
    const reason = `its token server responded with status ${statusCode}`;
    throw temporaryError(response, { field: 'registry', value: host, reason });
  }
  if (statusCode !== 200) {
    throw notAuthenticated(
      host,
      `its token server responded with ${statusCode} to ${
        credentials === null ? 'a request without credentials' : 'the credentials'
      }`,
    );
  }
  return tokenIn(body) ?? Promise.reject(notAuthenticated(host, 'its token server returned no token'));
}

function tokenIn(body: Buffer): string | null {
  try {
    const { token, access_token: accessToken } = parseLimitedJson(body.toString(), MAX_VALUES.item) as Readonly<
      Record<string, unknown>
    >;
    const found = token ?? accessToken;
    return typeof found === 'string' && /^[\x21-\x7e]+$/.test(found) ? found : null;
  } catch {
    return null;
  }
}
