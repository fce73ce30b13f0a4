/**
 * Credential files in Mesos' formats: JSON (`{"credentials": [{"principal": …, "secret": …}]}`, or a single object for
 * one credential), or the old text format with one `principal secret` per line. A server needs only the hash of a
 * secret: `{"principal": …, "secret_hash": …}`. Errors never contain the content of a file. Files that others can read
 * cause a warning.
 */
import { readFileSync } from 'node:fs';
import type { Credential } from '../../base/credential.js';
import { checkJsonLimits, MAX_VALUES } from '../../base/parse-limits.js';
import { rejectValue, type Warn } from './setting.js';
import { warnIfOpen } from '../tls/identity-files.js';
import { type Credentials, type KnownSecret, readHash } from '../tls/password-hash.js';
import { faultyLine, readTextFile } from './text-file.js';

export interface PrincipalSecret {
  readonly principal: string;
  readonly secret: string;
}

/** The value of the `authorization` header for HTTP basic authentication. */
export function basicAuthorization({ principal, secret }: PrincipalSecret): string {
  return `Basic ${Buffer.from(`${principal}:${secret}`).toString('base64')}`;
}

export function authorizationOf(credential: Credential): string {
  return 'token' in credential ? `Bearer ${credential.token}` : basicAuthorization(credential);
}

/** Undefined for a token, whose principal the master knows. */
export function principalIn(credential: Credential | null | undefined): string | undefined {
  return credential != null && 'principal' in credential ? credential.principal : undefined;
}

const JSON_FORM = '{"credentials": [{"principal": "…", "secret": "…"}]}';

function readSecretFile(path: string, source: string, warn: Warn): string {
  const text = readTextFile(path, source);
  warnIfOpen(path, source, warn);
  return text;
}

function credentialOf(value: unknown, path: string, source: string, where: string): PrincipalSecret {
  const fields = typeof value === 'object' && value !== null ? (value as Readonly<Record<string, unknown>>) : {};
  const { principal, secret } = fields;
  const hint = 'write {"principal": "…", "secret": "…"}';
  if (typeof principal !== 'string' || principal === '') {
    return rejectValue(source, path, `${where} has no principal`, hint);
  }
  if (typeof secret === 'string' && secret !== '') return { principal, secret };
  return rejectValue(source, path, `${where} has no secret`, hint);
}

/** Parses JSON. The error has the line, but not the parser's message, which could contain secrets. */
function jsonOf(text: string, path: string, source: string): unknown {
  checkJsonLimits(text, MAX_VALUES.file, { field: source, value: path });

  try {
    return JSON.parse(text);
  } catch {
    const reason = `it is not valid JSON: see line ${faultyLine(text)}`;
    return rejectValue(source, path, reason, 'look for a missing quote or a comma too many');
  }
}

function linesOf(text: string, path: string, source: string): PrincipalSecret[] {
  const lines = text.split('\n').map((line) => line.trim());
  return lines.flatMap((line, i) => {
    if (line === '') return [];
    const words = line.split(/\s+/);
    if (words.length === 2) return [{ principal: words[0]!, secret: words[1]! }];
    return rejectValue(source, path, `line ${i + 1} is not a principal and a secret`, `write ${JSON_FORM}`);
  });
}

/** Reads a file of credentials. Throws MeteError (INVALID_ARGUMENT). */
export function readCredentials(path: string, source: string, warn: Warn): Credentials {
  const text = readSecretFile(path, source, warn);
  const isJson = /^\s*[[{]/.test(text);
  const found = isJson ? listOf(jsonOf(text, path, source), path, source) : linesOf(text, path, source);
  const secrets = new Map<string, KnownSecret>();
  for (const { principal, secret } of found) {
    if (secrets.has(principal)) {
      rejectValue(source, path, `it has the principal ${JSON.stringify(principal)} twice`, 'leave one of them out');
    }
    secrets.set(principal, secret);
  }
  if (secrets.size === 0) rejectValue(source, path, 'it has no credentials', `write ${JSON_FORM}`);
  return secrets;
}

interface KnownCredential {
  readonly principal: string;
  readonly secret: KnownSecret;
}

function knownCredentialOf(value: unknown, path: string, source: string, where: string): KnownCredential {
  const { secret, secret_hash: text } = (value ?? {}) as Readonly<Record<string, unknown>>;
  if (secret !== undefined || text === undefined) return credentialOf(value, path, source, where);
  const hash = typeof text === 'string' ? readHash(text) : null;
  if (hash === null) {
    return rejectValue(source, path, `${where} has an invalid secret_hash`, 'write what mete certs hash prints');
  }
  return {
    principal: credentialOf({ ...(value as object), secret: '-' }, path, source, where).principal,
    secret: hash,
  };
}

function listOf(value: unknown, path: string, source: string): KnownCredential[] {
  const list = (value as { readonly credentials?: unknown } | undefined)?.credentials;
  if (!Array.isArray(list)) return rejectValue(source, path, 'it is not a list of credentials', `write ${JSON_FORM}`);
  return list.map((item, i) => knownCredentialOf(item, path, source, `credentials[${i}]`));
}

/** Reads a file with one credential. Throws MeteError (INVALID_ARGUMENT). */
export function readCredential(path: string, source: string, warn: Warn): PrincipalSecret {
  const text = readSecretFile(path, source, warn);
  if (/^\s*[[{]/.test(text)) return credentialOf(jsonOf(text, path, source), path, source, 'it');
  const [first, ...others] = linesOf(text, path, source);
  if (first !== undefined && others.length === 0) return first;
  return rejectValue(source, path, 'it is not one credential', 'write {"principal": "…", "secret": "…"}');
}

/** Reads a file that contains only a secret, and trims it. Throws MeteError (INVALID_ARGUMENT). */
export function readSecret(path: string, source: string, warn: Warn): string {
  const text = readSecretFile(path, source, warn).trim();
  return text === '' ? rejectValue(source, path, 'it is empty', 'write the secret into it') : text;
}

/** Reads a binary key and trims white space. Throws MeteError (INVALID_ARGUMENT). */
export function readKey(path: string, source: string, warn: Warn): Buffer {
  let key: string;
  try {
    // Binary keys are decoded as UTF-8 for compatibility: existing tokens stay valid.
    key = readFileSync(path, 'utf8').trim();
  } catch (cause) {
    return rejectValue(source, path, (cause as Error).message, 'give the path of a readable file', cause);
  }
  warnIfOpen(path, source, warn);
  return key === '' ? rejectValue(source, path, 'it is empty', 'write the key into it') : Buffer.from(key);
}

/** The credential of a client; null if none is configured. Throws MeteError (INVALID_ARGUMENT). */
export function credentialOfClient(
  given: {
    readonly principal?: string | undefined;
    readonly secretFile?: string | undefined;
    readonly credential?: string | undefined;
  },
  warn: Warn,
): PrincipalSecret | null {
  const { principal, secretFile, credential } = given;
  if (credential !== undefined) return readCredential(credential, '--credential', warn);
  if (secretFile === undefined) return null;
  if (principal === undefined) {
    return rejectValue('--secret-file', secretFile, 'it needs a principal', 'add --principal NAME');
  }
  return { principal, secret: readSecret(secretFile, '--secret-file', warn) };
}
