/** Builds the trees of links in which sent-places.ts puts modules. */
import { randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { nameOf, pathOf } from '../../../base/file-names.js';
import { orElse } from '../../../base/or-else.js';
import { type HookPlaces, PACKAGES_FOLDER, type SentPackages } from './sent-code.js';

export function isBelow(folder: string, path: string): boolean {
  return `${path}/`.startsWith(`${folder}/`);
}

function linkFile(from: string, to: string): void {
  try {
    fs.linkSync(pathOf(from), pathOf(to));
  } catch {
    if (fs.existsSync(pathOf(to))) return;

    const partial = pathOf(join(dirname(to), randomUUID()));
    fs.copyFileSync(pathOf(from), partial);
    fs.renameSync(partial, pathOf(to));
  }
}

/** Adds what `to` lacks. The threads of an executor may do so at once, while calls remove files. */
export function linkTree(from: string, to: string): void {
  if (resolve(from) === resolve(to)) return;

  try {
    const found = fs.lstatSync(pathOf(from));
    fs.mkdirSync(pathOf(found.isDirectory() ? to : dirname(to)), { recursive: true });
    if (found.isSymbolicLink()) return fs.symlinkSync(fs.readlinkSync(pathOf(from), 'buffer'), pathOf(to));
    if (!found.isDirectory()) return linkFile(from, to);

    for (const part of fs.readdirSync(pathOf(from), 'buffer').map(nameOf)) {
      if (part !== PACKAGES_FOLDER) linkTree(join(from, part), join(to, part));
    }
  } catch (error) {
    if (!['EEXIST', 'ENOENT'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
}

/** Gives a folder the packages of `root`: an `import` does not look in NODE_PATH. A sent `node_modules` stays. */
export function linkPackages(root: string, folder: string): void {
  const packages = join(root, 'node_modules');
  if (!fs.existsSync(packages)) return;

  orElse(() => fs.symlinkSync(relative(folder, packages), join(folder, 'node_modules')), undefined);
}

/** Gives the packages in `root` those of their files that the user has sent with the option `files`. */
export function addSentFiles(root: string, packages: SentPackages['incomplete'], sent: HookPlaces['sentPaths']): void {
  for (const [folder, place] of packages) {
    for (const [here, there] of sent) {
      if (isBelow(there, folder)) linkTree(here + folder.slice(there.length), join(root, place));
      else if (isBelow(folder, there)) linkTree(here, join(root, place) + there.slice(folder.length));
    }
  }
}
