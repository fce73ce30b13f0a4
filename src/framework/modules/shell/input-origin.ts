/**
 * The driver of a detached module has copies of its inputs. The module sees the paths of the originals all the same,
 * unless it could try to open them: the driver's machine may lack those files, or have others there. The text
 * of its result names the originals in any case.
 */
import { resolve } from 'node:path';
import type { InputFile } from '../../../modules/definition.js';
import { pathBelow } from '../../task/shell/ignore-rules.js';
import { bodyOf, type Bundled } from './bundle.js';

/** The variables of a driver: the folder in its sandbox that has the copies, and the one that it stands for. */
const COPIES_VARIABLE = 'METE_INPUT_COPIES';
const ORIGIN_VARIABLE = 'METE_INPUT_ORIGIN';

export interface InputOrigin {
  readonly copies: string;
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
  /(?:\bimport|require\d*)\((?!\s*(?:"[^"\n]*"\s*[,)]|\)))/,
];

/** The code of packages outside the bundle is unknown, so they count, too. */
function canOpenFiles({ code, folders }: Bundled): boolean {
  const text = bodyOf(code);
  return folders.size > 0 || FILE_ACCESS.some((pattern) => pattern.test(text));
}

function originalOf(path: string, { copies, origin }: InputOrigin): string {
  const name = pathBelow(copies, path);
  return name === null ? path : origin + name.replaceAll('/', origin.slice(-1));
}

/** The inputs as the module of a bundle sees them. */
export function withOrigin(inputs: readonly InputFile[], given: InputOrigin | undefined, bundle: Bundled): InputFile[] {
  const needsCopies = given !== undefined && canOpenFiles(bundle);
  return inputs.map((input) => {
    const originalPath = given === undefined ? input.path : originalOf(input.path, given);
    return { ...input, path: needsCopies ? input.path : originalPath, originalPath };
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

  const copies = resolve(given.copies);
  const { origin } = given;
  const restore = (text: string): string =>
    text.replaceAll(`${copies}/`, () => origin).replaceAll(copies, () => resolve(origin));
  for (const piece of pieces) yield typeof piece === 'string' ? restore(piece) : piece;
}
