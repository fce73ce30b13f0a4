/** Selects the backend of a file store by its location. */
import { join, resolve } from 'node:path';
import { invalid } from '../../../base/errors.js';
import { FolderObjects } from './folder-objects.js';
import type { ObjectBackend } from './object-backend.js';
import type { Environment } from './s3-objects.js';

/** The store of a master that names none. */
export function defaultStoreIn(workDir: string): string {
  return join(workDir, 'store');
}

/** `location`: a folder, or `s3://BUCKET[/PREFIX]`. It sends no request. Throws MeteError INVALID_ARGUMENT. */
export async function openObjects(location: string, environment: Environment): Promise<ObjectBackend> {
  if (location.startsWith('s3://')) {
    const { S3Objects } = await import('./s3-objects.js');
    return new S3Objects(location, environment);
  }

  if (location === '' || location.includes('://')) {
    throw invalid('--store', location, 'it is neither a folder nor a bucket', 'give a path, or s3://BUCKET/PREFIX');
  }
  return new FolderObjects(resolve(location));
}
