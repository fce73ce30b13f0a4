/**
 * Whether the user's code needs its own folder to be the working directory, rather than sent paths outside of it.
 *
 * An agent cannot give both, since nothing can be placed above a sandbox. Only code that creates files can tell a mirror
 * from the working directory, and only code that leaves its folder needs the mirror.
 */
import { dirname, resolve, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { pathsDownTo } from '../../task/shell/ignore-rules.js';
import { portablePath } from '../worker/sent-code.js';

const WRITES =
  /\b(?:(?:write|append|copy|to)File|createWriteStream|mkdir|mkdtemp|renameSync|cpSync|child_process|execa)/;
/** The client resolves these paths: those of imports, and of the option `files`. */
const OF_CLIENT = /\b(?:from|import)\s*['"][^'"\n]*|\bfiles:\s*\[['"][^\]()]*/g;
/** Steps to a parent folder that follow each other, in one string or as arguments. */
const STEPS_UP = /(?:(?<=['"`/])\.\.['"`/][\s,'"`/]*|\bdirname\((?!(?:\w+\.)?fileURLToPath|__filename)(?:\w+\.)?)+/g;

export class WrittenFolder {
  private writes = false;
  /** The folders of the files, and those above that they name. */
  private readonly reached = new Set<string>();

  /** Call it for each of the user's scripts. */
  note(path: string, text: string, usesPlace: boolean): void {
    this.writes ||= WRITES.test(text);
    if (!usesPlace) return;

    this.reached.add(dirname(path));
    for (const [steps] of text.replace(OF_CLIENT, '').matchAll(STEPS_UP)) {
      this.reached.add(resolve(dirname(path), '../'.repeat(steps.match(/\.\.|\(/g)!.length)));
    }
  }

  /** The `portablePath` of the folder around all that the code names; undefined if it creates no files. */
  path(): string | undefined {
    const [first, ...others] = this.reached;
    if (!this.writes || first === undefined) return undefined;

    const around = pathsDownTo(first).findLast((folder) => others.every((one) => (one + sep).startsWith(folder + sep)));
    return around && portablePath(pathToFileURL(around).href);
  }
}
