/** LMDB: the copy in the npm package (docs/adr/0015). A clone, or a platform without a binary, needs the package lmdb. */
import type * as Lmdb from 'lmdb';
import { errorMessage, MeteError } from '../../base/errors.js';
import { requireInPackage } from '../../base/package-folder.js';

/** The version that mete uses, and what its published binary for Linux needs. */
export const LMDB_RELEASE = { version: '3.5.12', glibc: '2.34' };

/** How the dynamic loader reports a C or C++ library that is too old. */
const MISSING_VERSION = /version `((?:GLIBC|GLIBCXX|CXXABI)_[\d.]+)' not found/;

/** The error for a failure of `requireInPackage`. The loader names only the first version that it misses. */
export function lmdbLoadError(error: unknown): unknown {
  const cause = error instanceof MeteError ? error.cause : undefined;
  const missing = MISSING_VERSION.exec(errorMessage(cause))?.[1];
  if (missing === undefined) return error;

  const { version, glibc } = LMDB_RELEASE;
  const reason = `its binary needs glibc ${glibc} and the C++ library of GCC 11, but this system lacks ${missing}`;
  const hint =
    'compile it: install g++, make and python3, then run "npm rebuild lmdb" in a clone of mete, ' +
    `or "npm install lmdb@${version}" beside the package`;
  return new MeteError('NOT_AVAILABLE', { field: 'package', value: 'lmdb', reason, hint, cause });
}

export function loadLmdb(): typeof Lmdb {
  try {
    return requireInPackage('./dist/lmdb/index.cjs', 'lmdb') as typeof Lmdb;
  } catch (error) {
    throw lmdbLoadError(error);
  }
}
