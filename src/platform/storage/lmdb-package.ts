/** LMDB: the copy in the npm package (docs/adr/0015). A clone, or a platform without a binary, needs the package lmdb. */
import type * as Lmdb from 'lmdb';
import { requireInPackage } from '../../base/package-folder.js';

export function loadLmdb(): typeof Lmdb {
  return requireInPackage('./dist/lmdb/index.cjs', 'lmdb') as typeof Lmdb;
}
