/**
 * The packages that code names only at run time, such as the locale of a library or the transport of a logger. No bundler
 * can follow such a name, so threads fetch them on demand. The text of the code only suggests which to send ahead.
 */
import { dirname, join, sep } from 'node:path';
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

/** Every way to a loader or a package that the bundler does not follow. Code without one needs no hooks, which cost each thread time. */
const REACHES_LOADER = [
  /\b(?:require\b|import\s*(?=\())(?!\s*\(\s*(?:'[^'\n]*'|"[^"\n]*")\s*\))/,
  /\bimport\.meta\b(?!\.(?:url|dirname|filename)\b)|\bmodule(?:\[|\.constructor\b)|\bgetBuiltinModule\b/,
  /['"`](?:node:)?(?:module|worker_threads|child_process|cluster)['"`]/,
  /['"`/]node_modules['"`/]/,
];

/** Programs other than forks have no hooks. */
const STARTS_PROGRAMS = /['"`](?:node:)?child_process['"`]/;

/** Packages with all that they depend on. */
export function withDependencies(packages: readonly Package[]): Package[] {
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

export function isOfMete(path: string): boolean {
  const library = findPackageFolder();
  return library !== null && ['src', 'dist'].some((name) => path.startsWith(join(library, name, sep)));
}

export class RunTimeNames {
  /** By folder, the packages that the user's code is known to load. */
  private readonly certain = new Map<string, string>();
  /** By folder of a project, the strings in its code that may name a package. */
  private readonly mentions = new Map<string, Set<string>>();
  /** By directory, the project around it. Finding that reads a manifest in each folder on the way. */
  private readonly projects = new Map<string, string | null>();
  /** The folders of the installed packages whose code the bundler has reached. */
  readonly reached = new Set<string>();
  /** Whose code computes the whole name of a package. */
  private readonly computing = new Set<'project' | 'package'>();
  /** Those of all files that the bundler has reached. */
  readonly directories = new Set<string>();
  reachesLoader = false;
  private startsPrograms = false;

  /** `servesOnDemand` false: the client does not stay, so likely packages travel at once. */
  constructor(private readonly servesOnDemand: boolean) {}

  note(path: string, text: string): void {
    if (isOfMete(path)) return;

    const owner = packageOf(path);
    if (owner !== null) this.reached.add(owner.folder);
    const project = owner === null ? this.projectOf(dirname(path)) : null;
    if (project !== null && project === findPackageFolder()) return;

    this.directories.add(dirname(path));
    this.reachesLoader ||= REACHES_LOADER.some((pattern) => pattern.test(text));

    for (const load of text.matchAll(COMPUTED)) {
      WITHIN.lastIndex = load.index + load[0].length;
      const [, name] = WITHIN.exec(text) ?? [];
      if (name === undefined) this.computing.add(owner === null ? 'project' : 'package');
      else this.certain.set(folderOf(name, dirname(path)), name);
    }
    this.startsPrograms ||= STARTS_PROGRAMS.test(text);
    if (owner !== null) return;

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
      const plugins = Array.from(this.servesOnDemand ? needed : [], ([name, folder]) => ({ name, folder })).filter(
        ({ name, folder }) => name !== 'mete' && !this.reached.has(folder),
      );
      yield* withDependencies(plugins).filter(({ folder }) => this.reached.has(folder));
    }
  }

  /** The packages that the manifests of the projects name. */
  declared(): Set<string> {
    return new Set([...this.mentions.keys()].flatMap((project) => [...dependenciesOf(project, true).keys()]));
  }

  private projectOf(directory: string): string | null {
    if (!this.projects.has(directory)) this.projects.set(directory, projectAround(directory));
    return this.projects.get(directory) ?? null;
  }

  /** A plugin is a dependency that nothing imports. One that the project imports and also names must not exist twice. */
  private isLikely(folder: string): boolean {
    const mustGuess = !this.servesOnDemand || this.startsPrograms;
    const isCandidate = this.reached.has(folder) ? this.computing.has('project') : mustGuess;
    return isCandidate && packageOf(`${folder}/`) !== null && orElse(() => isSmall(folder), false);
  }
}
