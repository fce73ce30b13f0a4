/**
 * With copies, the own folder lies over the agent's files, for reads, writes and listings alike. A sent file is always
 * its copy. Any other path is the agent's, unless only the own folder has it, or the folder in which it is created.
 * All functions must run within `withRealPaths`.
 */
import fs, { type Dirent } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { orElse } from '../../../base/or-else.js';

/** What `readdir` lists. */
export type Listed = string | Buffer | Dirent;

function nameIn(folder: string, one: Listed): string {
  return one instanceof fs.Dirent ? relative(folder, join(parentOf(one) ?? folder, String(one.name))) : String(one);
}

/** Node has renamed the field in version 20.12. */
function parentOf(entry: { readonly parentPath?: string; readonly path?: string }): string | undefined {
  return entry.parentPath ?? entry.path;
}

/** The outermost part of a path that the agent lacks; the path itself if it exists. */
function firstMissing(path: string): string {
  return fs.existsSync(dirname(path)) ? path : firstMissing(dirname(path));
}

export class OwnCopies {
  constructor(
    private readonly ownFolder: string,
    readonly sent: ReadonlySet<string>,
  ) {}

  copyOf(path: string): string {
    return this.ownFolder + path;
  }

  /** Null: the path is the agent's. */
  find(path: string): string | null {
    const copy = this.copyOf(path);
    return this.sent.has(path) || (fs.existsSync(copy) && !fs.existsSync(path)) ? copy : null;
  }

  /** For a path that may be created. */
  findTarget(path: string): string | null {
    return this.find(path) ?? (this.find(dirname(path)) === null ? null : this.copyOf(path));
  }

  /** For a recursive `mkdir`. It creates real folders where it may, since programs and native code see only those. */
  findTree(path: string): string | null {
    const next = firstMissing(path);
    const isWritable = orElse(
      () => fs.accessSync(fs.existsSync(next) ? next : dirname(next), fs.constants.W_OK) === undefined,
      false,
    );
    return isWritable || this.find(next) === null ? null : this.copyOf(path);
  }

  /** Programs may create whole trees in `codeFolders`. Elsewhere, a missing path may be one of another machine. */
  isCopyForPrograms(path: string, codeFolders: readonly string[]): boolean {
    const isBesideCode = codeFolders.some((folder) => `${path}/`.startsWith(`${folder}/`));
    if (isBesideCode) return this.find(path) !== null || this.find(firstMissing(path)) !== null;

    return this.find(path) !== null && orElse(() => fs.statSync(this.copyOf(path)).isFile(), false);
  }

  /** The copy of a folder that the agent has, too; else null. */
  twinOf(path: string): string | null {
    const copy = this.copyOf(path);
    return fs.existsSync(`${copy}/`) && fs.existsSync(path) ? copy : null;
  }

  /** Completes what `readdir` has found at the place to which `folder` leads. `given`: its arguments. */
  listing(folder: string, given: readonly [path: string, options: unknown], found: readonly Listed[]): Listed[] {
    const copy = this.copyOf(folder);
    if (!fs.existsSync(copy)) return [...found];

    const real = this.twinOf(folder) === null ? [] : found;
    const all = new Map(real.map((one) => [nameIn(folder, one), one]));
    for (const name of all.keys()) if (this.sent.has(join(folder, name))) all.delete(name);

    for (const one of fs.readdirSync(copy, given[1] as never) as Listed[]) {
      const name = nameIn(copy, one);
      const parent = join(given[0], dirname(name));
      if (one instanceof fs.Dirent)
        Object.assign(one, { parentPath: parent }, Object.hasOwn(one, 'path') && { path: parent });
      if (!all.has(name)) all.set(name, one);
    }
    return [...all.keys()].sort().map((name) => all.get(name)!);
  }
}
