/**
 * The driver of a detached module has copies of its inputs. The module sees the paths of the originals all the same,
 * unless it could try to open them: the driver's machine may lack those files, or have others there. The text
 * of its result names the originals in any case.
 */
import { mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { InputFile } from '../../../modules/definition.js';
import { pathBelow } from '../../task/shell/ignore-rules.js';
import { bodyOf, type Bundled } from './bundle.js';

/** The variables of a driver: the folder in its sandbox that has the copies, and the one that it stands for. */
const COPIES_VARIABLE = 'METE_INPUT_COPIES';
const ORIGIN_VARIABLE = 'METE_INPUT_ORIGIN';

/** The folder in a driver's sandbox that stands for the root of the user's machine. */
const LINKS_FOLDER = '.mete-inputs';

export interface InputOrigin {
  readonly copies: string;
  /** The path by which the module reaches the copies; absent: it sees those of the originals. */
  readonly shown?: string;
  /** The folder in which `shown` is the path of the originals. */
  readonly links?: string;
  /** On the user's machine, with its separator at the end. */
  readonly origin: string;
}

export function originVariables({ copies, origin }: InputOrigin): Record<string, string> {
  return { [COPIES_VARIABLE]: copies, [ORIGIN_VARIABLE]: origin };
}

export function originIn(environment: Readonly<Record<string, string | undefined>>): InputOrigin | undefined {
  const { [COPIES_VARIABLE]: copies, [ORIGIN_VARIABLE]: origin } = environment;
  return copies === undefined || origin === undefined ? undefined : { copies, origin };
}

/** The parts of Node that take a path, and an import whose name is computed. */
const FILE_ACCESS = [
  /(?:\bfrom |\bimport\(|require\d*\()["'](?:node:)?(?:fs|child_process|cluster|module|sqlite|wasi|worker_threads)\b/,
  /\b(?:getBuiltinModule|loadEnvFile|dlopen)\b/,
  /(?:\bimport|require\d*)\((?!\s*(?:\\?["'`][^"'`$\n]*["'`]\s*[,)]|\)))/,
];

/** The code of packages outside the bundle is unknown, so they count, too. */
export function canOpenFiles({ code, folders }: Bundled): boolean {
  const text = bodyOf(code);
  return folders.size > 0 || FILE_ACCESS.some((pattern) => pattern.test(text));
}

/**
 * A module that can open files may also look at the folders in a path. So it reaches the copies through a link whose
 * path ends with that of the originals. Call it before the module is loaded; the link lasts until the driver exits.
 */
export function linkCopies({ origin, ...given }: InputOrigin, bundle: Bundled): InputOrigin {
  const copies = resolve(given.copies);
  if (!canOpenFiles(bundle)) return { copies, origin };

  const links = resolve(LINKS_FOLDER);
  const shown = resolve(join(links, origin.replaceAll(origin.slice(-1), '/')));
  const remove = (): void => rmSync(links, { recursive: true, force: true });
  remove();
  mkdirSync(dirname(shown), { recursive: true });
  symlinkSync(copies, shown);
  process.once('exit', remove);

  // As in a shell, the working directory keeps the path of the link. Paths relative to it are then those of the user.
  const realCwd = process.cwd.bind(process);
  process.cwd = () => (realCwd() === copies ? shown : realCwd());
  return { copies, origin, shown, links };
}

/** The inputs as the module sees them. */
export function withOrigin(inputs: readonly InputFile[], given: InputOrigin | undefined): InputFile[] {
  return inputs.map((input) => {
    const name = given === undefined ? null : pathBelow(given.copies, input.path);
    if (given === undefined || name === null) return { ...input, originalPath: input.path };

    const { origin, shown } = given;
    const originalPath = origin + name.replaceAll('/', origin.slice(-1));
    return { ...input, path: shown === undefined ? originalPath : join(shown, name), originalPath };
  });
}

/** A printed result, in which the paths of the copies are those of the originals. Bytes may have any format, and stay. */
export function* withOriginalPaths(
  pieces: Iterable<string | Uint8Array>,
  given: InputOrigin | undefined,
): Generator<string | Uint8Array> {
  // The backslashes of a path on Windows would need the quoting of the format.
  if (given?.origin.endsWith('/') !== true) {
    yield* pieces;
    return;
  }

  const { copies, origin, links } = given;
  const restore = (text: string): string =>
    (links === undefined ? text : text.replaceAll(links, ''))
      .replaceAll(`${copies}/`, () => origin)
      .replaceAll(copies, () => resolve(origin));
  for (const piece of pieces) yield typeof piece === 'string' ? restore(piece) : piece;
}
