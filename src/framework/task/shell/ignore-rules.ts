/** What is left out of a folder that is sent: `.git`, and what files called `.meteignore` name in Git's syntax. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, relative, sep } from 'node:path';
import ignore, { type Ignore } from 'ignore';
import { isMissing } from '../../../base/errors.js';
import { pathOf } from '../../../base/file-names.js';
import { decodeText } from '../../../base/text-decoder.js';

export const IGNORE_FILE = '.meteignore';
const STICKY = 0o1000;

class IgnoreFile {
  private readonly byDepth: Ignore[] = [];

  constructor(private readonly text: string) {}

  /**
   * Whether the last pattern that matches a path excludes it; null if none matches. The library also excludes all that
   * is below an excluded folder. But the user or an inner file may have included that, so patterns are appended that
   * include all parents.
   */
  excludes(parents: readonly string[], name: string): boolean | null {
    const patterns = (this.byDepth[parents.length] ??= ignore({ ignorecase: false, allowRelativePaths: true })
      .add(this.text)
      .add(parents.map((_, i) => `!/${'*/'.repeat(i + 1)}`)));

    const { ignored, unignored } = patterns.test([...parents, name].join('/'));
    return ignored || unignored ? ignored : null;
  }

  /** A copy without the patterns that exclude one of these paths below `parents`, or a folder on the way to it. */
  allowing(parents: readonly string[], paths: readonly string[]): IgnoreFile {
    const kept = this.text.split(/\r?\n/).filter((line) => {
      const pattern = new IgnoreFile(line);
      return !paths.some((path) => pattern.excludes(parents, path) === true);
    });
    return new IgnoreFile(kept.join('\n'));
  }
}

/** The files that apply in a folder, from the innermost, each with the path from it to that folder. */
type Chain = readonly { readonly file: IgnoreFile; readonly parents: readonly string[] }[];

/** A folder behind a link has several paths, and a chain for each. Any of them can exclude an entry. */
export type IgnoreRules = readonly Chain[];

/** The path from a folder to one in it, with slashes; '' for the folder itself, and null for other paths. */
export function pathBelow(folder: string, path: string): string | null {
  const below = relative(folder, path);
  const parts = below.split(sep);
  return parts[0] === '..' || isAbsolute(below) ? null : parts.join('/');
}

/** An absolute path and the folders around it, from the outermost. */
export function pathsDownTo(path: string): string[] {
  return dirname(path) === path ? [path] : [...pathsDownTo(dirname(path)), path];
}

function readIgnoreFile(folder: string): IgnoreFile | null {
  const path = join(folder, IGNORE_FILE);
  try {
    const found = statSync(pathOf(path), { throwIfNoEntry: false });
    if (found === undefined) return null;

    // In a folder such as /tmp, any user could put rules above the projects of others.
    if (found.uid !== process.getuid?.() && (statSync(pathOf(folder)).mode & STICKY) !== 0) return null;
    return new IgnoreFile(decodeText(readFileSync(pathOf(path)), { field: 'file', value: path }));
  } catch (error) {
    if (isMissing(error)) return null;
    throw error;
  }
}

/** Adds the file of a folder, if it has one, to the rules from above it. Throws if the file cannot be read. */
export function rulesIn(folder: string, above: IgnoreRules): IgnoreRules {
  const file = readIgnoreFile(folder);
  return file === null ? above : above.map((chain) => [{ file, parents: [] }, ...chain]);
}

/** The rules of a folder as they apply in one of its subfolders. */
export function rulesBelow(rules: IgnoreRules, name: string): IgnoreRules {
  return rules.map((chain) => chain.map(({ file, parents }) => ({ file, parents: [...parents, name] })));
}

/** The rules of a folder without the patterns that would exclude one of these paths in it. */
export function rulesAllowing(rules: IgnoreRules, paths: readonly string[]): IgnoreRules {
  return rules.map((chain) => chain.map(({ file, parents }) => ({ file: file.allowing(parents, paths), parents })));
}

/** Whether the rules of a folder exclude one of its entries. The innermost file that has a matching pattern decides. */
export function isIgnored(rules: IgnoreRules, name: string, isFolder: boolean): boolean {
  const excludes = (chain: Chain): boolean => {
    for (const { file, parents } of chain) {
      const verdict = file.excludes(parents, isFolder ? `${name}/` : name);
      if (verdict !== null) return verdict;
    }
    return false;
  };
  return name === '.git' || rules.some(excludes);
}

/** The paths on which `rulesAbove` depends. */
export function ruleFilesAbove(path: string): string[] {
  return pathsDownTo(dirname(path)).flatMap((folder) => [join(folder, IGNORE_FILE), join(folder, '.git')]);
}

export interface RulesAbove {
  readonly rules: IgnoreRules;
  /** The innermost that they exclude, of the path and the folders around it. */
  readonly ignored: string | null;
}

/**
 * The rules from the root of a project down to an absolute path. The root is the outermost folder with `.git`, so that
 * a submodule has the same rules whether it is sent alone or with its project; else that of the file system. A
 * repository below `base`, the folder in which the user works, is a part of a larger project.
 */
export function rulesAbove(path: string, isFolder: boolean, base: string): RulesAbove {
  const paths = pathsDownTo(path);
  const repository = paths.findIndex((folder) => existsSync(pathOf(join(folder, '.git'))));
  const root = repository < 0 || paths.slice(0, repository).includes(base) ? 0 : repository;

  let rules: IgnoreRules = [[]];
  let ignored: string | null = null;
  for (const inner of paths.slice(root + 1)) {
    rules = rulesIn(dirname(inner), rules);
    if (isIgnored(rules, basename(inner), isFolder || inner !== path)) ignored = inner;
    rules = rulesBelow(rules, basename(inner));
  }
  return { rules, ignored };
}

/** The rules at the target of a link; null if they exclude it. The folders around the sent `roots` do not count as that. */
export function rulesBehindLink(
  target: string,
  isFolder: boolean,
  base: string,
  roots: readonly string[],
): IgnoreRules | null {
  const { rules, ignored } = rulesAbove(target, isFolder, base);
  return ignored === null || roots.some((root) => pathBelow(ignored, root) !== null) ? rules : null;
}
