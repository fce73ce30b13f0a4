/** `mete files --download`: copies files and directories from the sandboxes of tasks to this machine. */
import { randomUUID } from 'node:crypto';
import { closeSync, openSync, renameSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { counted } from '../../../base/counted.js';
import { MeteError } from '../../../base/errors.js';
import { pathOf, quoteName, unquoteName } from '../../../base/file-names.js';
import { orElse } from '../../../base/or-else.js';
import { printableCell } from '../../../base/printable.js';
import { printRoundBytes } from '../../../base/size.js';
import { secondsOf } from '../../../containers/folders/user-trees.js';
import { makeDirectories } from '../../../platform/storage/output-file.js';
import type { SkipCause } from '../../../protocol/agent-responses.js';
import { REMOVAL_MARK } from '../../../protocol/file-store.js';
import { entriesIn, type FolderSource, type RemoteFile, remoteFile } from './remote-folder.js';

const PROGRESS_MS = 2_000;

const REASONS: Readonly<Record<Exclude<SkipCause, 'link'>, string>> = {
  loop: 'it is a link to a directory around it',
  special: 'it is not a regular file',
  unreadable: 'it has vanished, or its agent cannot read it',
};

/** Counts what the downloads of one command copy, and prints their progress and what they leave out. */
export class DownloadReport {
  private files = 0;
  private bytes = 0;
  private skipped = 0;
  private printedMs = performance.now();
  /** False if something is left out that its task may have left intact. */
  isComplete = true;

  constructor(private readonly print: (line: string) => void) {}

  addBytes(count: number): void {
    this.bytes += count;
    if (performance.now() - this.printedMs < PROGRESS_MS) return;

    this.printedMs = performance.now();
    this.print(`mete: downloading: ${printRoundBytes(this.bytes)} so far, ${counted(this.files, 'file')} complete`);
  }

  addFiles(count: number): void {
    this.files += count;
  }

  /** `path`: where its copy would be. */
  skip(path: string, reason: string): void {
    this.skipped++;
    this.print(printableCell(`mete: skipped ${quoteName(path)}: ${reason}`));
  }

  /** `origin`: words that follow the number of files. */
  finish(origin: string): void {
    const skipped = this.skipped === 0 ? '' : `, and skipped ${this.skipped}`;
    this.print(`mete: downloaded ${counted(this.files, 'file')}${origin}${skipped}`);
  }
}

export interface Transfer {
  readonly files: FolderSource;
  readonly report: DownloadReport;
  /** Whether the agent has taken sent files from the sandbox. It may do so during the download. */
  readonly hasLostSentFiles?: () => Promise<boolean>;
}

/** The file systems of macOS and Windows take only Unicode, so other names stay quoted there. */
function localName(listed: string): string {
  return ['darwin', 'win32'].includes(process.platform) ? listed : unquoteName(listed);
}

/** Some file systems, such as mounted buckets, take files but no times. */
function setTime(path: string | Buffer, mtime: number | undefined): void {
  if (mtime === undefined) return;

  // Node takes a negative number for the present.
  const time = mtime < 0 ? new Date(1000 * mtime) : secondsOf(1000 * mtime);
  orElse(() => utimesSync(path, new Date(), time), undefined);
}

/** The file gets its name when it is complete, so an interrupted download leaves no part of it under that name. */
async function copyFile({ report }: Transfer, { mode, mtime, read }: RemoteFile, to: string): Promise<void> {
  makeDirectories(dirname(to));
  const partial = pathOf(join(dirname(to), `.mete-partial-${randomUUID()}`));
  // The owner of a copy can always read and replace it.
  const file = openSync(partial, 'wx', (mode & 0o777) | 0o600);
  let failure: Error | undefined;
  try {
    await read((bytes) => {
      try {
        writeFileSync(file, bytes);
      } catch (error) {
        throw (failure = error as Error);
      }
      report.addBytes(bytes.length);
    });
    setTime(partial, mtime);
    // An existing link is replaced, not followed.
    renameSync(partial, pathOf(to));
    report.addFiles(1);
  } catch (error) {
    rmSync(partial, { force: true });
    // The reader would blame the agent for a full disk here.
    throw failure ?? error;
  } finally {
    closeSync(file);
  }
}

/** Agents do not tell the target of a broken link, so any of them may have led to a sent file that is gone. */
async function skipLink({ report, hasLostSentFiles }: Transfer, to: string): Promise<void> {
  if ((await hasLostSentFiles?.()) === true) {
    report.isComplete = false;
    report.skip(to, 'it is a link whose target is missing, and the agent has removed sent files from its sandbox');
  } else {
    report.skip(to, 'it is a link whose target is missing, or outside the sandbox');
  }
}

async function copyDirectory(transfer: Transfer, from: string, to: string): Promise<void> {
  const { files, report } = transfer;
  const folders = new Map<string, number | undefined>();
  let copied: string | undefined;
  makeDirectories(to);

  for await (const entry of entriesIn(files, from)) {
    const { name, kind } = entry;
    const target = join(to, localName(name));
    if (posix.basename(name) === REMOVAL_MARK) continue;

    if (name.split('/').includes('..') || (process.platform === 'win32' && /[\\:]/.test(name))) {
      report.isComplete = false;
      report.skip(`${to}/${name}`, 'its name is not allowed here');
    } else if (kind === 'file') {
      await copyFile(transfer, entry, target);
      copied = name;
    } else if (kind === 'folder') {
      makeDirectories(target);
      folders.set(target, entry.mtime);
    } else if (kind === 'unreadable' && name === copied) {
      rmSync(pathOf(target));
      report.addFiles(-1);
      report.isComplete = false;
      report.skip(target, 'it was truncated during the download');
    } else if (kind === 'link') await skipLink(transfer, target);
    else {
      if (kind === 'unreadable') report.isComplete = false;
      report.skip(target, REASONS[kind]);
    }
  }

  for (const [folder, mtime] of folders) setTime(pathOf(folder), mtime);
}

/** Copies `path` of a sandbox to the same path below `to`. Throws MeteError. */
export async function download(transfer: Transfer, sandbox: string, path: string, to: string): Promise<void> {
  const { files } = transfer;
  const source = posix.join(sandbox, path);
  const target = join(to, localName(path));
  try {
    if (path !== '' && (await files.size(source)) !== null) {
      const listed = (await files.list(posix.dirname(source)))?.find(
        (one) => posix.basename(one.path) === posix.basename(source),
      );
      return await copyFile(transfer, remoteFile(files, source, listed), target);
    }
    if ((await files.list(source)) !== null) {
      await copyDirectory(transfer, source, target);
      if ((await files.size(posix.join(source, REMOVAL_MARK))) !== null) transfer.report.isComplete = false;
      return;
    }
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
