/**
 * The packages that stay out of a bundle. One that a bundle would break travels as its folder, and so do all that it
 * depends on: a package must not exist twice, once in the bundle and once beside it. One that the user names as
 * external, and mete itself, must be installed on the agents.
 */
import { createHash } from 'node:crypto';
import { statSync } from 'node:fs';
import { dirname, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { findPackageFolder } from '../../../base/package-folder.js';
import type { TreeEntry } from '../../task/shell/tree-entry.js';
import { NO_PACKAGES, OWN_FOLDER, platformName, portablePath, type SentPackages } from '../worker/sent-code.js';
import { NamedFiles } from './named-files.js';
import { dependenciesOf, type Package, packageOf } from './package-folders.js';
import { NESTED, PackageLayout, type Shipment, TOP } from './package-layout.js';
import { RunTimeNames } from './run-time-names.js';

export interface Placed {
  readonly packages: SentPackages;
  /** Of the packages and of the user's own code that travel. */
  readonly files: readonly TreeEntry[];
  /** By folder at the top of `node_modules`, its folder on this machine; '' if it has none. */
  readonly folders: ReadonlyMap<string, string>;
  /** Absent if no thread will fetch a package. */
  readonly onDemand?: OnDemand | undefined;
}

export interface OnDemand {
  readonly names: readonly string[];
  /** Whether an `import` may need them, not only a `require`. */
  readonly hasImports: boolean;
  /** One of them, with the dependencies that have not travelled. Throws MeteError INVALID_ARGUMENT. */
  shipmentOf(name: string): Shipment;
}

function ownNameOf(path: string): string {
  return OWN_FOLDER + portablePath(pathToFileURL(path).href);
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
  readonly namedFiles = new NamedFiles((path, text) => this.runTimeNames.note(path, text));
  /** The paths for `SentPackages.placedModules`. */
  readonly placedModules = new Set<string>();
  /** False once a build has failed: a computed path may match a file that was never meant to be loaded. */
  bundlesMatches = true;
  /** Whether the user's code has an `import()` that the bundler cannot follow. */
  importsFiles = false;
  /** Whether the user's code deletes from `require.cache`. */
  clearsCache = false;
  private adoptedFiles: readonly TreeEntry[] = [];
  /** By folder of `node_modules`. */
  private readonly imports = new Map<string, Package>();
  /** By folder of a package, what its code imports, whether its manifest says so or not. */
  private readonly seen = new Map<string, Map<string, string>>();
  /** By folder, the packages outside of `node_modules`, such as those of a workspace. */
  private readonly linked = new Map<string, Package>();

  /** `external`: names of packages. `own`: the folder of a package that is always bundled. */
  constructor(
    readonly external: readonly string[],
    private readonly own = '',
    servesOnDemand = true,
  ) {
    this.runTimeNames = new RunTimeNames(servesOnDemand);
  }

  isExternal(name: string): boolean {
    return name === 'mete' || this.external.includes(name);
  }

  /** Takes over the packages and own files of a bundle that is bundled again. Its imports of them stay as they are. */
  adopt(folders: ReadonlyMap<string, string>, ownFiles: readonly TreeEntry[]): void {
    this.adoptedFiles = ownFiles;
    for (const [name, folder] of folders) {
      this.adopted.add(name);
      this.noteImport({ name, folder });
    }
  }

  noteLinked(one: Package): void {
    if (one.folder !== '' && packageOf(one.folder + sep) === null) this.linked.set(one.folder, one);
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
    for (const one of [...this.namedFiles.packages, ...this.runTimeNames.packages()]) {
      if (this.adopted.has(one.name)) continue;

      this.noteLinked(one);
      this.send(one);
      if (this.travelling.has(one.folder) || this.external.includes(one.name)) this.noteImport(one);
    }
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
    for (const one of this.namedFiles.packages) {
      const isFree = (places.get(TOP + one.name) ?? one).folder === one.folder || this.isExternal(one.name);
      places.set(isFree ? TOP + one.name : ownNameOf(one.home) + NESTED + one.name, one);
    }
    const wanted = [...places.keys()];

    // Packages on demand get their places first, so that their names mean the versions of the project.
    const later = this.runTimeNames.onDemand();
    for (const one of later) if (!places.has(TOP + one.name)) places.set(TOP + one.name, one);

    const ownFiles = [...this.adoptedFiles, ...[...this.namedFiles.paths].sort().map(ownEntryOf)];
    const placedModules = [...this.placedModules].sort().map((path) => portablePath(pathToFileURL(path).href));
    if (places.size + ownFiles.length === 0) {
      return { packages: { ...NO_PACKAGES, placedModules }, files: [], folders: new Map() };
    }

    const layout = new PackageLayout(places, this);
    const sent = layout.withDependencies(wanted);
    const { installed, files: packageFiles } = layout.shipmentOf(sent);
    const files = [...packageFiles, ...ownFiles];

    const { hasImports } = this.runTimeNames;
    const facts = JSON.stringify([installed, files, later, hasImports]);
    const packages: SentPackages = {
      imports: imports.map(([alias]) => alias),
      installed,
      ownFiles: ownFiles.map(({ name, path }) => [name.slice(OWN_FOLDER.length), statSync(dirname(path)).ino]),
      key: files.length + later.length === 0 ? '' : createHash('sha256').update(facts).digest('hex'),
      platform: platformName(),
      placedModules,
    };
    const onDemand: OnDemand = {
      names: later.map(({ name }) => name).filter((name) => !sent.has(TOP + name)),
      hasImports,
      shipmentOf: (name) =>
        layout.shipmentOf([...layout.withDependencies([TOP + name])].filter((path) => !sent.has(path))),
    };

    const top = [...places].filter(([path]) => !path.includes(NESTED));
    const folders = new Map(top.map(([path, { folder }]) => [path.slice(TOP.length), folder]));
    return { packages, files, folders, onDemand: later.length === 0 ? undefined : onDemand };
  }

  dependenciesOf(folder: string): Map<string, string> {
    const all = [...dependenciesOf(folder), ...(this.seen.get(folder) ?? [])];
    return new Map(all.sort(([a], [b]) => (a < b ? -1 : 1)));
  }
}
