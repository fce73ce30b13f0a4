/**
 * The dependencies of the user's project that code names only at run time, such as the locale of a library or the
 * transport of a logger. No bundler can follow such a name, so threads fetch them on demand. Those that the code
 * mentions travel at once.
 */
import { dirname } from 'node:path';
import { orElse } from '../../../base/or-else.js';
import { findPackageFolder } from '../../../base/package-folder.js';
import { MIB } from '../../../base/size.js';
import { latePackages, resolvesLate } from './late-imports.js';
import { filesOfPackage } from './package-files.js';
import { dependenciesOf, folderOf, type Package, packageOf, projectAround } from './package-folders.js';

/** A larger dependency never travels on a guess. */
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

/** Code that a thread or fork runs may come with the option `files`, and import any dependency. */
const STARTS_CODE = /\bnew (?:\w+\.)?Worker\(|\bfork\)?\(/;
/** A load by a computed path, which may lead to such code, too. */
const COMPUTED_PATH = new RegExp(String.raw`${LOAD}\s*(?:\x60\.[^\x60]*\$\{|(['"])\.[^'"]*\1\s*\+)`);

/** Code that builds a path into `node_modules` looks for packages by itself, so no hook can fetch them. */
const SEARCHES = /[[,+]\s*['"`][./]*node_modules['"`/]/;
/** Programs other than forks have no hooks. */
const STARTS_PROGRAMS = /['"`](?:node:)?child_process['"`]/;

/** Packages with all that they depend on. */
function withDependencies(packages: readonly Package[]): Package[] {
  const names = new Map(packages.map(({ name, folder }) => [folder, name]));
  for (const one of names.keys()) for (const [name, folder] of dependenciesOf(one)) names.set(folder, name);
  return [...names].map(([folder, name]) => ({ name, folder }));
}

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
  /** By directory, the project around it. Finding that reads a manifest in each folder on the way. */
  private readonly projects = new Map<string, string | null>();
  /** The folders of the installed packages whose code the bundler has reached. */
  private readonly reached = new Set<string>();
  /** Whose code computes the whole name of a package. */
  private readonly computing = new Set<'project' | 'package'>();
  /** Whether the project runs code that the bundler cannot see. */
  private runsUnseenCode = false;
  private mayBypassHooks = false;
  /** Whether an `import` may name a package at run time, not only a `require`. */
  hasImports = false;

  /** `servesOnDemand` false: the client does not stay, so likely packages travel at once. */
  constructor(private readonly servesOnDemand: boolean) {}

  note(path: string, text: string): void {
    const owner = packageOf(path);
    if (owner !== null) this.reached.add(owner.folder);
    const project = owner === null ? this.projectOf(dirname(path)) : null;
    if (project !== null && project === findPackageFolder()) return;

    for (const load of text.matchAll(COMPUTED)) {
      WITHIN.lastIndex = load.index + load[0].length;
      const [, name] = WITHIN.exec(text) ?? [];
      this.hasImports ||= name === undefined && load[0].startsWith('import');
      if (name === undefined) this.computing.add(owner === null ? 'project' : 'package');
      else this.certain.set(folderOf(name, dirname(path)), name);
    }
    this.mayBypassHooks ||= SEARCHES.test(text) || STARTS_PROGRAMS.test(text);
    if (owner !== null) return;

    const startsCode = STARTS_CODE.test(text);
    if (startsCode || COMPUTED_PATH.test(text)) {
      this.runsUnseenCode = true;
      this.hasImports ||= startsCode || /\bimport\(/.test(text);
    }

    if (resolvesLate(text)) for (const { name, folder } of latePackages(path, text)) this.certain.set(folder, name);
    if (project === null) return;

    const mentions = this.mentions.get(project) ?? new Set();
    for (const [, name] of text.matchAll(MENTION)) mentions.add(name!);
    this.mentions.set(project, mentions);
  }

  /** Those that travel at once. */
  *packages(): Generator<Package> {
    for (const [folder, name] of this.certain) if (folder !== '') yield { name, folder };
    if (this.computing.size === 0) return;

    for (const [project, mentions] of this.mentions) {
      const needed = dependenciesOf(project);
      for (const [name, folder] of dependenciesOf(project, true)) {
        if (mentions.has(name) || (needed.has(name) && this.isLikely(folder))) yield { name, folder };
      }

      // A plugin that arrives later must share its dependencies with the bundle.
      const plugins = this.onDemand().filter(({ name, folder }) => needed.has(name) && !this.reached.has(folder));
      yield* withDependencies(plugins).filter(({ folder }) => this.reached.has(folder));
    }
  }

  /** Those that a thread may fetch. A linked package is the user's, and may be private. */
  onDemand(): Package[] {
    if (!this.servesOnDemand || (this.computing.size === 0 && !this.runsUnseenCode)) return [];

    return [...this.mentions.keys()]
      .sort()
      .flatMap((project) => [...dependenciesOf(project, true)])
      .map(([name, folder]) => ({ name, folder }))
      .filter(({ name, folder }) => name !== 'mete' && packageOf(`${folder}/`) !== null);
  }

  private projectOf(directory: string): string | null {
    if (!this.projects.has(directory)) this.projects.set(directory, projectAround(directory));
    return this.projects.get(directory) ?? null;
  }

  /** A plugin is a dependency that nothing imports. One that the project imports and also names must not exist twice. */
  private isLikely(folder: string): boolean {
    const mustGuess = !this.servesOnDemand || this.mayBypassHooks;
    const isCandidate = this.reached.has(folder) ? this.computing.has('project') : mustGuess;
    return isCandidate && packageOf(`${folder}/`) !== null && orElse(() => isSmall(folder), false);
  }
}
