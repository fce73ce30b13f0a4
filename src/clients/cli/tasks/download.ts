/** `mete files --download`: copies files and directories from the sandboxes of tasks to this machine. */
import { closeSync, existsSync, mkdirSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { MeteError } from '../../../base/errors.js';
import type { AgentFiles } from './agent-files.js';

/** Node's recursive mkdir never returns where an existing parent answers ENOENT, as /proc does. */
function makeDirectories(path: string): void {
  if (existsSync(path)) return;
  if (dirname(path) !== path) makeDirectories(dirname(path));
  mkdirSync(path);
}

/** The bits of a mode such as `-rw-r-----`. The owner of a copy can always read and replace it. */
function permissionsOf(mode: string): number {
  return [...mode.slice(1, 10)].reduce((bits, letter) => 2 * bits + Number(/[a-z]/.test(letter)), 0) | 0o600;
}

/** A file that cannot be read completely is removed. */
async function copyFile(files: AgentFiles, from: string, to: string, mode: string): Promise<void> {
  makeDirectories(dirname(to));
  // An existing link is replaced, not followed.
  rmSync(to, { force: true });
  const file = openSync(to, 'wx', permissionsOf(mode));
  let failure: Error | undefined;
  try {
    await files.read(from, { from: 0 }, (bytes) => {
      try {
        writeFileSync(file, bytes);
      } catch (error) {
        throw (failure = error as Error);
      }
    });
  } catch (error) {
    rmSync(to, { force: true });
    // The reader would blame the agent for a full disk here.
    throw failure ?? error;
  } finally {
    closeSync(file);
  }
}

/** `above`: the listings of the directories around it. Agents list a link as its target, which may be one of those. */
async function copyDirectory(files: AgentFiles, from: string, to: string, above: readonly string[]): Promise<number> {
  const entries = ((await files.list(from)) ?? []).map((entry) => ({ ...entry, path: posix.basename(entry.path) }));
  const listing = JSON.stringify(entries);
  if (above.includes(listing)) return 0;
  makeDirectories(to);
  let count = 0;
  for (const { path: name, mode } of entries) {
    if (['', '.', '..'].includes(name) || (process.platform === 'win32' && /[\\:]/.test(name))) continue;
    const source = `${from}/${name}`;
    const target = join(to, name);
    if (mode.startsWith('d')) count += await copyDirectory(files, source, target, [...above, listing]);
    if (!mode.startsWith('-')) continue;
    await copyFile(files, source, target, mode);
    count++;
  }
  return count;
}

/** Copies `path` of a sandbox to the same path below `to`, and returns the number of files. Throws MeteError. */
export async function download(files: AgentFiles, sandbox: string, path: string, to: string): Promise<number> {
  const source = posix.join(sandbox, path);
  const target = join(to, path);
  try {
    if (path !== '' && (await files.size(source)) !== null) {
      const listed = (await files.list(posix.dirname(source)))?.find(
        (one) => posix.basename(one.path) === posix.basename(source),
      );
      await copyFile(files, source, target, listed?.mode ?? '');
      return 1;
    }
    if ((await files.list(source)) !== null) return await copyDirectory(files, source, target, []);
  } catch (cause) {
    if (cause instanceof MeteError) throw cause;
    const reason = (cause as Error).message;
    const hint = 'give a directory that you can write to';
    throw new MeteError('INVALID_ARGUMENT', { field: '--download', value: to, reason, hint, cause });
  }
  const reason = 'no such file or directory';
  const hint = 'mete files lists the sandbox';
  throw new MeteError('NOT_FOUND', { field: 'path', value: path, reason, hint });
}
