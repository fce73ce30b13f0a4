/** The error of every registry backend when the stored version is not the expected one. */
import { MeteError } from '../../base/errors.js';

export function conflict(location: string, expectedVersion: number, version: number): MeteError {
  const subject = { field: `registry (${location})`, value: `version ${version}` };

  if (version < expectedVersion) {
    return new MeteError('REGISTRY_CONFLICT', {
      ...subject,
      reason: `it is older than version ${expectedVersion}, which this master has seen`,
      hint: 'unless it was restored from a backup, its store has lost writes: check that, then restart this master',
    });
  }

  return new MeteError('REGISTRY_CONFLICT', {
    ...subject,
    reason: `another master has written to it since version ${expectedVersion}`,
    hint: 'restart this master: it has lost leadership',
  });
}
