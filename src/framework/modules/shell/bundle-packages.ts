/**
 * The packages that stay out of a bundle. One that a bundle would break travels as its folder, and so do all that it
 * depends on: a package must not exist twice, once in the bundle and once beside it. One that the user names as
 * external, and mete itself, must be installed on the agents.
 */
import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { findPackageFolder } from '../../../base/package-folder.js';
import type { TreeEntry } from '../../task/shell/tree-entry.js';
import {
  OWN_FOLDER,
  platformName,
  portableOf,
  type SentIndex,
  type SentPackages,
  type Wanted,
} from '../worker/sent-code.js';
import { globalPackages, homesOf, packagesIn } from './installed-packages.js';
import { ModuleParents } from './module-parents.js';
import { NamedFiles, staysAtHome } from './named-files.js';
import { dependenciesOf, folderOf, type Package, packageOf, peerNamesOf } from './package-folders.js';
import { NESTED, PackageLayout, type Shipment, TOP } from './package-layout.js';
import { RunTimeNames, withDependencies } from './run-time-names.js';

export interface Placed {
  readonly packages: SentPackages;
  /** Of the packages and of the user's own code that travel. */
  readonly files: readonly TreeEntry[];
  /** By folder at the top of `node_modules`, its folder on this machine; '' if it has none. */
  readonly folders: ReadonlyMap<string, string>;
  /** Absent if the code can load nothing but the bundle. */
  readonly onDemand?: OnDemand | undefined;
}

export interface OnDemand {
  readonly index: SentIndex;
  /** By name, the folders of its packages. */
  readonly folders: ReadonlyMap<string, string>;
  /** With the dependencies that have not travelled; null unless the index has all. Throws MeteError INVALID_ARGUMENT. */
  shipmentOf(wanted: Wanted): Shipment | null;
}

export interface PackageOptions {
  /** The file that the bundle starts from. */
  readonly entry: string;
  /** Names of packages. */
  readonly external?: readonly string[];
  /** The folder of a package that is always bundled. */
  readonly own?: string | undefined;
  /** False: the client does not stay. */
  readonly servesOnDemand?: boolean;
}

function ownNameOf(path: string): string {
  return OWN_FOLDER + portableOf(path);
}

function isLinked(folder: string): boolean {
  return packageOf(folder + sep) === null;
}

function ownEntryOf(path: string): TreeEntry {
  const { mode, size, mtimeMs } = statSync(path);
  return { kind: 'file', name: ownNameOf(path), path, mode: mode & 0o777, bytes: size, mtimeMs };
}

export class BundlePackages {
  /** The folders that travel. */
  readonly travelling = new Set<string>();
  readonly adopted = new Set<string>();
  readonly runTimeNames: RunTimeNames;
  readonly namedFiles: NamedFiles;
  readonly parents: ModuleParents;
  readonly entry: string;
  readonly external: readonly string[];
  /** The paths for `SentPackages.placedModules`. */
  readonly placedModules = new Set<string>();
  /** False once a build has failed: a computed path may match a file that was never meant to be loaded. */
  bundlesMatches = true;
  /** Whether the user's code has an `import()` that the bundler cannot follow. */
  importsFiles = false;
  /** False for a bundle that is loaded without `useOriginalTexts`. */
  keepsTexts = true;
  /** Whether the user's code deletes from `require.cache`. */
  clearsCache = false;
  private readonly own: string;
  private readonly servesOnDemand: boolean;
  /** Of the named scripts, which may never run. So their text sends nothing ahead, unless the client does not stay. */
  private readonly ofScripts: RunTimeNames;
  private adoptedFiles: readonly TreeEntry[] = [];
  private adoptedPlaces: readonly string[] = [];
  private homes: readonly string[] = [];
  /** By name, the folders of the packages on demand. */
  private offered = new Map<string, string>();
  /** Those of them that the user's own code can name. The others are only visible to packages. */
  private visible = new Set<string>();
  /** Those of them that named scripts may need. */
  private readonly deferred = new Set<string>();
  /** By folder of such a package, the names of its peers. Each build would read all manifests again. */
  private readonly peers = new Map<string, readonly string[]>();
  /** By folder of `node_modules`. */
  private readonly imports = new Map<string, Package>();
  /** By folder of a package, what its code imports, whether its manifest says so or not. */
  private readonly seen = new Map<string, Map<string, string>>();
  /** By folder, the packages outside of `node_modules`, such as those of a workspace. */
  private readonly linked = new Map<string, Package>();

  constructor({ entry, external = [], own = '', servesOnDemand = true }: PackageOptions) {
    this.entry = entry;
    this.external = external;
    this.own = own;
    this.parents = new ModuleParents(entry);
    this.servesOnDemand = servesOnDemand;
    this.runTimeNames = new RunTimeNames(servesOnDemand);
    this.ofScripts = servesOnDemand ? new RunTimeNames(false) : this.runTimeNames;
    this.namedFiles = new NamedFiles((path, text) => this.ofScripts.note(path, text), servesOnDemand);
  }

  isExternal(name: string): boolean {
    return name === 'mete' || this.external.includes(name);
  }

  /** Takes over the packages and own files of a bundle that is bundled again. Its imports of them stay as they are. */
  adopt(folders: ReadonlyMap<string, string>, ownFiles: readonly TreeEntry[], placedModules: readonly string[]): void {
    this.adoptedFiles = ownFiles;
    this.adoptedPlaces = placedModules;
    for (const [name, folder] of folders) {
      this.adopted.add(name);
      this.noteImport({ name, folder });
    }
  }

  noteLinked(one: Package): void {
    if (one.folder !== '' && isLinked(one.folder)) this.linked.set(one.folder, one);
  }

  /** The installed or linked package that has a file. */
  ownerOf(path: string): Package | null {
    const around = [...this.linked.values()].filter(({ folder }) => path.startsWith(folder + sep));
    return packageOf(path) ?? around.sort((a, b) => b.folder.length - a.folder.length)[0] ?? null;
  }

  noteDependency(of: string, { name, folder }: Package): void {
    this.seen.set(of, (this.seen.get(of) ?? new Map<string, string>()).set(name, folder));
  }

  /** Makes a package and its dependencies travel. */
  send({ name, folder }: Package): void {
    const isKept = folder === this.own || folder === findPackageFolder();
    if (isKept || this.isExternal(name) || this.travelling.has(folder)) return;

    this.travelling.add(folder);
    for (const [inner, found] of this.dependenciesOf(folder)) this.send({ name: inner, folder: found });
  }

  /** Makes the packages travel that the code may name at run time, at places where the bundle finds them. */
  sendNamedAtRunTime(): void {
    const { runTimeNames, ofScripts } = this;
    this.findOffered();
    for (const one of [...runTimeNames.packages(), ...this.bundledPeers()]) this.sendNamed(one);

    const named = [...this.namedFiles.packages, ...(ofScripts === runTimeNames ? [] : ofScripts.packages())];
    this.deferred.clear();
    for (const one of named) {
      if (this.isOffered(one)) this.deferred.add(one.name);
      else this.sendNamed(one);
    }

    // A script that the thread of a call loads must share the packages of the bundle.
    for (const one of withDependencies(named)) {
      if (runTimeNames.reached.has(one.folder) || this.linked.has(one.folder)) this.sendNamed(one);
    }
  }

  /** The bundled packages that one on demand has as peers. Such a plugin would load a second instance of them. */
  private *bundledPeers(): Generator<Package> {
    const { reached } = this.runTimeNames;
    const bundled = [...reached].filter((folder) => !this.travelling.has(folder));
    const names = new Set(bundled.map((folder) => packageOf(folder + sep)!.name));
    if (names.size === 0) return;

    for (const plugin of this.offered.values()) {
      if (reached.has(plugin)) continue;
      if (!this.peers.has(plugin)) this.peers.set(plugin, peerNamesOf(plugin));

      for (const name of this.peers.get(plugin)!) {
        const folder = names.has(name) ? folderOf(name, plugin) : '';
        if (reached.has(folder)) yield { name, folder };
      }
    }
  }

  private sendNamed(one: Package): void {
    if (this.adopted.has(one.name)) return;

    this.noteLinked(one);
    this.send(one);
    if (this.travelling.has(one.folder) || this.external.includes(one.name)) this.noteImport(one);
  }

  /** Whether a fetch by its name gives this version. */
  private isOffered({ name, folder }: Package): boolean {
    return this.offered.get(name) === folder && (this.imports.get(name)?.folder ?? folder) === folder;
  }

  /** Where several `node_modules` have a name, those around the entry decide, and those of packages come last. */
  private findOffered(): void {
    const { entry, runTimeNames, ofScripts, namedFiles } = this;
    const isOpen = runTimeNames.reachesLoader || this.travelling.size + namedFiles.paths.size > 0;
    if (!this.servesOnDemand || !isOpen) return;

    const directories = [...runTimeNames.directories, ...ofScripts.directories].sort();
    const own = [dirname(entry), ...directories.filter(isLinked), process.cwd()];
    this.homes = homesOf(own);

    const isOffered = ([name, folder]: [string, string]): boolean =>
      name !== 'mete' && !(isLinked(folder) && staysAtHome(folder, true, entry));
    const visible = packagesIn(this.homes);
    // pnpm keeps indirect dependencies in its store.
    const stores = this.homes.map((home) => join(home, 'node_modules/.pnpm'));
    const others = packagesIn(homesOf([...directories, ...stores]).filter((home) => !this.homes.includes(home)));

    this.visible = new Set(visible.keys());
    this.offered = new Map([...globalPackages(), ...others, ...visible].filter(isOffered));
  }

  /** Notes that the bundle imports a package. Returns its folder of `node_modules`; a second version gets a number. */
  noteImport(given: Package): string {
    const { name, folder } = given;
    for (let version = 1; ; version++) {
      const alias = version === 1 ? name : `${name}--${version}`;
      const known = this.imports.get(alias)?.folder ?? '';
      if (known === '') this.imports.set(alias, given);
      if (known === '' || known === folder || folder === '' || this.isExternal(name)) return alias;
    }
  }

  place(): Placed {
    const imports = [...this.imports].sort(([a], [b]) => (a < b ? -1 : 1));
    const places = new Map(imports.map(([alias, one]) => [TOP + alias, one]));
    for (const one of this.namedFiles.packages.filter((named) => !this.isOffered(named))) {
      const taken = places.get(TOP + one.name)?.folder ?? this.offered.get(one.name) ?? one.folder;
      const isFree = taken === one.folder || this.isExternal(one.name);
      places.set(isFree ? TOP + one.name : ownNameOf(one.home) + NESTED + one.name, one);
    }
    const wanted = [...places.keys()];

    const offer = (names: Iterable<string>): void => {
      for (const name of names) {
        const folder = this.offered.get(name);
        if (folder !== undefined && !places.has(TOP + name)) places.set(TOP + name, { name, folder });
      }
    };

    // The visible packages get their places first, so that their names mean the versions of the project.
    offer(this.visible);
    const layout = new PackageLayout(places, this);
    const sent = layout.withDependencies(wanted);
    offer(this.offered.keys());

    const { installed, incomplete, files: packageFiles } = layout.shipmentOf(sent);
    const ownFiles = [...this.adoptedFiles, ...[...this.namedFiles.paths].sort().map(ownEntryOf)];
    const files = [...packageFiles, ...ownFiles];

    const ownPaths = ownFiles.map(({ name }) => name.slice(OWN_FOLDER.length));
    const onDemand = this.onDemand(layout, sent, ownPaths);
    const facts = JSON.stringify([installed, files, onDemand?.index, [...this.offered]]);
    const packages: SentPackages = {
      imports: imports.map(([alias]) => alias),
      installed,
      incomplete,
      ownFiles: ownPaths,
      linked: [...this.offered].flatMap(([name, folder]) =>
        isLinked(folder) && !this.travelling.has(folder) ? [[portableOf(folder), name] as const] : [],
      ),
      key: files.length === 0 && onDemand === undefined ? '' : createHash('sha256').update(facts).digest('hex'),
      platform: platformName(),
      placedModules: [...this.adoptedPlaces, ...[...this.placedModules].sort().map(portableOf)],
    };

    const top = [...sent].filter((path) => !path.includes(NESTED));
    const folders = new Map(top.map((path) => [path.slice(TOP.length), places.get(path)!.folder]));
    return { packages, files, folders, onDemand };
  }

  /** `sent`: the places of the packages that travel at once. */
  private onDemand(
    layout: PackageLayout,
    sent: ReadonlySet<string>,
    ownFiles: readonly string[],
  ): OnDemand | undefined {
    const { offered, namedFiles } = this;
    const late = new Map([...namedFiles.lateFiles].sort().map((path) => [portableOf(path), path]));
    // The hooks also guard the project in threads, forks and computed loads.
    const needsHooks = this.servesOnDemand && this.runTimeNames.reachesLoader;
    if (!needsHooks && offered.size + ownFiles.length + late.size === 0) return undefined;

    // Code that lists `node_modules` may open all, and a linked package that no manifest names may be private.
    const declared = this.runTimeNames.declared();
    const index: SentIndex = {
      names: [...offered.keys()],
      unlisted: [...offered].flatMap(([name, folder]) => (isLinked(folder) && !declared.has(name) ? [name] : [])),
      homes: this.homes.map((home) => `${portableOf(home)}/`),
      ownFiles,
      lateFiles: [...late.keys()],
      scripts: [...namedFiles.started].sort().map((path) => [portableOf(path), namedFiles.packagesOf(path)]),
      ofPrograms: [...this.deferred].sort(),
    };

    const shipmentOf = ({ names, files: paths }: Wanted): Shipment | null => {
      if (!names.every((name) => offered.has(name)) || !paths.every((path) => late.has(path))) return null;

      const places = [...layout.withDependencies(names.map((name) => TOP + name))];
      const { files, ...more } = layout.shipmentOf(places.filter((path) => !sent.has(path)));
      return { files: [...files, ...paths.map((path) => ownEntryOf(late.get(path)!))], ...more };
    };
    return { index, folders: offered, shipmentOf };
  }

  dependenciesOf(folder: string): Map<string, string> {
    const all = [...dependenciesOf(folder), ...(this.seen.get(folder) ?? [])];
    return new Map(all.sort(([a], [b]) => (a < b ? -1 : 1)));
  }
}
