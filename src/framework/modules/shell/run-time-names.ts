/**
 * The dependencies of the user's project that code names only at run time, such as the locale of a library or the
 * transport of a logger. No bundler can follow such a name, so those that it may mean travel as their folders.
 */
import { dirname } from 'node:path';
import { orElse } from '../../../base/or-else.js';
import { findPackageFolder } from '../../../base/package-folder.js';
import { MIB } from '../../../base/size.js';
import { latePackages, resolvesLate } from './late-imports.js';
import { filesOfPackage } from './package-files.js';
import { dependenciesOf, folderOf, type Package, packageOf, projectAround } from './package-folders.js';

/** A larger dependency travels only if the code mentions it. Otherwise any logger would send a whole web framework. */
const MAX_GUESSED_FILES = 2000;
const MAX_GUESSED_BYTES = 16 * MIB;

const NAME = String.raw`((?:@[\w.-]{1,214}\/)?\w[\w.-]{0,214})`;
const LOAD = String.raw`(?:(?<![\w$.])(?:\w{0,20}[rR]equire(?<!createRequire)|import)|(?:require|import\.meta|\))\.resolve)\(`;

/** A load whose argument is no literal, and does not begin as a path. */
const COMPUTED = new RegExp(String.raw`${LOAD}(?!\s*(?:(['"\x60])(?:[./]|[\w@.:/-]*\1\s*[,)])|\)))`, 'g');
/** What follows such a load if only the file within a package is computed. */
const WITHIN = new RegExp(String.raw`\s*['"\x60]${NAME}\/`, 'y');
/** A string that begins as the name of a package, outside of an import that the bundler follows. */
const MENTION = new RegExp(String.raw`['"\x60](?<!(?:from|import|require)[ (]?.)${NAME}['"\x60/]`, 'g');

/** Whether a package is within the limits, with all that it depends on. */
function isSmall(folder: string): boolean {
  const folders = new Set([folder]);
  let files = 0;
  let total = 0;

  for (const one of folders) {
    for (const { bytes } of filesOfPackage(one, 'node_modules/package')) {
      total += bytes;
      if (++files > MAX_GUESSED_FILES || total > MAX_GUESSED_BYTES) return false;
    }
    for (const inner of dependenciesOf(one).values()) folders.add(inner);
  }
  return true;
}

export class RunTimeNames {
  /** By folder, the packages that the user's code is known to load. */
  private readonly certain = new Map<string, string>();
  /** By folder of a project, the strings in its code that may name a package. */
  private readonly mentions = new Map<string, Set<string>>();
  /** The folders of the installed packages whose code the bundler has reached. */
  private readonly reached = new Set<string>();
  /** Whose code computes the whole name of a package. */
  private readonly computing = new Set<'project' | 'package'>();

  note(path: string, text: string): void {
    const owner = packageOf(path);
    if (owner !== null) this.reached.add(owner.folder);
    const project = owner === null ? projectAround(dirname(path)) : null;
    if (project !== null && project === findPackageFolder()) return;

    for (const load of text.matchAll(COMPUTED)) {
      WITHIN.lastIndex = load.index + load[0].length;
      const [, name] = WITHIN.exec(text) ?? [];
      if (name === undefined) this.computing.add(owner === null ? 'project' : 'package');
      else this.certain.set(folderOf(name, dirname(path)), name);
    }
    if (owner !== null) return;

    if (resolvesLate(text)) for (const { name, folder } of latePackages(path, text)) this.certain.set(folder, name);
    if (project === null) return;

    const mentions = this.mentions.get(project) ?? new Set();
    for (const [, name] of text.matchAll(MENTION)) mentions.add(name!);
    this.mentions.set(project, mentions);
  }

  *packages(): Generator<Package> {
    for (const [folder, name] of this.certain) if (folder !== '') yield { name, folder };
    if (this.computing.size === 0) return;

    for (const [project, mentions] of this.mentions) {
      const needed = dependenciesOf(project);
      for (const [name, folder] of dependenciesOf(project, true)) {
        if (mentions.has(name) || (needed.has(name) && this.isLikely(folder))) yield { name, folder };
      }
    }
  }

  /** A plugin of a package is a dependency that nothing imports. A linked package is the user's, and may be private. */
  private isLikely(folder: string): boolean {
    if (packageOf(`${folder}/`) === null || (this.reached.has(folder) && !this.computing.has('project'))) return false;
    return orElse(() => isSmall(folder), false);
  }
}
