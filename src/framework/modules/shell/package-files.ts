/** The files of the packages that travel with a bundle. */
import { errorMessage, invalid } from '../../../base/errors.js';
import type { TreeEntry } from '../../task/shell/tree-entry.js';
import { TreeWalk } from '../../task/shell/tree-walk.js';
import { PACKAGES_FOLDER } from '../worker/sent-code.js';
import { packageOf } from './package-folders.js';

/** `place`: its path, which begins with `node_modules/`. Throws MeteError INVALID_ARGUMENT. */
export function* filesOfPackage(folder: string, place: string): Generator<TreeEntry> {
  const walk = new TreeWalk({
    base: process.cwd(),
    keepsLinks: false,
    // A linked package is a folder of the user's project, and may have files such as `.env`.
    ignored: packageOf(`${folder}/`) === null ? 'left-out' : 'sent',
    // The packages in it have their own places.
    omits: (name) => name === `${place}/node_modules` || name.endsWith('/.git'),
    onUnreadable: (_path, error) => {
      if (error.code === 'EACCES') throw error;
    },
  });

  try {
    for (const entry of walk.entriesOf(folder, place)) if (entry.kind === 'file') yield entry;
  } catch (cause) {
    throw invalid('package', folder, errorMessage(cause), 'check its permissions, or install it again', cause);
  }
}

/** The files at their places in the sandbox of an executor. Nothing is built from them, so they need no times. */
export function forExecutors(files: readonly TreeEntry[]): TreeEntry[] {
  return files.map(({ kind, name, path, mode, bytes, content }) => ({
    kind,
    name: `${PACKAGES_FOLDER}/${name}`,
    path,
    mode,
    bytes,
    ...(content && { content }),
  }));
}
