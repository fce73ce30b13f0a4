/** Opens the registry, folder or file that an image comes from. */
import { join } from 'node:path';
import { MeteError } from '../../../base/errors.js';
import type { ImageReference } from '../reference.js';
import type { CredentialStore } from '../registry/credentials.js';
import type { RegistryHttp } from '../registry/http.js';
import { RegistrySource } from '../registry/registry-source.js';
import { openDockerArchive } from '../sources/docker-archive.js';
import { openArchive, openFolder } from '../sources/file-tree.js';
import type { ImageSource } from '../sources/image-source.js';
import { openLayout } from '../sources/oci-layout.js';
import type { Reader } from '../sources/readers.js';
import { withDownload } from './downloads.js';
import type { Logins } from './logins.js';
import { temporaryPath } from './store-files.js';

export interface SourceContext {
  readonly root: string;
  readonly http: RegistryHttp;
  readonly retryMs: number;
  readonly credentials: CredentialStore | null;
}

/** What a request may read. */
export interface SourceAccess {
  readonly logins: Logins;
  readonly reader: Reader | undefined;
}

/** Rejects with MeteError. */
export async function openSource(
  reference: ImageReference,
  { root, http, retryMs }: SourceContext,
  { logins, reader }: SourceAccess,
  signal: AbortSignal,
): Promise<ImageSource> {
  if (reference.kind === 'registry') {
    return new RegistrySource({
      reference,
      http,
      retryMs,
      signal,
      credentials: logins[0] ?? null,
      withDownload: (digest, steps) => withDownload(join(root, 'downloads'), digest, steps),
    });
  }
  const { kind, path, tag } = reference;
  try {
    if (kind === 'oci') return openLayout(await openFolder(path, reader), tag);
    const files = await openArchive(path, { scratch: temporaryPath(root), signal, reader });
    return kind === 'oci-archive' ? openLayout(files, tag) : openDockerArchive(files, tag);
  } catch (cause) {
    const reason = `it cannot be read: ${(cause as Error).message}`;
    const hint = 'check the path and its permissions on the machine of the agent';
    throw new MeteError('NOT_FOUND', { field: 'image', value: `${kind}:${path}`, reason, hint, cause });
  }
}
