/** Finds the root folder of this package, from sources, from compiled files and from the bundles of users. */
import { readFileSync, realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { MeteError } from './errors.js';
import { orElse } from './or-else.js';

/** A bundle in CommonJS has no URL. */
const OWN_URL = import.meta.url as string | undefined;

function manifestIn(folder: string): { readonly name: string; readonly version: string } {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as { name: string; version: string };
}

function isPackage(folder: string): boolean {
  return orElse(() => manifestIn(folder).name === 'mete', false);
}

function search(): string | null {
  const file = OWN_URL?.startsWith('file:') === true ? fileURLToPath(OWN_URL) : resolve(process.argv[1] ?? 'program');
  for (let folder = dirname(file); ; folder = dirname(folder)) {
    // A bundle uses the package that its program could import.
    const found = [folder, join(folder, 'node_modules/mete')].find(isPackage);
    if (found !== undefined) return realpathSync(found);
    if (dirname(folder) === folder) return null;
  }
}

let known: string | null | undefined;

/** The root folder; null if this code was bundled, and the package is not installed where the bundle runs. */
export function findPackageFolder(): string | null {
  if (known === undefined) known = search();
  return known;
}

/** The root folder. Throws MeteError NOT_FOUND. */
export function packageFolder(): string {
  const folder = findPackageFolder();
  if (folder !== null) return folder;
  const reason = 'this program is a bundle, and needs files of the package, which is not installed beside it';
  throw new MeteError('NOT_FOUND', { field: 'package', value: 'mete', reason, hint: 'install it with the bundle' });
}

/** The path of a module in src, as `modules/pi`: TypeScript if this code runs from sources, else the compiled file. */
export function modulePath(name: string): string {
  const isSource = OWN_URL?.endsWith('/package-folder.ts') === true;
  return join(packageFolder(), isSource ? `src/${name}.ts` : `dist/src/${name}.js`);
}

/**
 * Loads a module as a file in the root folder would, or else the package `otherwise`. For packages with native code
 * or other files of their own, which must stay out of bundles.
 */
export function requireInPackage(name: string, otherwise?: string): unknown {
  const load = createRequire(join(packageFolder(), 'package.json'));
  try {
    return load(name);
  } catch (error) {
    if (otherwise === undefined) throw error;
    try {
      return load(otherwise);
    } catch (otherError) {
      // A clone has no copy, so the other error is the one that matters.
      const cause = ((error as NodeJS.ErrnoException).code === 'MODULE_NOT_FOUND' ? otherError : error) as Error;
      const reason = `it does not load: ${cause.message.split('\n')[0]}`;
      const hint = `install the package ${otherwise} beside mete`;
      throw new MeteError('NOT_AVAILABLE', { field: 'package', value: otherwise, reason, hint, cause });
    }
  }
}

/** The version in package.json. */
export function packageVersion(): string {
  return manifestIn(packageFolder()).version;
}
