/** Finds the manifest that applies to a folder, as Node does. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** The nearest folder with a `package.json`; null if there is none. */
export function nearestPackage(folder: string): string | null {
  if (existsSync(join(folder, 'package.json'))) return folder;
  return dirname(folder) === folder ? null : nearestPackage(dirname(folder));
}
