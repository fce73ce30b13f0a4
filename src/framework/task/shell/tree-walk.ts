/**
 * Walks through one path that the user has named, while other programs may change it. It chooses all that is sent: the
 * files of commands, jobs and calls, packages, and the inputs of modules.
 */
import { accessSync, constants, lstatSync, readdirSync, readlinkSync, type Stats, statSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, posix, resolve, sep } from 'node:path';
import { errorMessage, isMissing } from '../../../base/errors.js';
import { nameOf, pathOf } from '../../../base/file-names.js';
import { orElse } from '../../../base/or-else.js';
import {
  IGNORE_FILE,
  type IgnoreRules,
  isIgnored,
  pathBelow,
  ruleFilesAbove,
  rulesAbove,
  rulesAllowing,
  rulesBehindLink,
  rulesBelow,
  rulesIn,
} from './ignore-rules.js';
import { movedScript, pnpmFolderOf } from './node-packages.js';
import { realPathOf, type TreeEntry, unreadableFile, Unsendable, whyUnsendable } from './tree-entry.js';

export interface WalkOptions {
  /** The folder in which the user works. */
  readonly base: string;
  /** False: all links are followed. */
  readonly keepsLinks: boolean;
  /** What becomes of the entries that `.meteignore` names; default: they are left out. */
  readonly ignored?: 'left-out' | 'marked' | 'sent';
  /**
   * Paths in the named folder. The patterns of `.meteignore` that would exclude one of them do not apply at all. No
   * pattern excludes a file or folder whose name is a segment of one of these paths.
   */
  readonly allowedPaths?: readonly string[] | undefined;
  /** Leaves out an entry unseen, by its name in the sandbox. */
  readonly omits?: (name: string) => boolean;
  readonly warn?: (text: string) => void;
  /** Gets the error of an entry that cannot be read, which is skipped unless this throws. Default: the walk fails. */
  readonly onUnreadable?: (path: string, error: NodeJS.ErrnoException) => void;
  /** Gets each path on which the result depends, before it is read. It need not exist. */
  readonly observe?: ((path: string) => void) | undefined;
}

export interface TreeNode {
  readonly entry: TreeEntry;
  /** See `WalkOptions.ignored`. */
  readonly isIgnored: boolean;
  /** Of a folder. */
  readonly children?: () => Iterable<TreeNode>;
}

/** A node and all below it, with folders before their contents. */
export function* nodesFrom(node: TreeNode): Generator<TreeNode> {
  yield node;
  for (const child of node.children?.() ?? []) yield* nodesFrom(child);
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
  readonly isIgnored: boolean;
  /** The real paths of the folders around it, from the innermost. */
  readonly around: readonly string[];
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

function leadsToFolder(path: string): boolean {
  return orElse(() => statSync(pathOf(path)).isDirectory(), false);
}

export class TreeWalk {
  /** The folders of pnpm's store that links lead to, by their real paths. They follow the named folder. */
  private readonly packages = new Map<string, Place>();

  constructor(private readonly options: WalkOptions) {}

  /** Skips what has no data within the path. Throws Error if the path itself has none, or if an entry cannot be read. */
  *entriesOf(path: string, name: string): Generator<TreeEntry> {
    // The sandbox keeps its own mode.
    for (const { entry } of nodesFrom(this.nodeOf(path, name))) if (entry.name !== '') yield entry;

    for (const place of this.packages.values()) {
      this.options.observe?.(place.path);
      for (const { entry } of nodesFrom(this.nodeAt(place, statOf(place.path), true))) yield entry;
    }
  }

  /** For callers that enter only some folders. Throws as `entriesOf`. */
  nodeOf(path: string, name: string): TreeNode {
    const { base, ignored, observe } = this.options;
    observe?.(path);
    const found = statOf(path);
    if (name === '' && !found.isDirectory()) throw new Error('only a folder can have the name .');

    const paths = found.isDirectory() && ignored !== 'sent' ? [...new Set([path, realPathOf(path)])] : [];
    for (const one of paths) this.observeRules(one);
    const rules = paths.flatMap((one) => rulesAbove(one, true, base).rules);
    return this.nodeAt({ path, name, roots: [], rules, isIgnored: false, around: [] }, found, true);
  }

  private readonly skip = (name: string, reason: string): void => this.options.warn?.(`skipped ${name}: ${reason}`);

  private get leavesOut(): boolean {
    return (this.options.ignored ?? 'left-out') === 'left-out';
  }

  private observeRules(path: string): void {
    const { observe } = this.options;
    if (observe !== undefined) for (const file of ruleFilesAbove(path)) observe(file);
  }

  private nodeAt(place: Place, found: Stats, isRoot: boolean): TreeNode {
    const { keepsLinks, observe, allowedPaths } = this.options;
    const { path, name, around } = place;
    const isNamed = place.roots.length === 0;
    const entry: TreeEntry = {
      kind: found.isFile() ? 'file' : 'folder',
      name,
      path,
      mode: found.mode & 0o777,
      bytes: found.isFile() ? found.size : 0,
      mtimeMs: found.mtimeMs,
      skip: isNamed ? undefined : this.skip,
    };

    if (found.isFile()) {
      accessSync(pathOf(path), constants.R_OK);
      const content = keepsLinks && !isNamed ? movedScript(path, name, place.roots[0]!.name) : null;
      return {
        entry: content === null ? entry : { ...entry, bytes: content.length, content },
        isIgnored: place.isIgnored,
      };
    }
    if (!found.isDirectory()) throw new Unsendable('it is not a regular file');

    const realPath = isRoot ? realPathOf(path) : join(around[0]!, basename(path));
    // Where links are kept, those within a folder lead no further, so it may be entered again.
    if ((isRoot || !keepsLinks) && around.includes(realPath))
      throw new Unsendable('it is a link to a folder around it');

    const parts = readdirSync(pathOf(path), 'buffer').map(nameOf).sort();
    if (parts.includes(IGNORE_FILE)) observe?.(join(path, IGNORE_FILE));
    const rules = place.rules.length === 0 ? [] : rulesIn(path, place.rules);
    const folder = {
      ...place,
      roots: isRoot ? [{ realPath, name }, ...place.roots] : place.roots,
      rules: isNamed && allowedPaths !== undefined ? rulesAllowing(rules, allowedPaths) : rules,
      around: [realPath, ...around],
    };
    return { entry, isIgnored: place.isIgnored, children: () => this.nodesIn(folder, parts, isNamed) };
  }

  private *nodesIn(folder: Place, parts: readonly string[], isNamed: boolean): Generator<TreeNode> {
    const { omits, warn, onUnreadable } = this.options;
    let ignored = 0;

    for (const part of parts) {
      const name = posix.join(folder.name, part);
      if (omits?.(name) === true) continue;

      try {
        const node = this.nodeIn(folder, part, name);
        if (node === null) ignored++;
        else yield node;
      } catch (error) {
        const path = join(folder.path, part);
        if (folder.isIgnored || isIgnored(folder.rules, part, leadsToFolder(path))) continue;

        const reason = whyUnsendable(error);
        const cause = error instanceof Unsendable ? error.cause : error;
        if (reason === null && onUnreadable === undefined) throw unreadableFile(path, error);
        if (cause instanceof Error) onUnreadable?.(path, cause);
        this.skip(name, reason ?? errorMessage(error));
      }
    }
    if (isNamed && ignored > 0 && ignored === parts.length) warn?.(`all files in ${folder.name || '.'} are ignored`);
  }

  /** Null if this part of the folder is left out. */
  private nodeIn(folder: Place, part: string, name: string): TreeNode | null {
    const path = join(folder.path, part);
    const own = lstatSync(pathOf(path));
    const isLink = own.isSymbolicLink();
    const isFolder = isLink ? leadsToFolder(path) : own.isDirectory();
    const isAllowed = this.options.allowedPaths?.some((one) => one.split('/').includes(part)) === true;
    const isExcluded = folder.isIgnored || (!isAllowed && isIgnored(folder.rules, part, isFolder));
    if (isExcluded && this.leavesOut) return null;

    this.options.observe?.(path);
    const rules = isFolder ? rulesBelow(folder.rules, part) : [];
    const place = { path, name, roots: folder.roots, rules, isIgnored: isExcluded, around: folder.around };
    return isLink ? this.nodeOfLink(place) : this.nodeAt(place, own, false);
  }

  private nodeOfLink(place: Place): TreeNode {
    const { path, name } = place;
    const inSandbox = this.options.keepsLinks ? this.targetInSandbox(place) : null;
    if (inSandbox !== null) {
      const target = posix.relative(posix.dirname(`/${name}`), `/${inSandbox}`) || '.';
      const entry: TreeEntry = { kind: 'link', name, path, mode: 0o777, bytes: 0, target, skip: this.skip };
      return { entry, isIgnored: place.isIgnored };
    }

    const found = statOf(path);
    return this.nodeAt(this.behindLink(place, realPathOf(path), found.isDirectory()), found, true);
  }

  /** The name of a link's target in the sandbox; null if the link must be followed. */
  private targetInSandbox(place: Place): string | null {
    const { path, name, roots } = place;
    const target = targetOf(path);
    for (const root of roots) {
      const below = pathBelow(root.realPath, target);
      if (below !== null) return posix.join(root.name, below);
    }

    const folder = pnpmFolderOf(target, name);
    if (folder === null) return null;

    if (!this.packages.has(folder.path)) {
      const inStore = { ...place, ...folder, rules: [], around: [] };
      this.packages.set(folder.path, this.behindLink(inStore, folder.path, statOf(path).isDirectory()));
    }
    return posix.join(this.packages.get(folder.path)!.name, pathBelow(folder.path, target)!);
  }

  /** Adds the rules at the target of a link to its place. Throws Unsendable if they leave the target out. */
  private behindLink(place: Place, realPath: string, isFolder: boolean): Place {
    const { base, ignored } = this.options;
    if (ignored === 'sent') return place;

    this.observeRules(realPath);
    const sent = place.roots.map((root) => root.realPath);
    const rules = rulesBehindLink(realPath, isFolder, base, sent);
    if (rules !== null) return { ...place, rules: [...place.rules, ...rules] };
    if (this.leavesOut) throw new Unsendable(`it is a link to ${realPath}, which is ignored`);
    return { ...place, isIgnored: true };
  }
}
