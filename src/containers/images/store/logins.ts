/**
 * Who may use a stored image without asking its registry: those whose login the registry has accepted for it. An image
 * that it has served without a login is public.
 */
import type { ImageReference } from '../reference.js';
import { type CredentialStore, parseDockerConfig, type RegistryCredentials } from '../registry/credentials.js';
import type { ImageRecord } from './records.js';
import { hashOf } from './store-files.js';

/** The logins that a request has: its own, then that of the store. The first is sent to the registry. */
export type Logins = readonly RegistryCredentials[];

/** Logins that change often, as tokens do, must not let a record grow for ever. */
const MAX_LOGINS = 100;

const digestOf = (login: RegistryCredentials): string => hashOf(JSON.stringify(login));

/** `own`: the text of a Docker `config.json`. Throws MeteError INVALID_ARGUMENT. */
export function loginsFor(reference: ImageReference, own: string | undefined, ofStore: CredentialStore | null): Logins {
  if (reference.kind !== 'registry') return [];

  const stores = [own === undefined ? null : parseDockerConfig(own), ofStore];
  return stores.flatMap((store) => store?.find(reference.host, reference.repository) ?? []);
}

export function mayUse(record: ImageRecord, logins: Logins): boolean {
  return record.logins?.some((digest) => logins.map(digestOf).includes(digest)) ?? true;
}

/** The record after the registry has accepted a request with these logins. */
export function withAccepted({ logins: earlier = [], ...record }: ImageRecord, [sent]: Logins): ImageRecord {
  return sent === undefined ? record : { ...record, logins: [digestOf(sent), ...earlier].slice(0, MAX_LOGINS) };
}
