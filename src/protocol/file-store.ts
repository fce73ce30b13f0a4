/**
 * The formats of the file store (docs/internals/file-store.md). A content is a tar archive that is cut into parts. Its
 * manifest lists the parts, and the digest of the manifest names the content. Parts and manifests are objects.
 */
import { MAX_VALUES, parseLimitedJson } from '../base/parse-limits.js';
import { MIB } from '../base/size.js';
import { orElse } from '../base/or-else.js';

export const MAX_OBJECT_BYTES = 4 * MIB;

/** From this size on, an agent reuses the copies of contents. Smaller ones are as cheap to write as to repair. */
export const LARGE_CONTENT_BYTES = 256 * 1024;

/** An object that was used within this time is never collected. Clients renew theirs more often. */
export const IN_USE_MS = 15 * 60_000;

/** The header with `SPACE:TICKET` in the requests of agents. */
export const TICKET_HEADER = 'mete-store-ticket';

export const DIGEST = /^sha256:[0-9a-f]{64}$/;

export type Part = readonly [digest: string, bytes: number];

export function hexOf(digest: string): string {
  return digest.slice('sha256:'.length);
}

export function isPart(value: unknown): value is Part {
  if (!Array.isArray(value) || value.length !== 2) return false;

  const [digest, bytes] = value as unknown[];
  const isSize = typeof bytes === 'number' && Number.isInteger(bytes) && bytes > 0 && bytes <= MAX_OBJECT_BYTES;
  return isSize && typeof digest === 'string' && DIGEST.test(digest);
}

/** What a manifest says about the times of its entries (src/containers/sandbox/content-times.ts). */
export interface ContentTimes {
  readonly ages?: string | undefined;
  /** Differs after each edit, also after one that restores former bytes. An agent then dates the files anew. */
  readonly edition?: string | undefined;
}

export function printManifest(parts: readonly Part[], { ages, edition }: ContentTimes = {}): string {
  return JSON.stringify({ format: 1, parts, ages, edition });
}

/** REQUIRES: the text is a manifest. */
export function agesInManifest(text: string): string | undefined {
  const { ages } = JSON.parse(text) as Record<string, unknown>;
  return typeof ages === 'string' ? ages : undefined;
}

/** Null if the text is not a manifest. */
export function parseManifest(text: string): Part[] | null {
  const { format, parts } =
    orElse(() => ({ ...(parseLimitedJson(text, MAX_VALUES.file) as Record<string, unknown>) }), null) ?? {};
  return format === 1 && Array.isArray(parts) && parts.every(isPart) ? parts : null;
}

export function bytesOfParts(parts: readonly Part[]): number {
  return parts.reduce((sum, [, bytes]) => sum + bytes, 0);
}

/** The right to read one content. */
export interface Grant {
  /** The part of the store that belongs to a principal. */
  readonly space: string;
  readonly ticket: string;
}

export interface StoreUri {
  readonly digest: string;
  /** Absent until the master adds it to the task of a job. */
  readonly grant?: Grant | undefined;
}

const STORE_URI = /^mete-store:\/\/(?:(\w+):(\w+)@)?sha256\/([0-9a-f]{64})$/;

/** The URI of a content in a command. The ticket is its password, which views and logs hide. */
export function printStoreUri({ digest, grant }: StoreUri): string {
  const credentials = grant === undefined ? '' : `${grant.space}:${grant.ticket}@`;
  return `mete-store://${credentials}sha256/${hexOf(digest)}`;
}

/** Null for other URIs. */
export function parseStoreUri(uri: string): StoreUri | null {
  const [, space, ticket = '', hex] = STORE_URI.exec(uri) ?? [];
  if (hex === undefined) return null;

  return { digest: `sha256:${hex}`, grant: space === undefined ? undefined : { space, ticket } };
}

/** A client serves the objects of a content at `CLIENT_CONTENTS/DIGEST/OBJECT_DIGEST`. */
export const CLIENT_CONTENTS = '/mete-contents';

/** The URI of such a content has this name in place of an object. */
export const CONTENT_ARCHIVE = '.mete-content.tar';

export interface ClientUri {
  readonly digest: string;
  /** With the password and the certificate of the client. */
  readonly url: string;
}

/** Null for other URIs. */
export function parseClientUri(url: string): ClientUri | null {
  const [, route, digest = '', name] = /^https?:\/\/[^/]+(\/[^/]+)\/([^/]+)\/([^#]+)/.exec(url) ?? [];
  return route === CLIENT_CONTENTS && DIGEST.test(digest) && name === CONTENT_ARCHIVE ? { digest, url } : null;
}

export function isContent({ value }: { readonly value: string }): boolean {
  return (parseStoreUri(value) ?? parseClientUri(value)) !== null;
}

/** The response of `GET /store`. */
export interface StoreStatus {
  /** Why the master has no store; null if it has one. */
  readonly unavailable: { readonly reason: string; readonly hint: string } | null;
  /** For each principal. */
  readonly quota_bytes: number;
}

/** An empty file in a sandbox, which says that the agent has taken away the fetched files that the task has not changed. */
export const REMOVAL_MARK = '.mete-removed';
