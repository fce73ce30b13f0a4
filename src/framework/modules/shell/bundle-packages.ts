/**
 * The packages that stay out of a bundle. One that a bundle would break travels as its folder, and so do all that it
 * depends on: a package must not exist twice, once in the bundle and once beside it. One that the user names as
 * external, and mete itself, must be installed on the agents.
 */
import { createHash } from 'node:crypto';
import { sep } from 'node:path';
import { invalid } from '../../../base/errors.js';
import { findPackageFolder } from '../../../base/package-folder.js';
import type { TreeEntry } from '../../task/shell/tree-entry.js';
import { type InstalledPackage, NO_PACKAGES, platformName, type SentPackages } from '../worker/sent-code.js';
import { filesOfPackage } from './package-files.js';
import { dependenciesOf, isNative, type Package, packageOf } from './package-folders.js';
import { RunTimeNames } from './run-time-names.js';

/** Nesting is this deep only if versions of packages depend on each other in a cycle. */
const MAX_NESTING = 20;
const TOP = 'node_modules/';
const NESTED = '/node_modules/';

export interface Placed {
  readonly packages: SentPackages;
  /** Of the packages that travel. */
  readonly files: readonly TreeEntry[];
  /** By folder at the top of `node_modules`, its folder on this machine; '' if it has none. */
  readonly folders: ReadonlyMap<string, string>;
}

export class BundlePackages {
  /** The folders that travel. */
  readonly travelling = new Set<string>();
  readonly adopted = new Set<string>();
  readonly runTimeNames = new RunTimeNames();
  /** By folder of `node_modules`. */
  private readonly imports = new Map<string, Package>();
  /** By folder of a package, what its code imports, whether its manifest says so or not. */
  private readonly seen = new Map<string, Map<string, string>>();
  /** By folder, the packages outside of `node_modules`, such as those of a workspace. */
  private readonly linked = new Map<string, Package>();

  /** `external`: names of packages. `own`: the folder of a package that is always bundled. */
  constructor(
    private readonly external: readonly string[],
    private readonly own = '',
  ) {}

  isExternal(name: string): boolean {
    return name === 'mete' || this.external.includes(name);
  }

  /** Takes over the packages of a bundle that is bundled again. Its imports of them stay as they are. */
  adopt(folders: ReadonlyMap<string, string>): void {
    for (const [name, folder] of folders) {
      this.adopted.add(name);
      this.import({ name, folder });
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
    for (const one of this.runTimeNames.packages()) {
      if (this.adopted.has(one.name)) continue;

      this.noteLinked(one);
      this.send(one);
      if (this.travelling.has(one.folder) || this.external.includes(one.name)) this.import(one);
    }
  }

  /** Notes that the bundle imports a package. Returns its folder of `node_modules`; a second version gets a number. */
  import(given: Package): string {
    const { name, folder } = given;
    for (let version = 1; ; version++) {
      const alias = version === 1 ? name : `${name}--${version}`;
      const known = this.imports.get(alias)?.folder ?? '';
      if (known === '') this.imports.set(alias, given);
      if (known === '' || known === folder || folder === '' || this.isExternal(name)) return alias;
    }
  }

  /** Arranges the packages as npm does: each at the top, unless another version is in its way. */
  place(): Placed {
    if (this.imports.size === 0) return { packages: NO_PACKAGES, files: [], folders: new Map() };

    const imports = [...this.imports].sort(([a], [b]) => (a < b ? -1 : 1));
    const places = new Map(imports.map(([alias, one]) => [TOP + alias, one]));
    // The loop also visits the places that it adds.
    for (const [path, { name, folder }] of places) {
      if (this.isExternal(name) || folder === '') continue;
      if (path.split(NESTED).length > MAX_NESTING) {
        throw invalid('package', name, 'its versions depend on each other in a cycle', 'run npm dedupe');
      }

      for (const [inner, wanted] of this.dependenciesOf(folder)) {
        const found = resolveIn(places, path, inner);
        const place = found === undefined ? TOP + inner : `${path}${NESTED}${inner}`;
        if (found?.folder !== wanted) places.set(place, { name: inner, folder: wanted });
      }
    }

    const installed: InstalledPackage[] = [];
    const copies = new Map<string, string>();
    for (const [path, { name, folder }] of places) {
      const hasCopy = !this.isExternal(name) && folder !== '';
      if (hasCopy) copies.set(path, folder);
      if (!hasCopy || isNative(folder)) installed.push({ name, path, folder, hasCopy });
    }

    const files = [...copies].flatMap(([path, folder]) => [...filesOfPackage(folder, path)]);
    const facts = JSON.stringify([installed, files]);
    const packages = {
      imports: imports.map(([alias]) => alias),
      installed,
      key: files.length === 0 ? '' : createHash('sha256').update(facts).digest('hex'),
      platform: platformName(),
    };
    const top = [...places].filter(([path]) => !path.includes(NESTED));
    return { packages, files, folders: new Map(top.map(([path, { folder }]) => [path.slice(TOP.length), folder])) };
  }

  private dependenciesOf(folder: string): Map<string, string> {
    const all = [...dependenciesOf(folder), ...(this.seen.get(folder) ?? [])];
    return new Map(all.sort(([a], [b]) => (a < b ? -1 : 1)));
  }
}

/** The package that Node would find from the one at `path`. */
function resolveIn(places: ReadonlyMap<string, Package>, path: string, name: string): Package | undefined {
  const outer = path.lastIndexOf(NESTED);
  const own = places.get(`${path}${NESTED}${name}`);
  return own ?? (outer < 0 ? places.get(TOP + name) : resolveIn(places, path.slice(0, outer), name));
}
