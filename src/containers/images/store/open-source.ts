/** Opens the registry, folder or file that an image comes from. */
import { join } from 'node:path';
import { MeteError } from '../../../base/errors.js';
import type { ImageReference } from '../reference.js';
import { type CredentialStore, parseDockerConfig } from '../registry/credentials.js';
import type { RegistryHttp } from '../registry/http.js';
import { RegistrySource } from '../registry/registry-source.js';
import { openDockerArchive } from '../sources/docker-archive.js';
import { openArchive, openFolder } from '../sources/file-tree.js';
import type { ImageSource } from '../sources/image-source.js';
import { openLayout } from '../sources/oci-layout.js';
import { withDownload } from './downloads.js';
import { temporaryPath } from './store-files.js';

export interface SourceContext {
  readonly root: string;
  readonly http: RegistryHttp;
  readonly retryMs: number;
  readonly credentials: CredentialStore | null;
}

/** `ownCredentials`: the text of a Docker `config.json`. Rejects with MeteError. */
export async function openSource(
  reference: ImageReference,
  { root, http, retryMs, credentials }: SourceContext,
  ownCredentials: string | undefined,
  signal: AbortSignal,
): Promise<ImageSource> {
  if (reference.kind === 'registry') {
    const { host, repository } = reference;
    const own = ownCredentials === undefined ? null : parseDockerConfig(ownCredentials).find(host, repository);
    return new RegistrySource({
      reference,
      http,
      retryMs,
      signal,
      credentials: own ?? credentials?.find(host, repository) ?? null,
      withDownload: (digest, steps) => withDownload(join(root, 'downloads'), digest, steps),
    });
  }
  const { kind, path, tag } = reference;
  try {
    if (kind === 'oci') return openLayout(await openFolder(path), tag);
    const files = await openArchive(path, { scratch: temporaryPath(root), signal });
    return kind === 'oci-archive' ? openLayout(files, tag) : openDockerArchive(files, tag);
  } catch (cause) {
    const reason = `it cannot be read: ${(cause as Error).message}`;
    const hint = 'check the path on the machine of the agent';
    throw new MeteError('NOT_FOUND', { field: 'image', value: `${kind}:${path}`, reason, hint, cause });
  }
}
