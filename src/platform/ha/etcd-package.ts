/** The etcd client: the copy in the npm package (docs/adr/0015), or the package etcd3 in a clone. */
import type * as Etcd from 'etcd3';
import { requireInPackage } from '../../base/package-folder.js';

export const etcd = requireInPackage('./dist/etcd3/lib/index.cjs', 'etcd3') as typeof Etcd;
