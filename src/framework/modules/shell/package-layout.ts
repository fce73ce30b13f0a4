/** Arranges packages as npm does: each at the top of `node_modules`, unless another version is in its way. */
import { invalid } from '../../../base/errors.js';
import type { TreeEntry } from '../../task/shell/tree-entry.js';
import { type InstalledPackage, portableOf, type SentPackages } from '../worker/sent-code.js';
import { filesOfPackage, hasSecrets } from './package-files.js';
import { isNative, type Package } from './package-folders.js';

/** Nesting is this deep only if versions of packages depend on each other in a cycle. */
const MAX_NESTING = 20;
export const TOP = 'node_modules/';
export const NESTED = '/node_modules/';

export interface Shipment extends Pick<SentPackages, 'installed' | 'incomplete'> {
  readonly files: readonly TreeEntry[];
}

interface Graph {
  isExternal(name: string): boolean;
  dependenciesOf(folder: string): ReadonlyMap<string, string>;
}

/** A place never changes, so packages that are sent later fit among the earlier ones. */
export class PackageLayout {
  constructor(
    readonly places: Map<string, Package>,
    private readonly graph: Graph,
  ) {}

  /** Places, and those of all their dependencies. Throws MeteError INVALID_ARGUMENT. */
  withDependencies(start: Iterable<string>): Set<string> {
    const paths = new Set(start);

    // The loop also visits the places that it adds.
    for (const path of paths) {
      const one = this.places.get(path)!;
      if (!this.hasCopy(one)) continue;
      if (path.split(NESTED).length > MAX_NESTING) {
        throw invalid('package', one.name, 'its versions depend on each other in a cycle', 'run npm dedupe');
      }

      for (const [name, folder] of this.graph.dependenciesOf(one.folder)) {
        const found = this.resolve(path, name);
        const place = (this.places.get(found)?.folder ?? folder) === folder ? found : `${path}${NESTED}${name}`;
        this.places.set(place, { name, folder });
        paths.add(place);
      }
    }
    return paths;
  }

  /** Throws MeteError INVALID_ARGUMENT. */
  shipmentOf(paths: Iterable<string>): Shipment {
    const all = Array.from(paths, (path): InstalledPackage => {
      const { name, folder } = this.places.get(path)!;
      return { name, path, folder, hasCopy: this.hasCopy({ name, folder }) };
    });

    const files = all.flatMap(({ path, folder, hasCopy }) => (hasCopy ? [...filesOfPackage(folder, path)] : []));
    return {
      files,
      incomplete: all.flatMap(({ path, folder }) => (hasSecrets(path) ? [[portableOf(folder), path] as const] : [])),
      installed: all.filter(({ folder, hasCopy }) => !hasCopy || isNative(folder)),
    };
  }

  private hasCopy({ name, folder }: Package): boolean {
    return folder !== '' && !this.graph.isExternal(name);
  }

  /** The place at which Node would find a package from the one at `path`; else its place at the top. */
  private resolve(path: string, name: string): string {
    const own = `${path}${NESTED}${name}`;
    if (this.places.has(own)) return own;

    const outer = path.lastIndexOf(NESTED);
    return outer < 0 ? TOP + name : this.resolve(path.slice(0, outer), name);
  }
}
