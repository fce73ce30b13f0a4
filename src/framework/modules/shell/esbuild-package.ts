/** Loads esbuild on first use. It finds its binary by its own location, so it must stay out of the bundles of users. */
import type * as Esbuild from 'esbuild';
import { requireInPackage } from '../../../base/package-folder.js';

export type { Plugin } from 'esbuild';

let loaded: typeof Esbuild | undefined;

export function loadEsbuild(): typeof Esbuild {
  loaded ??= requireInPackage('esbuild') as typeof Esbuild;
  return loaded;
}

/** Ends esbuild's child process, and with it every build of this process. So the library must not call it. */
export async function stopEsbuild(): Promise<void> {
  await loaded?.stop();
}
