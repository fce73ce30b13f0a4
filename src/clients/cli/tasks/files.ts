/** `mete files TASK [PATH]`: lists a directory in the sandbox of a task, prints a file, or downloads them. */
import { join, posix } from 'node:path';
import { counted } from '../../../base/counted.js';
import { invalid, MeteError } from '../../../base/errors.js';
import { LOG_FILE, OWN_SUFFIX } from '../../../containers/sandbox/log-folder.js';
import { REMOVAL_MARK } from '../../../protocol/file-store.js';
import type { FileJson, TaskJson } from '../../../protocol/master-responses.js';
import { indexOf } from '../../columns/jobs.js';
import { accessOf, clientOf, type ShowFlags } from '../client-flags.js';
import { type CommandContext, ExitCode } from '../context.js';
import { readingOnce } from '../lookup/find-object.js';
import { jobInsteadOfTask } from '../lookup/job-tasks.js';
import { clockText } from '../object-text.js';
import { printableCell, printTable } from '../table.js';
import type { AgentFiles } from './agent-files.js';
import { download, DownloadReport } from './download.js';
import { noSandbox, openSandbox, sandboxOn, TaskAgents } from './sandbox.js';
import { findRuns, type Runs } from './task-runs.js';

export interface FilesFlags extends ShowFlags {
  readonly previous?: boolean;
  /** A local directory. */
  readonly download?: string;
}

const TASKS_AT_ONCE = 8;

function rowOf({ path, mode, uid, size, mtime }: FileJson): string[] {
  return [mode, uid, String(size), clockText(mtime), path.replace(/^.*\//, '') + (mode.startsWith('d') ? '/' : '')];
}

async function hasLostSentFiles(files: AgentFiles, sandbox: string): Promise<boolean> {
  return (await files.size(`${sandbox}/${REMOVAL_MARK}`)) !== null;
}

function removalNotice(tasks: string): string {
  return `mete: to save space, the sent files that were not changed are gone from ${tasks}; results stay`;
}

/** If `path` is a log: the names under which files of the task may show that it hides. */
async function ownNamesBehind(files: AgentFiles, sandbox: string, path: string): Promise<string[]> {
  const log = posix.normalize(`./${path}`);
  const listed = LOG_FILE.test(log) ? ((await files.list(sandbox)) ?? []) : [];
  return listed.map((entry) => posix.basename(entry.path)).filter((name) => name.startsWith(log + OWN_SUFFIX));
}

function logNotice(path: string, ownNames: readonly string[]): string {
  return printableCell(`mete: ${path} is the log; the task's own files are ${ownNames.join(', ')}`);
}

/** Each index of a job with several gets a directory of its own. A task whose files are missing stops no other. */
async function downloadAll(
  { tasks, count }: Runs,
  path: string,
  flags: FilesFlags,
  context: CommandContext,
): Promise<number> {
  const { download: to = '' } = flags;
  const request = readingOnce(clientOf(flags, context));
  const agents = new TaskAgents(request, accessOf(flags, context));
  const isArray = (count ?? 1) > 1;
  const queue = tasks.values();
  const report = new DownloadReport(context.err);
  const ownNames = new Set<string>();
  let cleared = 0;
  let done = 0;
  const work = async (): Promise<void> => {
    for (const task of queue) {
      try {
        const { files, findDirectory } = sandboxOn(await agents.filesOf(task), task);
        const directory = await findDirectory();
        if (directory === null) throw noSandbox(task);
        if (await hasLostSentFiles(files, directory)) cleared++;

        const transfer = { files, report, hasLostSentFiles: () => hasLostSentFiles(files, directory) };
        const target = isArray ? join(to, String(indexOf(task))) : to;
        const own = await ownNamesBehind(files, directory, path);
        for (const one of [path, ...own]) await download(transfer, directory, one, target);
        for (const name of own) ownNames.add(name);
        done++;
      } catch (error) {
        if (!isArray || !(error instanceof MeteError) || error.field === '--download') throw error;
        context.err(printableCell(`mete: files of ${task.name} are missing: ${error.reason}`));
      }
    }
  };
  try {
    await Promise.all(Array.from({ length: TASKS_AT_ONCE }, work));
  } finally {
    // It may explain a missing path.
    if (cleared > 0) context.err(removalNotice(counted(cleared, 'task')));
  }

  if (ownNames.size > 0) context.err(logNotice(path, [...ownNames]));
  report.finish(isArray ? ` of ${done} of ${count} instances` : '');
  return done < (count ?? 1) || !report.isComplete ? ExitCode.OUTPUT_LOST : ExitCode.OK;
}

/** Returns the exit code. */
export async function showFiles(
  text: string,
  path: string | undefined,
  flags: FilesFlags,
  context: CommandContext,
): Promise<number> {
  const request = clientOf(flags, context);
  const isDownload = flags.download !== undefined;
  if (isDownload && path?.split('/').includes('..') === true) {
    throw invalid('path', path, 'it leaves the sandbox', 'give a path without ..');
  }
  const lookup = { request, context, isPrevious: flags.previous, maxIndices: isDownload ? Infinity : 2 };
  const runs = await findRuns(lookup, text, await jobInsteadOfTask(request, text));
  if (isDownload) return downloadAll(runs, path ?? '', flags, context);
  const [task] = runs.tasks;
  if (task === undefined || (runs.count ?? 1) > 1) {
    throw invalid('job', text, 'it has several instances', `select one, such as ${task?.name}, or add --download DIR`);
  }
  await showPath(text, task, path, flags, context);
  return ExitCode.OK;
}

async function showPath(
  text: string,
  record: TaskJson,
  path: string | undefined,
  flags: FilesFlags,
  context: CommandContext,
): Promise<void> {
  const request = clientOf(flags, context);
  const { files, findDirectory } = await openSandbox(request, accessOf(flags, context), record);
  const directory = await findDirectory();
  if (directory === null) throw noSandbox(record);
  const wanted = [directory, ...(path ?? '').split('/').filter((part) => part !== '')].join('/');
  // An empty listing may be an empty directory or a file.
  if (path !== undefined && (await files.size(wanted)) !== null) {
    const own = await ownNamesBehind(files, directory, path);
    if (own.length > 0) context.err(logNotice(path, own));
    return files.read(wanted, { from: 0 }, (bytes) => {
      context.write(bytes);
      return context.drained?.();
    });
  }

  if (await hasLostSentFiles(files, directory)) context.err(removalNotice('this task'));
  const entries = await files.list(wanted);
  if (entries === null) {
    const hint = `mete files ${text} lists the sandbox`;
    throw new MeteError('NOT_FOUND', { field: 'path', value: path, reason: 'no such file or directory', hint });
  }
  if (flags.json === true) context.out(JSON.stringify(entries, null, 2));
  else context.out(printTable(['MODE', 'USER', 'SIZE', 'MODIFIED', 'NAME'], entries.map(rowOf), context.terminal));
}
