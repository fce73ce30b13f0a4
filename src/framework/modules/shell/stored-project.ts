/**
 * The caller of a detached module is gone when its code runs. So the module carries a list of the project's files, and its
 * driver answers from that. The list has names, sizes, times and digests, and no contents but those of `CARRIED`.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { constants, readdirSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { types } from 'node:util';
import { orElse } from '../../../base/or-else.js';
import { MIB } from '../../../base/size.js';
import { holdsCredentials } from '../../task/shell/credentials.js';
import { pathBelow, pathsDownTo } from '../../task/shell/ignore-rules.js';
import { faultError, takeFault } from '../worker/project-guard.js';
import { type Answer, digestOf, type FileFacts, type Question } from '../worker/project-wire.js';
import type { SentPackages } from '../worker/sent-code.js';
import { LiveProject, type ProjectFacts, type ProjectView } from './project-view.js';

/** These keep the list small enough for a job on a cluster without a file store, and its making short. */
const MAX_ENTRIES = 2000;
const MAX_HASHED_BYTES = 64 * MIB;

/** Libraries read these by themselves, also where the result does not depend on them. Other dotfiles may be private. */
const CARRIED = ['package.json', '.babelrc', '.browserslistrc', '.editorconfig', '.gitignore', '.prettierrc'];

interface StoredFacts extends FileFacts {
  readonly digest?: string | undefined;
  /** Of a listed folder: the names that `.meteignore` excludes. */
  readonly ignored?: readonly string[];
}

export interface ProjectList extends ProjectFacts {
  readonly directory: string;
  readonly timeMs: number;
  readonly files: Readonly<Record<string, StoredFacts>>;
}

/** Lists the working directory and the folders of the code first, and then goes down level by level. */
export function listProject(packages: SentPackages, entry: string, sent: readonly string[]): ProjectList {
  const project = new LiveProject();
  const facts = project.add(packages, entry);
  const files: Record<string, StoredFacts> = {};
  let [entriesLeft, bytesLeft] = [MAX_ENTRIES, MAX_HASHED_BYTES];

  const factsOf = (path: string, use: Question['use']): FileFacts | undefined => {
    const found = orElse(() => project.answer({ paths: [path], use })?.found, undefined);
    return typeof found === 'object' ? found : undefined;
  };
  const digestIfCheap = (path: string, { mode, size }: FileFacts): string | undefined => {
    if ((mode & constants.S_IFMT) !== constants.S_IFREG || size > Math.min(MIB, bytesLeft)) return undefined;

    bytesLeft -= size;
    return orElse(() => (holdsCredentials(dirname(path), path) ? undefined : digestOf(path)), undefined);
  };

  const near = [process.cwd(), ...packages.placedModules.map((path) => dirname(path))];
  const folders = new Set([
    ...near.flatMap((one) => pathsDownTo(one).reverse()),
    ...facts.roots.map(({ path }) => path),
  ]);

  // The loop also visits the folders that it adds.
  for (const folder of folders) {
    const listed = factsOf(folder, 'list');
    if (listed?.entries === undefined) continue;

    const { entries, ...own } = listed;
    const isSent = sent.some((one) => pathBelow(one, folder) !== null);
    files[folder] = own;
    if (entries.length > entriesLeft || (isSent && !near.includes(folder))) continue;

    const names = new Set(entries.map(([name]) => name));
    entriesLeft -= entries.length;
    files[folder] = { ...listed, ignored: readdirSync(folder).filter((name) => !names.has(name)) };

    for (const [name, kind] of entries) {
      const path = join(folder, name);
      const found = factsOf(path, CARRIED.includes(name) ? 'read' : 'test');
      if (found !== undefined) files[path] ??= { ...found, digest: digestIfCheap(path, found) };
      if (kind === 'folder') folders.add(path);
    }
  }
  return { ...facts, directory: process.cwd(), timeMs: Date.now(), files };
}

export class StoredProject implements ProjectView {
  constructor(readonly list: ProjectList) {}

  answer({ paths: given, use, digest }: Question): Answer | null {
    const { directory, timeMs, files } = this.list;
    const paths = given.map((one) => resolve(directory, one));
    const path = paths.find((one) => one in files) ?? paths[0]!;
    const known = { path, ageMs: Date.now() - timeMs, isStored: true };

    const [nearest, next] = this.nearestTo(path);
    if (nearest === undefined) return null;

    const { digest: stored, ignored, content, ...facts } = files[nearest]!;
    const isUnlisted = (facts.mode & constants.S_IFMT) === constants.S_IFDIR && facts.entries === undefined;
    if (next !== undefined && ignored?.includes(basename(next)) === true) return null;
    if (isUnlisted && (next !== undefined || use === 'list')) return { ...known, path: nearest, found: 'unlisted' };
    if (next !== undefined) return { ...known, found: 'missing' };

    const hasDigest = stored === undefined ? undefined : digest === stored;
    return { ...known, found: { ...facts, hasDigest, content: use === 'read' ? content : undefined } };
  }

  /** The path if it is listed; else the innermost entry around it, and the next one on the way. */
  private nearestTo(path: string): string[] {
    const all = pathsDownTo(path);
    const at = all.findLastIndex((one) => one in this.list.files);
    return at < 0 ? [] : all.slice(at, at + 2);
  }
}

/** In a driver, mete's own code uses files, too. This marks that of the module. */
export const inModule = new AsyncLocalStorage<true>();

function throwFault(): void {
  const fault = takeFault();
  if (fault !== null) throw faultError(fault);
}

/** Runs code of a module in its driver. Throws or rejects with MeteError FILE_NOT_SENT after a fault. */
export function asModuleCode<T>(run: () => T): T {
  let isPending = false;
  try {
    const result = inModule.run(true, run);
    isPending = types.isPromise(result);
    return types.isPromise(result) ? (result.finally(throwFault) as T) : result;
  } finally {
    if (!isPending) throwFault();
  }
}

/** A module whose parts, and those of its work, run by `asModuleCode`. */
export function withGuardedParts<T extends object>(parts: T): T {
  return new Proxy(Object.create(parts) as T, {
    get(_copy, name) {
      const part: unknown = Reflect.get(parts, name);
      if (typeof part !== 'function') return part;

      return (...given: unknown[]): unknown => {
        const result = asModuleCode((): unknown => Reflect.apply(part, parts, given));
        return name === 'split' && typeof result === 'object' && result !== null ? withGuardedParts(result) : result;
      };
    },
  });
}
