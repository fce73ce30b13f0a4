/**
 * The rule for the caller's project: code that reads, tests for or lists one of its paths gets the caller's version, or
 * its call fails, also if the code catches the error.
 *
 * - What was sent, what calls have written, and all in a shared folder needs no question.
 * - For a test or a listing, the caller's answer takes the place of the agent's.
 * - A read gets the agent's file only if that is the same. Else it gets a small file with settings, or is a fault.
 * - A write that builds on a file, such as an append, counts as a read, too.
 * - Code that was told that a path exists skips its making. If the agent lacks the path, it is therefore a fault to start
 *   a program, which mete cannot watch, or to write into that folder.
 */
import { createHash, randomUUID } from 'node:crypto';
import fs, { type Stats } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { errorMessage } from '../../../base/errors.js';
import { orElse } from '../../../base/or-else.js';
import { MIB } from '../../../base/size.js';
import { LOG_FILE, logsOf } from '../../../containers/sandbox/log-folder.js';
import { MIRROR_FOLDER } from '../../../containers/sandbox/working-folder.js';
import { isBelow } from './link-trees.js';
import { type Place, ProjectPlaces, statOf } from './project-places.js';
import {
  type Answer,
  digestOf,
  type EntryKind,
  type FileFacts,
  type FileUse,
  type Question,
  SETTINGS,
} from './project-wire.js';
import { RemovedPaths } from './removed-paths.js';
import type { ThreadSettings } from './sent-code.js';

/** The path to use. Facts instead: the caller has it, and a test must say so. */
export type Found = string | FileFacts;

export type Entries = Map<string, EntryKind>;

export interface Caller {
  /** Null: the path is not of the project, or is ignored. Throws Error. */
  ask(question: Question): Answer | null;
  /** Gets the reason for which the call must fail. */
  fail(reason: string): void;
}

/** In the sandbox. */
const FETCHED_FOLDER = '.mete-settings';
const REMOVED_FOLDER = '.mete-removed';
/** A long call that waits for a file of its caller sees it after this time. */
const ANSWER_MS = 1000;

export function kindOf(entry: Pick<Stats, 'isDirectory' | 'isSymbolicLink'>): EntryKind {
  return entry.isSymbolicLink() ? 'link' : entry.isDirectory() ? 'folder' : 'file';
}

function entriesIn(folder: string): Entries {
  const all = orElse(() => fs.readdirSync(folder, { withFileTypes: true }), []);
  return new Map(all.map((one) => [one.name, kindOf(one)]));
}

/** A copy keeps its old time of modification, and a new link to an old file changes only the other time. */
function isWrittenSince(timeMs: number, own: Stats | undefined): boolean {
  return own !== undefined && Math.min(own.mtimeMs, own.ctimeMs) >= timeMs;
}

/** Creates a file unless it exists. Other threads may create it at once, and go on to change it. */
function createWhole(path: string, write: (partial: string) => void): void {
  if (fs.existsSync(path)) return;

  const partial = join(dirname(path), `.mete-${randomUUID()}`);
  try {
    write(partial);
    fs.linkSync(partial, path);
  } catch (error) {
    if (!fs.existsSync(path)) throw error;
  } finally {
    fs.rmSync(partial, { force: true });
  }
}

/** Creates an empty folder in place of the caller's. Its time shows all threads that no call has written in it. */
function createStandIn(path: string): void {
  if (fs.mkdirSync(path, { recursive: true }) !== undefined) fs.utimesSync(path, 0, 0);
}

function isStandIn(own: Stats): boolean {
  return own.isDirectory() && own.mtimeMs === 0;
}

function isFolder({ mode }: FileFacts): boolean {
  return (mode & fs.constants.S_IFMT) === fs.constants.S_IFDIR;
}

/** All methods must run within `withRealPaths`, and take absolute paths. */
export class ProjectFiles {
  readonly places: ProjectPlaces;
  private readonly removed: RemovedPaths;
  private readonly answers = new Map<string, Answer | null>();
  private answeredMs = 0;
  /** Whether a file of the agent equals the caller's, by its path and the times of both. */
  private readonly verdicts = new Map<string, boolean>();
  /** The caller's paths that the running call has found by a test or a listing, and whose contents the agent lacks. */
  readonly claimed = new Set<string>();

  /** `keepsAnswers`: the owner calls `forget` before each call that the caller may have made after an edit. */
  constructor(
    private readonly settings: ThreadSettings,
    private readonly caller: Caller,
    private readonly keepsAnswers: boolean,
  ) {
    this.places = new ProjectPlaces(settings);
    this.removed = new RemovedPaths(join(settings.sandbox, REMOVED_FOLDER));
  }

  forget(): void {
    if (this.answers.size > 0) this.answers.clear();
  }

  targetOf(path: string, removes: boolean): string {
    const place = this.places.placeOf(path, true);
    if (place === null) return path;

    if (removes) this.removed.add(place.here);

    // Modules that were stored without a list of their project rely on writing beside the copies of their scripts.
    const copy = this.settings.project === undefined ? this.places.folderOfScripts(dirname(place.here)) : null;
    return copy === null ? place.here : join(copy, basename(place.here));
  }

  /** As `targetOf`, for a write that builds on the file, such as an append. The target gets the caller's version. */
  prepareUpdate(path: string): string {
    const [source, target] = [this.find(path, 'read') as string, this.targetOf(path, false)];
    if (source === target || source === this.places.placeOf(path, true)?.here) return target;
    if (statOf(source)?.isFile() !== true) return fs.existsSync(source) ? target : source;

    // Without the folder, the write fails by itself.
    orElse(() => createWhole(target, (partial) => fs.copyFileSync(source, partial)), undefined);
    const isOutdated =
      this.sentVersionOf(path) !== target && orElse(() => digestOf(target) !== digestOf(source), false);
    return isOutdated ? this.refuse(path, 'of which its agent has another version') : target;
  }

  /** As `targetOf`, for a removal. It succeeds or fails as for the caller, also if only the caller has the path. */
  prepareRemoval(path: string, removes: 'file' | 'folder' | 'tree'): string {
    const place = this.places.placeOf(path, true);
    if (place === null) return path;

    const own = orElse(() => fs.lstatSync(place.here, { throwIfNoEntry: false }), undefined);
    const facts = own?.isDirectory() === false ? null : this.factsForRemoval(place);
    if (facts === null) return this.targetOf(path, true);

    const kind = isFolder(facts) && !facts.isLink ? 'folder' : 'file';
    const succeeds = removes === 'tree' || (removes === kind && (kind === 'file' || !this.list(path)?.size));
    if (!succeeds) return kind === 'file' ? place.here : this.removed.createStandIn('full folder');

    this.removed.addTombstone(place.here);
    return own === undefined ? this.removed.createStandIn(kind) : place.here;
  }

  /** Call it before another program starts. */
  checkProgram(): void {
    const path = [...this.claimed].find((one) => !SETTINGS.test(basename(one)));
    if (path !== undefined) this.refuse(path, 'which was not sent, and which a program that it has started would miss');
  }

  /** Call it before a file is written. An absolute path is the same for the caller and the agent. */
  checkFolder(folder: string): void {
    if (this.claimed.has(folder) && !fs.existsSync(folder)) this.refuse(folder, 'a folder that its agent lacks');
  }

  /** Without a question: the sent copy of a file, if the agent's must not be used; else the path. */
  sentVersionOf(path: string): string {
    const place = this.places.placeOf(path, false);
    return place === null ? path : (this.knownVersionOf(place) ?? place.here);
  }

  find(path: string, use: Exclude<FileUse, 'list'>): Found {
    const place = this.places.placeOf(path, false);
    if (place === null) return path;

    const known = this.knownVersionOf(place);
    if (known !== null) return known;

    const before = statOf(place.here);
    const answer = this.ask({ paths: place.paths, use });
    if (answer === null) return this.places.folderOfScripts(place.here) ?? place.here;

    // Without a fact to prove it, a shared disk shows in a file that changes here, too.
    const own = statOf(place.here);
    if (own?.ctimeMs !== before?.ctimeMs && (own ?? before)!.isFile()) return place.here;
    return this.knownVersionOf({ ...place, original: answer.path }) ?? this.versionBy(answer, place, own, use);
  }

  /** The entries that a folder has for the caller and its calls; null if the agent's are right, or `find` decides. */
  list(path: string): Entries | null {
    const place = this.places.placeOf(path, false);
    if (place === null || (!place.isPrivate && this.places.hasFolder(place.here))) return null;

    const { here, isPrivate } = place;
    const isTop = here === this.settings.workingDirectory;
    const sent = this.places.sentCopyOf(place.original);
    if (this.removed.has(here) || (sent === here && !isTop)) return null;

    const wanted = this.entriesOfCaller(place, sent);
    if (wanted === null && !isTop) return null;

    // The agent's folders around the sandbox stand for the caller's, but their entries do not.
    const own = entriesIn(here);
    const isAround = isPrivate && place.original === undefined && !isBelow(this.settings.workingDirectory, here);
    const all = new Map([...(wanted ?? [])].filter(([name]) => !this.removed.has(join(here, name))));
    for (const [name, kind] of isAround ? [] : own) {
      if (isPrivate || all.has(name) || this.isOfAgent(join(here, name))) all.set(name, kind);
    }

    const isOfMete = (name: string): boolean =>
      name.startsWith('.mete-') ||
      name === MIRROR_FOLDER ||
      (LOG_FILE.test(name) && !fs.existsSync(logsOf(this.settings.sandbox)));
    if (isTop || sent === this.settings.workingDirectory) {
      for (const name of all.keys()) if (isOfMete(name)) all.delete(name);
    }

    // One unsent entry suffices for the error of `checkProgram`.
    const isUnsent = (name: string): boolean =>
      !own.has(name) && !SETTINGS.test(name) && !fs.existsSync(this.sentVersionOf(join(path, name)));
    const unsent = sent === null && !isAround ? [...all.keys()].find(isUnsent) : undefined;
    if (unsent !== undefined) this.claimed.add(join(place.original ?? place.paths[0]!, unsent));

    const isRight = all.size === own.size && [...all.keys()].every((name) => own.has(name)) && fs.existsSync(here);
    return isRight ? null : all;
  }

  /** Makes the call fail. Returns a path that does not exist. */
  refuse(path: string, why = 'which was not sent'): string {
    this.caller.fail(`its code needs ${path}, ${why}`);
    return join(this.settings.sandbox, FETCHED_FOLDER, 'missing', path);
  }

  private entriesOfCaller({ here, isPrivate, paths }: Place, sent: string | null): Entries | null {
    if (sent !== null && statOf(sent)?.isDirectory() === true) return entriesIn(sent);
    if (sent === here) return null;

    const { path, found } = this.ask({ paths, use: 'list' }) ?? {};
    if (found === 'unlisted' && (isPrivate || !fs.existsSync(here))) this.refuse(path!);
    return typeof found === 'object' && found.entries !== undefined ? new Map(found.entries) : null;
  }

  /** Whether a listing keeps an entry that the caller has not listed. */
  private isOfAgent(path: string): boolean {
    const answer = this.ask({ paths: [path], use: 'test' });
    return answer === null || isWrittenSince(this.startOf(answer), statOf(path));
  }

  /** Null unless the caller has a version that counts for a removal. Its folder must be private, or on the agent. */
  private factsForRemoval({ here, isPrivate, original, paths }: Place): FileFacts | null {
    if (!isPrivate && (this.places.isShared(here) || !fs.existsSync(dirname(here)))) return null;
    if (this.removed.has(here) || this.places.sentCopyOf(original) === here) return null;

    const found = this.ask({ paths, use: 'test' })?.found;
    return typeof found === 'object' ? found : null;
  }

  private startOf({ ageMs }: Answer): number {
    return Math.min(this.settings.startedMs, Date.now() - ageMs);
  }

  /** Null: the caller must be asked. */
  private knownVersionOf({ here, isPrivate, original }: Place): string | null {
    if (!isPrivate && this.places.isShared(here)) return here;

    const sent = this.places.sentCopyOf(original);
    if (sent === here) return here;

    const own = statOf(here);
    const isOfCalls = isPrivate
      ? own !== undefined && !isStandIn(own)
      : own?.isFile() === true && isWrittenSince(this.settings.startedMs, own);
    if (isOfCalls || this.removed.has(here)) return here;

    return sent !== null && fs.existsSync(sent) ? sent : this.places.ownFileOf(original);
  }

  private versionBy(answer: Answer, { here, isPrivate }: Place, own: Stats | undefined, use: FileUse): Found {
    const { path, found, isStored } = answer;
    const isNew = isWrittenSince(this.startOf(answer), own);
    if (found === 'unlisted') return isPrivate || !fs.existsSync(dirname(here)) ? this.refuse(path) : here;
    if (found === 'missing') return own === undefined || isNew ? here : this.refuse(path, 'which only its agent has');

    if (isFolder(found)) {
      // Calls may go on to write in it.
      const isInside = isBelow(this.settings.workingDirectory, here);
      if (isInside && own === undefined) orElse(() => createStandIn(here), undefined);

      const folder = statOf(here);
      if (use === 'test' && (folder === undefined || isStandIn(folder))) this.claimed.add(path);
      return use === 'test' && folder === undefined ? found : here;
    }

    if (own?.isFile() === true && ((isStored && isNew) || this.isSame(here, own, path, found))) return here;
    if (use === 'test') {
      this.claimed.add(path);
      return found;
    }
    if (found.content !== undefined) return this.store(path, found.content);

    // A resolver must not fail for a manifest that no one has sent.
    if (basename(path) === 'package.json' && own === undefined) return here;
    return own === undefined ? this.refuse(path) : this.refuse(path, 'of which its agent has another version');
  }

  /** Images and archives can give all files one time, so that alone is trusted only where a digest is costly or unknown. */
  private isSame(here: string, own: Stats, path: string, { size, mtimeMs }: FileFacts): boolean {
    const hasSameTime = own.mtimeMs === mtimeMs;
    if (own.size !== size) return false;
    if (hasSameTime && size > MIB) return true;

    const key = `${own.ctimeMs} ${mtimeMs} ${here}`;
    if (!this.verdicts.has(key)) {
      const found = this.ask({ paths: [path], use: 'test', digest: orElse(() => digestOf(here), '') })?.found;
      if (typeof found !== 'object') return false;
      this.verdicts.set(key, found.hasDigest ?? hasSameTime);
    }
    return this.verdicts.get(key)!;
  }

  private store(original: string, content: string): string {
    const folder = join(this.settings.sandbox, FETCHED_FOLDER, createHash('sha256').update(content).digest('hex'));
    const path = join(folder, basename(original));
    fs.mkdirSync(folder, { recursive: true });
    createWhole(path, (partial) => fs.writeFileSync(partial, content, 'base64'));
    return path;
  }

  private ask(question: Question): Answer | null {
    const nowMs = performance.now();
    if (!this.keepsAnswers || nowMs > this.answeredMs + ANSWER_MS) this.forget();
    if (this.answers.size === 0) this.answeredMs = nowMs;

    const key = JSON.stringify(question);
    if (this.answers.has(key)) return this.answers.get(key)!;

    try {
      const answer = this.caller.ask(question);
      if (answer?.folder !== undefined) this.places.noteFolder(answer.folder);
      this.answers.set(key, answer);
      return answer;
    } catch (error) {
      this.refuse(question.paths[0]!, `about which its caller does not answer: ${errorMessage(error)}`);
      return null;
    }
  }
}
