/** Walks through one path that the user has named, while other programs may change it. */
import {
  accessSync,
  constants,
  lstatSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  type Stats,
  statSync,
} from 'node:fs';
import { basename, dirname, isAbsolute, join, posix, resolve, sep } from 'node:path';
import { isMissing } from '../../../base/errors.js';
import { nameOf, pathOf } from '../../../base/file-names.js';
import { orElse } from '../../../base/or-else.js';
import {
  type IgnoreRules,
  isIgnored,
  pathBelow,
  rulesAbove,
  rulesBehindLink,
  rulesBelow,
  rulesIn,
} from './ignore-rules.js';
import { movedScript, pnpmFolderOf } from './node-packages.js';
import { type TreeEntry, Unsendable, whyUnsendable } from './tree-entry.js';

export interface WalkOptions {
  /** The folder in which the user works. */
  readonly base: string;
  /** False: all links are followed. */
  readonly keepsLinks: boolean;
  readonly warn: (text: string) => void;
}

/** A folder that is sent: one that the user has named, or the target of a link that is followed. */
interface Root {
  readonly realPath: string;
  readonly name: string;
}

interface Place {
  readonly path: string;
  readonly name: string;
  /** The roots around it, from the innermost. */
  readonly roots: readonly Root[];
  /** From the folders above it. */
  readonly rules: IgnoreRules;
}

function realPathOf(path: string): string {
  return nameOf(realpathSync.native(pathOf(path), 'buffer'));
}

function targetOf(link: string): string {
  const text = nameOf(readlinkSync(pathOf(link), 'buffer'));
  const written = isAbsolute(text) ? text : `${realPathOf(dirname(link))}${sep}${text}`;
  // The last part is not resolved: it may be another link, or not exist yet.
  return orElse(() => join(realPathOf(dirname(written)), basename(written)), resolve(written));
}

/** Follows a link. Throws Error. */
function statOf(path: string): Stats {
  try {
    return statSync(pathOf(path));
  } catch (cause) {
    const target = orElse(() => nameOf(readlinkSync(pathOf(path), 'buffer')), null);
    if (target === null || !isMissing(cause)) throw cause;
    throw new Unsendable(`it is a link to ${target}, which does not exist`, { cause });
  }
}

export class TreeWalk {
  /** The folders of pnpm's store that links lead to, by their real paths. They follow the named folder. */
  private readonly packages = new Map<string, Place>();

  constructor(private readonly options: WalkOptions) {}

  /** Skips what cannot be sent within the path. Throws Error if the path itself cannot. */
  *entriesOf(path: string, name: string): Generator<TreeEntry> {
    const found = statOf(path);
    if (name === '' && !found.isDirectory()) throw new Error('only a folder can have the name .');

    const paths = found.isDirectory() ? [...new Set([path, realPathOf(path)])] : [];
    const rules = paths.flatMap((one) => rulesAbove(one, true, this.options.base).rules);
    yield* this.entriesAt({ path, name, roots: [], rules }, found, true);

    for (const place of this.packages.values()) yield* this.entriesAt(place, statOf(place.path), true);
  }

  private readonly skip = (name: string, reason: string): void => this.options.warn(`skipped ${name}: ${reason}`);

  private *entriesAt(place: Place, found: Stats, isRoot: boolean): Generator<TreeEntry> {
    const { path, name } = place;
    const isNamed = place.roots.length === 0;
    const entry = {
      name,
      path,
      mode: found.mode & 0o777,
      mtimeMs: found.mtimeMs,
      skip: isNamed ? undefined : this.skip,
    };

    if (found.isFile()) {
      accessSync(pathOf(path), constants.R_OK);
      const content = this.options.keepsLinks && !isNamed ? movedScript(path, name, place.roots[0]!.name) : null;
      yield content === null
        ? { ...entry, kind: 'file', bytes: found.size }
        : { ...entry, kind: 'file', bytes: content.length, content };
      return;
    }
    if (!found.isDirectory()) throw new Unsendable('it is not a regular file');

    const roots = isRoot ? [{ realPath: realPathOf(path), name }, ...place.roots] : place.roots;
    const parts = readdirSync(pathOf(path), 'buffer').map(nameOf).sort();
    const folder = { path, name, roots, rules: rulesIn(path, place.rules) };

    // The sandbox keeps its own mode.
    if (name !== '') yield { ...entry, kind: 'folder', bytes: 0 };

    let ignored = 0;
    for (const part of parts) {
      try {
        if (!(yield* this.entriesIn(folder, part))) ignored++;
      } catch (error) {
        const reason = whyUnsendable(error);
        if (reason === null) throw error;
        if (!isIgnored(folder.rules, part, false)) this.skip(posix.join(name, part), reason);
      }
    }
    if (isNamed && ignored > 0 && ignored === parts.length)
      this.options.warn(`all files in ${name || '.'} are ignored`);
  }

  /** Returns false if this part of the folder is ignored. */
  private *entriesIn(folder: Place, part: string): Generator<TreeEntry, boolean> {
    const path = join(folder.path, part);
    const own = lstatSync(pathOf(path));
    const isLink = own.isSymbolicLink();
    const isFolder = isLink ? orElse(() => statSync(pathOf(path)).isDirectory(), false) : own.isDirectory();
    if (isIgnored(folder.rules, part, isFolder)) return false;

    const rules = isFolder ? rulesBelow(folder.rules, part) : [];
    const place = { path, name: posix.join(folder.name, part), roots: folder.roots, rules };
    yield* isLink ? this.entriesOfLink(place) : this.entriesAt(place, own, false);
    return true;
  }

  private *entriesOfLink(place: Place): Generator<TreeEntry> {
    const { path, name, roots } = place;
    const inSandbox = this.options.keepsLinks ? this.targetInSandbox(place) : null;
    if (inSandbox !== null) {
      const target = posix.relative(posix.dirname(`/${name}`), `/${inSandbox}`) || '.';
      yield { kind: 'link', name, path, mode: 0o777, bytes: 0, target, skip: this.skip };
      return;
    }

    const found = statOf(path);
    const realPath = realPathOf(path);
    if (roots.some((root) => root.realPath === realPath)) throw new Unsendable('it is a link to a folder around it');

    const rules = [...place.rules, ...this.rulesOfTarget(realPath, found.isDirectory(), roots)];
    yield* this.entriesAt({ ...place, rules }, found, true);
  }

  /** The name of a link's target in the sandbox; null if the link must be followed. */
  private targetInSandbox({ path, name, roots }: Place): string | null {
    const target = targetOf(path);
    for (const root of roots) {
      const below = pathBelow(root.realPath, target);
      if (below !== null) return posix.join(root.name, below);
    }

    const folder = pnpmFolderOf(target, name);
    if (folder === null) return null;

    if (!this.packages.has(folder.path)) {
      const rules = this.rulesOfTarget(folder.path, statOf(path).isDirectory(), roots);
      this.packages.set(folder.path, { ...folder, roots, rules });
    }
    return posix.join(this.packages.get(folder.path)!.name, pathBelow(folder.path, target)!);
  }

  /** Throws Unsendable if a link leads to what is ignored. */
  private rulesOfTarget(realPath: string, isFolder: boolean, roots: readonly Root[]): IgnoreRules {
    const sent = roots.map((root) => root.realPath);
    const rules = rulesBehindLink(realPath, isFolder, this.options.base, sent);
    if (rules !== null) return rules;
    throw new Unsendable(`it is a link to ${realPath}, which is ignored`);
  }
}
