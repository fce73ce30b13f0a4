/** The error of every registry backend for a conflict with another writer. */
import { MeteError } from '../../base/errors.js';

export function conflict(location: string, expectedVersion: number, version: number): MeteError {
  return new MeteError('REGISTRY_CONFLICT', {
    field: `registry (${location})`,
    value: `version ${version}`,
    reason: `another master has written to it since version ${expectedVersion}`,
    hint: 'restart this master: it has lost leadership',
  });
}
