/** The packages that code can load by name: all in the `node_modules` around it, whether a manifest names them or not. */
import { type Dirent, existsSync, readdirSync, realpathSync } from 'node:fs';
import { basename, delimiter, join, resolve } from 'node:path';
import { orElse } from '../../../base/or-else.js';
import { pathsDownTo } from '../../task/shell/ignore-rules.js';

function entriesOf(folder: string): Dirent[] {
  return orElse(() => readdirSync(folder, { withFileTypes: true }), []).filter(({ name }) => !name.startsWith('.'));
}

/** The folders that have a `node_modules`, for each directory from the nearest. */
export function homesOf(directories: readonly string[]): string[] {
  const around = new Set(directories.flatMap((directory) => pathsDownTo(directory).reverse()));
  return [...around].filter((one) => basename(one) !== 'node_modules' && existsSync(join(one, 'node_modules')));
}

/** The real folders of the packages by name. The first folder that has a name decides. */
function packagesOf(folders: readonly string[]): Map<string, string> {
  const packages = new Map<string, string>();

  const add = (given: string, scope: string): void => {
    const folder = orElse(() => realpathSync(given), given);
    for (const entry of entriesOf(folder)) {
      const name = scope + entry.name;
      const path = join(folder, entry.name);
      if (packages.has(name) || entry.isFile()) continue;

      if (scope === '' && name.startsWith('@')) add(path, `${name}/`);
      else if (!entry.isSymbolicLink()) packages.set(name, path);
      else if (existsSync(path)) packages.set(name, realpathSync.native(path));
    }
  };

  for (const folder of folders) add(folder, '');
  return packages;
}

export function packagesIn(homes: readonly string[]): Map<string, string> {
  return packagesOf(homes.map((home) => join(home, 'node_modules')));
}

/** Those that `require` finds through NODE_PATH. That may name a folder of the project, so they need a manifest. */
export function globalPackages(): [name: string, folder: string][] {
  const folders = (process.env['NODE_PATH'] ?? '').split(delimiter).filter((path) => path !== '');
  const all = packagesOf(folders.map((path) => resolve(path)));
  return [...all].filter(([, folder]) => existsSync(join(folder, 'package.json')));
}
