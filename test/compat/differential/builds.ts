/** The builds that are compared: what `mete/allocator` exports in each, and the conversion of values between them. */
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import * as current from '../../../src/library/allocator.js';
import { isResources } from './text.js';

type Library = typeof current;
type Resources = current.Resources;

export class Build {
  /** A value is converted once, so that arguments which share an object share one in each build. */
  private readonly converted = new WeakMap<Resources, Resources>();

  constructor(readonly library: Library) {}

  /** A copy of plain data in which all `Resources` are this build's. `replace` gets all other class instances. */
  adopt<T>(value: T, replace: (instance: object) => unknown = (instance) => instance): T {
    const copy = (part: unknown): unknown => {
      if (typeof part !== 'object' || part === null) return part;
      if (isResources(part)) return this.resourcesOf(part);
      if (Array.isArray(part)) return part.map(copy);
      if (part instanceof Map) return new Map([...part].map(([key, item]) => [key, copy(item)]));
      if (Object.getPrototypeOf(part) !== Object.prototype) return replace(part);
      return Object.fromEntries(Object.entries(part).map(([key, item]) => [key, copy(item)]));
    };
    return copy(value) as T;
  }

  private resourcesOf(resources: Resources): Resources {
    let own = this.converted.get(resources);
    if (own === undefined) {
      const { Resources, describe } = this.library;
      own = Resources.of(resources.lots.map((lot) => ({ ...lot, descriptor: describe(lot.descriptor) })));
      this.converted.set(resources, own);
    }
    return own;
  }
}

export const CURRENT = new Build(current);

/** The build in a checkout or an installed package. */
export async function loadBuild(folder: string): Promise<Build> {
  const file = join(resolve(folder), 'dist', 'src', 'library', 'allocator.js');
  return new Build((await import(pathToFileURL(file).href)) as Library);
}
