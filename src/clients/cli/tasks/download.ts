/** `mete files --download`: copies files and directories from the sandboxes of tasks to this machine. */
import { randomUUID } from 'node:crypto';
import { closeSync, existsSync, mkdirSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { counted } from '../../../base/counted.js';
import { MeteError } from '../../../base/errors.js';
import { pathOf, quoteName, unquoteName } from '../../../base/file-names.js';
import { printableCell } from '../../../base/printable.js';
import { printRoundBytes } from '../../../base/size.js';
import { REMOVAL_MARK } from '../../../protocol/file-store.js';
import type { AgentFiles } from './agent-files.js';

const PROGRESS_MS = 2_000;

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

  addFile(): void {
    this.files++;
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
  readonly files: Pick<AgentFiles, 'list' | 'size' | 'read'>;
  readonly report: DownloadReport;
  /** Whether the agent has taken sent files from the sandbox. It may do so during the download. */
  readonly hasLostSentFiles?: () => Promise<boolean>;
}

/** The file systems of macOS and Windows take only Unicode, so other names stay quoted there. */
function localName(listed: string): string {
  return ['darwin', 'win32'].includes(process.platform) ? listed : unquoteName(listed);
}

/** Node's recursive mkdir never returns where an existing parent answers ENOENT, as /proc does. */
function makeDirectories(path: string): void {
  if (existsSync(pathOf(path))) return;
  if (dirname(path) !== path) makeDirectories(dirname(path));
  mkdirSync(pathOf(path));
}

/** The bits of a mode such as `-rw-r-----`. The owner of a copy can always read and replace it. */
function permissionsOf(mode: string): number {
  return [...mode.slice(1, 10)].reduce((bits, letter) => 2 * bits + Number(/[a-z]/.test(letter)), 0) | 0o600;
}

/** The file gets its name when it is complete, so an interrupted download leaves no part of it under that name. */
async function copyFile({ files, report }: Transfer, from: string, to: string, mode: string): Promise<void> {
  makeDirectories(dirname(to));
  const partial = pathOf(join(dirname(to), `.mete-partial-${randomUUID()}`));
  const file = openSync(partial, 'wx', permissionsOf(mode));
  let failure: Error | undefined;
  try {
    await files.read(from, { from: 0 }, (bytes) => {
      try {
        writeFileSync(file, bytes);
      } catch (error) {
        throw (failure = error as Error);
      }
      report.addBytes(bytes.length);
    });
    // An existing link is replaced, not followed.
    renameSync(partial, pathOf(to));
    report.addFile();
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

/** `above`: the listings of the directories around it. Agents list a link as its target, which may be one of those. */
async function copyDirectory(transfer: Transfer, from: string, to: string, above: readonly string[]): Promise<void> {
  const { files, report } = transfer;
  const entries = ((await files.list(from)) ?? []).map((entry) => ({ ...entry, path: posix.basename(entry.path) }));
  const listing = JSON.stringify(entries);
  if (above.includes(listing)) return report.skip(to, 'it is a link to a directory around it');

  makeDirectories(to);
  const seen = new Set<string>();
  for (const { path: name, mode } of entries) {
    if (['', '.', '..', REMOVAL_MARK].includes(name)) continue;

    const source = `${from}/${name}`;
    const target = join(to, localName(name));
    if (seen.has(name)) {
      report.isComplete = false;
      report.skip(target, 'its name is not UTF-8, and its agent, an older release, lists another file under it');
      continue;
    }

    seen.add(name);
    if (process.platform === 'win32' && /[\\:]/.test(name)) report.skip(target, 'Windows does not allow its name');
    else if (mode.startsWith('d')) await copyDirectory(transfer, source, target, [...above, listing]);
    else if (mode.startsWith('-')) await copyFile(transfer, source, target, mode);
    else if (mode.startsWith('l')) await skipLink(transfer, target);
    else report.skip(target, 'it is not a regular file');
  }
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
      return await copyFile(transfer, source, target, listed?.mode ?? '');
    }
    if ((await files.list(source)) !== null) {
      await copyDirectory(transfer, source, target, []);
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
