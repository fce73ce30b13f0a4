/** What is left out of a folder that is sent: `.git`, and what files called `.meteignore` name in Git's syntax. */
import { readFileSync } from 'node:fs';
import { isAbsolute, join, relative, sep } from 'node:path';
import ignore, { type Ignore } from 'ignore';
import { isMissing } from '../../../base/errors.js';
import { pathOf } from '../../../base/file-names.js';
import { decodeText } from '../../../base/text-decoder.js';

interface IgnoreFile {
  readonly folder: string;
  readonly patterns: Ignore;
}

/** The files that apply to a folder, from the outermost. */
export type IgnoreRules = readonly IgnoreFile[];

/** The path from a folder to one in it, with slashes; '' for the folder itself, and null for other paths. */
export function pathBelow(folder: string, path: string): string | null {
  const below = relative(folder, path);
  const parts = below.split(sep);
  return parts[0] === '..' || isAbsolute(below) ? null : parts.join('/');
}

/** Adds the file of a folder, if it has one. */
export function rulesIn(folder: string, outer: IgnoreRules): IgnoreRules {
  const path = join(folder, '.meteignore');
  try {
    const text = decodeText(readFileSync(pathOf(path)), { field: 'file', value: path });
    return [...outer, { folder, patterns: ignore({ ignorecase: false, allowRelativePaths: true }).add(text) }];
  } catch (error) {
    if (isMissing(error)) return outer;
    throw error;
  }
}

/** The innermost file that has a matching pattern decides. */
export function isIgnored(rules: IgnoreRules, path: string, isFolder: boolean): boolean {
  if (path.endsWith(`${sep}.git`)) return true;

  for (const { folder, patterns } of rules.toReversed()) {
    const { ignored, unignored } = patterns.test(`${pathBelow(folder, path)}${isFolder ? '/' : ''}`);
    if (ignored || unignored) return ignored;
  }
  return false;
}

/** The rules from `base` down to the parent of a folder. The user has named that, so none may exclude it. */
export function rulesAbove(folder: string, base: string): IgnoreRules {
  const below = pathBelow(base, folder);
  if (below === null || below === '') return [];

  let rules: IgnoreRules = [];
  let parent = base;
  for (const name of below.split('/')) {
    rules = rulesIn(parent, rules);
    parent = join(parent, name);
  }
  return rules.filter((file) => !isIgnored([file], folder, true));
}
