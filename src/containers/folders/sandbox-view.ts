/**
 * Shows the folder of a task as the task has left it: its own files over the original of the sent ones. Its logs show
 * in it, although they are stored beside it.
 */
import { existsSync, lstatSync, writeFileSync } from 'node:fs';
import { lstat, readdir, readlink, realpath } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { nameOf, pathOf } from '../../base/file-names.js';
import { orElse } from '../../base/or-else.js';
import { maxStoredValues, parseLimitedJson } from '../../base/parse-limits.js';
import { MIB } from '../../base/size.js';
import type { FolderView } from '../../platform/http/folder-view.js';
import { readUntrusted } from '../../platform/system/files.js';
import { REMOVAL_MARK } from '../../protocol/file-store.js';
import { LOG_FILE, LOGS_SUFFIX, logsOf, OWN_SUFFIX } from '../sandbox/log-folder.js';
import { parentOf } from './user-trees.js';

const RECORD_FILE = '.mete-sent';
const MAX_RECORD_BYTES = 64 * MIB;
/** As in Linux. */
const MAX_LINKS = 40;

export interface SentRecord {
  /** The id of the original. It is random, so a task cannot name that of another user. */
  readonly original: string;
  /** The names at and below which the original does not show: what the task has removed, and its own folders. */
  readonly hidden: readonly string[];
}

export function writeRecord(folder: string, record: SentRecord): void {
  const bytes = Buffer.from(JSON.stringify({ format: 1, ...record }));
  if (bytes.length > MAX_RECORD_BYTES) throw new Error('the task has removed too many files');
  writeFileSync(join(folder, RECORD_FILE), bytes, { flag: 'wx', mode: 0o600 });
}

/** Null if the folder has none. A task can write a file of this name, so anything invalid counts as none. */
function readRecord(folder: string): SentRecord | null {
  return orElse(() => {
    const path = join(folder, RECORD_FILE);
    const found = lstatSync(path, { throwIfNoEntry: false });
    if (found === undefined || found.size > MAX_RECORD_BYTES) return null;

    const text = readUntrusted(path, found.size, process.getuid?.()).toString();
    const { format, original, hidden } = parseLimitedJson(text, maxStoredValues(text)) as Record<string, unknown>;
    const isValid = format === 1 && typeof original === 'string' && /^[\da-f-]+$/.test(original);
    return isValid && Array.isArray(hidden) ? { original, hidden: hidden as string[] } : null;
  }, null);
}

interface Layer {
  readonly folder: string;
  readonly original: string;
  readonly hidden: ReadonlySet<string>;
}

export interface ViewOwner {
  /** The folder with the files of an original. */
  readonly pathOf: (original: string) => string;
  readonly closed: FolderView['close'];
}

export class SandboxView implements FolderView {
  isStale = false;
  private readonly layers = new Map<string, Layer | null>();
  private readonly realPaths = new Map<string, Promise<string>>();

  /** `sandbox` is a path without links. */
  constructor(
    private readonly sandbox: string,
    private readonly owner: ViewOwner,
  ) {}

  /** The agent has replaced the folder of a task. */
  noteSwap(folder: string): void {
    this.isStale ||= this.layers.has(folder);
  }

  async resolve(path: string): Promise<string> {
    this.layerOf(path);
    if ((await this.storedLog(path)) !== null) return path;

    const own = await this.ownPath(path);
    const real = await realpath(pathOf(own), 'buffer').then(nameOf, () => this.followLinks(own));
    const shown = join(dirname(real).slice(0, -LOGS_SUFFIX.length), basename(real));
    return (await this.storedLog(shown)) === real ? shown : this.shownPath(real);
  }

  async locate(path: string): Promise<string> {
    return (await this.storedLog(path)) ?? this.locateOwn(await this.ownPath(path));
  }

  async namesIn(shown: string, stored: readonly string[]): Promise<readonly string[]> {
    const path = await this.ownPath(shown);
    const own = await this.withLogs(path, stored);
    const folder = this.inOriginal(path);
    if (folder === null) return own;

    const sent = (await this.isFreeOfLinks(folder)) ? await readdir(pathOf(folder), 'buffer').catch(() => []) : [];
    const names = new Set([...own, ...sent.map(nameOf).filter((name) => this.inOriginal(join(path, name)) !== null)]);
    if (this.layerOf(path)?.folder === path) names.delete(RECORD_FILE);
    return [...names];
  }

  close(opened?: string): void {
    this.owner.closed(opened);
  }

  /** Whether a path is the folder of a task, and has its logs beside it. */
  private async hasLogs(folder: string): Promise<boolean> {
    const isOfTask = folder === this.sandbox || dirname(folder) === `${this.sandbox}/tasks`;
    return isOfTask && existsSync(logsOf(folder)) && (await this.isFreeOfLinks(logsOf(folder)));
  }

  /** Where the file of a log is stored; null for other paths. */
  private async storedLog(path: string): Promise<string | null> {
    if (!LOG_FILE.test(basename(path)) || !(await this.hasLogs(dirname(path)))) return null;

    const stored = join(logsOf(dirname(path)), basename(path));
    return orElse(() => lstatSync(stored).isFile(), false) ? stored : null;
  }

  /** Where an entry is stored that the task has under this path. */
  private async locateOwn(path: string): Promise<string> {
    const sent = this.inOriginal(path);
    if (sent === null || (await lstat(pathOf(path)).catch(() => null)) !== null) return path;
    return (await this.isFreeOfLinks(dirname(sent))) ? sent : path;
  }

  private async hasOwn(path: string): Promise<boolean> {
    return (await lstat(pathOf(await this.locateOwn(path))).catch(() => null)) !== null;
  }

  /** The path under which an entry shows that a log hides; null for others. 0.7.0 had links to the logs there. */
  private async aliasOf(path: string): Promise<string | null> {
    const log = await this.storedLog(path);
    if (log === null || !(await this.hasOwn(path)) || (await realpath(path).catch(() => '')) === log) return null;

    let alias = path + OWN_SUFFIX;
    while (await this.hasOwn(alias)) alias += OWN_SUFFIX;
    return alias;
  }

  /** The entry at the top of a task's folder that contains a path, or is it; empty outside of the sandbox. */
  private topOf(path: string): string {
    const below = path.startsWith(`${this.sandbox}/`) ? path.slice(this.sandbox.length) : '';
    return below && this.sandbox + (/^(?:\/tasks\/[^/]+)?\/[^/]+/.exec(below)?.[0] ?? '');
  }

  private async shownPath(own: string): Promise<string> {
    const top = this.topOf(own);
    return ((await this.aliasOf(top)) ?? top) + own.slice(top.length);
  }

  /** The reverse of `shownPath`. */
  private async ownPath(shown: string): Promise<string> {
    const top = this.topOf(shown);
    let own = top;
    while (own.endsWith(OWN_SUFFIX)) own = own.slice(0, -OWN_SUFFIX.length);
    return own !== top && (await this.aliasOf(own)) === top ? own + shown.slice(top.length) : shown;
  }

  private async withLogs(folder: string, names: readonly string[]): Promise<readonly string[]> {
    if (folder === `${this.sandbox}/tasks`) return names.filter((name) => !name.endsWith(LOGS_SUFFIX));
    if (!(await this.hasLogs(folder))) return names;

    const logs = (await readdir(logsOf(folder)).catch(() => [])).filter((name) => LOG_FILE.test(name));
    const aliases = await Promise.all(logs.map(async (name) => basename(await this.shownPath(join(folder, name)))));
    return [...new Set([...names, ...logs, ...aliases])];
  }

  /** The user can later create a folder where the original has a link, which may lead anywhere on the agent. */
  private async isFreeOfLinks(sentFolder: string): Promise<boolean> {
    const real = this.realPaths.get(sentFolder) ?? realpath(pathOf(sentFolder), 'buffer').then(nameOf, () => '');
    this.realPaths.set(sentFolder, real);
    return (await real) === sentFolder;
  }

  /** A record is at the top of the sandbox, or in the folder of an index of a range. */
  private layerOf(path: string): Layer | null {
    const { sandbox } = this;
    if (!`${path}/`.startsWith(`${sandbox}/`)) return null;

    const index = /^\/tasks\/[^/]+/.exec(path.slice(sandbox.length))?.[0];
    return this.layerAt(sandbox) ?? (index === undefined ? null : this.layerAt(sandbox + index));
  }

  private layerAt(folder: string): Layer | null {
    if (!this.layers.has(folder)) {
      const record = readRecord(folder);
      const layer = record && { folder, original: this.owner.pathOf(record.original), hidden: new Set(record.hidden) };
      this.layers.set(folder, layer);
    }
    return this.layers.get(folder) ?? null;
  }

  private inOriginal(path: string): string | null {
    const layer = this.layerOf(path);
    if (layer === null) return null;

    const name = path.slice(layer.folder.length);
    for (let outer = name; outer !== ''; outer = parentOf(outer)) if (layer.hidden.has(outer)) return null;

    // After an eviction, each sent folder has the marker. Folders that the task created are complete, and lack it.
    const mark = join(layer.original, REMOVAL_MARK);
    return basename(name) === REMOVAL_MARK && existsSync(mark) ? mark : layer.original + name;
  }

  /** As realpath(3). A link of the task may lead to a sent file, and a sent link to a file of the task. */
  private async followLinks(path: string): Promise<string> {
    const rest = path.split('/').reverse();
    let at = '/';

    for (let links = 0; rest.length > 0;) {
      at = join(at, rest.pop()!);
      if (`${this.sandbox}/`.startsWith(`${at}/`)) continue;

      const place = pathOf(await this.locateOwn(at));
      const found = await lstat(place);
      if (!found.isSymbolicLink()) {
        if (rest.length > 0 && !found.isDirectory()) throw new Error(`${basename(at)} is not a folder`);
        continue;
      }

      if (++links > MAX_LINKS) throw new Error('too many links');
      const target = nameOf(await readlink(place, 'buffer'));
      rest.push(...target.split('/').reverse());
      at = target.startsWith('/') ? '/' : dirname(at);
    }
    return at;
  }
}
