/** Says how to send a file that a function lacks on its agent. */
import { existsSync } from 'node:fs';
import { types } from 'node:util';
import { MIRROR_FOLDER } from '../../../containers/sandbox/working-folder.js';
import { OWN_FOLDER } from '../../../framework/modules/worker/sent-code.js';

const HINT = 'if this is one of your files, send it with the option "files", also if .meteignore names it';
const SANDBOX = /^(?:.*\/executors\/[^/]+\/runs\/[^/]+|\/proc\/self\/cwd)\//;

/** A file that this machine lacks, too, gives the same error as it would here. */
function mayExistHere(path: string): boolean {
  const [, original] = path.split(path.includes(OWN_FOLDER) ? OWN_FOLDER : MIRROR_FOLDER);
  return original === undefined ? SANDBOX.test(path) || existsSync(path) : existsSync(original);
}

/** Adds the hint to the first line of a text about an error, if that is about such a file. */
export function withFileHint(text: string, error: unknown): string {
  if (!types.isNativeError(error)) return text;

  const { code, path } = error as NodeJS.ErrnoException;
  const isModule = code === 'MODULE_NOT_FOUND' || code === 'ERR_MODULE_NOT_FOUND';
  const isData = code === 'ENOENT' && typeof path === 'string' && mayExistHere(path);
  return isModule || isData ? text.replace(/$/m, `; ${HINT}`) : text;
}

export function addFileHint(thrown: unknown): unknown {
  if (!types.isNativeError(thrown)) return thrown;

  for (const key of ['message', 'stack'] as const) {
    const text = thrown[key];
    if (typeof text === 'string') thrown[key] = withFileHint(text, thrown);
  }
  return thrown;
}
