/** `mete files TASK [PATH]`: lists a directory in the sandbox of a task, or prints a file. */
import { MeteError } from '../../../base/errors.js';
import type { FileJson } from '../../../protocol/master-responses.js';
import { accessOf, type ClientFlags, clientOf } from '../client-flags.js';
import type { CommandContext } from '../context.js';
import { taskTextOf } from '../lookup/job-tasks.js';
import { clockText } from '../object-text.js';
import { printTable } from '../table.js';
import { findRun } from './find-run.js';
import { noSandbox, openSandbox } from './sandbox.js';

export interface FilesFlags extends ClientFlags {
  readonly json?: boolean;
}

function rowOf({ path, mode, uid, size, mtime }: FileJson): string[] {
  return [mode, uid, String(size), clockText(mtime), path.replace(/^.*\//, '') + (mode.startsWith('d') ? '/' : '')];
}

export async function showFiles(
  text: string,
  path: string | undefined,
  flags: FilesFlags,
  context: CommandContext,
): Promise<void> {
  const request = clientOf(flags, context);
  const { record } = await findRun(request, ['task'], await taskTextOf(request, text), context);
  const { files, findDirectory } = await openSandbox(request, accessOf(flags, context), record);
  const directory = await findDirectory();
  if (directory === null) throw noSandbox(record);
  const wanted = [directory, ...(path ?? '').split('/').filter((part) => part !== '')].join('/');
  // An empty listing may be an empty directory or a file.
  if (path !== undefined && (await files.size(wanted)) !== null) {
    return files.read(wanted, { from: 0 }, (bytes) => {
      context.write(bytes);
      return context.drained?.();
    });
  }
  const entries = await files.list(wanted);
  if (entries === null) {
    const hint = `mete files ${text} lists the sandbox`;
    throw new MeteError('NOT_FOUND', { field: 'path', value: path, reason: 'no such file or directory', hint });
  }
  if (flags.json === true) context.out(JSON.stringify(entries, null, 2));
  else context.out(printTable(['MODE', 'USER', 'SIZE', 'MODIFIED', 'NAME'], entries.map(rowOf), context.terminal));
}
