/** Loads esbuild on first use. It finds its binary by its own location, so it must stay out of the bundles of users. */
import type * as Esbuild from 'esbuild';
import { requireInPackage } from '../../../base/package-folder.js';

export type { Plugin } from 'esbuild';

export function loadEsbuild(): typeof Esbuild {
  return requireInPackage('esbuild') as typeof Esbuild;
}
