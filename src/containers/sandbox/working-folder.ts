/**
 * A working directory within the sandbox. Functions need one if their files must lie above that directory, since a task
 * can place nothing above its sandbox.
 */
import { existsSync, mkdirSync, readdirSync, renameSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { nameOf, pathOf } from '../../base/file-names.js';
import { LOG_FILE, logsOf } from './log-folder.js';

/** Stands for the root of the client's file system. It is not hidden: globs and web servers skip all below such a folder. */
export const MIRROR_FOLDER = 'mete-mirror';

/** Of an executor: its working directory, as a path in MIRROR_FOLDER. */
export const WORKING_FOLDER_VARIABLE = 'METE_WORKING_FOLDER';

/** Moves the fetched files to the working directory, and enters it. Links keep their paths in the sandbox valid. */
export function enterWorkingFolder(sandbox: string, path: string): void {
  if (existsSync(join(sandbox, MIRROR_FOLDER))) return;

  const folder = join(MIRROR_FOLDER, path);
  const names = readdirSync(sandbox, 'buffer').map(nameOf);
  mkdirSync(join(sandbox, folder), { recursive: true });

  const isLog = (name: string): boolean => LOG_FILE.test(name) && !existsSync(logsOf(sandbox));
  for (const name of names.filter((one) => !isLog(one) && !one.startsWith('.mete-'))) {
    renameSync(pathOf(join(sandbox, name)), pathOf(join(sandbox, folder, name)));
    symlinkSync(pathOf(join(folder, name)), pathOf(join(sandbox, name)));
  }
  process.chdir(join(sandbox, folder));
}
