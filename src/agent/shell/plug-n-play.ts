/** Yarn's Plug'n'Play has no node_modules: a process finds packages only if Node loads the project's resolver. */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { packageFolder } from '../../base/package-folder.js';

/**
 * The options of Node that load the resolver; none without Plug'n'Play. Yarn passes them in NODE_OPTIONS, which
 * executors do not inherit.
 */
export function plugNPlayOptions(): string[] {
  if (process.versions['pnp'] === undefined) return [];

  const resolver = createRequire(join(packageFolder(), 'package.json')).resolve('pnpapi');
  const loader = join(dirname(resolver), '.pnp.loader.mjs');
  const forModules = existsSync(loader) ? ['--experimental-loader', pathToFileURL(loader).href] : [];
  return ['--require', resolver, ...forModules];
}
