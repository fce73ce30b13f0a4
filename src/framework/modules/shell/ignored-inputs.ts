/** Applies `.meteignore` to the inputs of a module: as with `--file`, its rules hold inside a folder that is named. */
import { realpathSync } from 'node:fs';
import { basename, dirname, relative, resolve } from 'node:path';
import { counted } from '../../../base/counted.js';
import { invalid } from '../../../base/errors.js';
import { nameOf, pathOf } from '../../../base/file-names.js';
import { orElse } from '../../../base/or-else.js';
import { isIgnored, pathBelow, type RulesAbove, rulesAbove, rulesIn } from '../../task/shell/ignore-rules.js';

export type Warn = (text: string) => void;

/** An absolute path, and the one that its links lead to. */
function bothPathsOf(path: string): string[] {
  const real = orElse(() => nameOf(realpathSync.native(pathOf(path), 'buffer')), path);
  return real === path ? [path] : [path, real];
}

/** The ignored ones of some files. The folder `named` and those around it do not count as ignored. */
function ignoredOf(files: readonly string[], named: string): string[] {
  const roots = bothPathsOf(resolve(named));
  const folders = new Map<string, RulesAbove>();

  const excludes = (path: string): boolean => {
    const folder = dirname(path);
    if (!folders.has(folder)) {
      const above = rulesAbove(folder, true, process.cwd());
      folders.set(folder, { ...above, rules: rulesIn(folder, above.rules) });
    }

    const { rules, ignored } = folders.get(folder)!;
    const isInIgnored = ignored !== null && roots.every((root) => pathBelow(ignored, root) === null);
    return isInIgnored || isIgnored(rules, basename(path), false);
  };
  return files.filter((file) => bothPathsOf(file).some(excludes)).sort();
}

function listed([first = '', ...others]: readonly string[]): string {
  return relative('.', first) + (others.length === 0 ? '' : ` and ${counted(others.length, 'more input')}`);
}

/** The files of a folder that may be sent. Throws MeteError INVALID_ARGUMENT if the rules leave none. */
export function withoutIgnored(files: string[], folder: string, warn: Warn): string[] {
  const ignored = new Set(ignoredOf(files, folder));
  if (ignored.size === 0) return files;
  if (ignored.size === files.length) {
    throw invalid('input', folder, '.meteignore names all files in it', 'name the files, or a pattern for them');
  }

  warn(`skipped ${listed([...ignored])}, which .meteignore names`);
  return files.filter((file) => !ignored.has(file));
}

/** A pattern names its files, whether a shell expands it or mete. But the user may not expect all that it matches. */
export function warnOfIgnored(matches: readonly string[], warn: Warn): void {
  const ignored = ignoredOf(matches, '.');
  if (ignored.length > 0) warn(`the pattern sends ${listed(ignored)}, despite .meteignore`);
}
