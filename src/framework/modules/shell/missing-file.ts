/** Says how code gets a file that it lacks where project-files.ts does not decide: in programs, or if the file is ignored. */
import { existsSync } from 'node:fs';
import { dirname, join, resolve, sep } from 'node:path';
import { types } from 'node:util';
import { MIRROR_FOLDER } from '../../../containers/sandbox/working-folder.js';
import { OWN_FOLDER } from '../worker/sent-code.js';
import type { SentFiles } from './sent-files.js';

const SANDBOX = /^(?:.*\/executors\/[^/]+\/runs\/[^/]+|\/proc\/self\/cwd)\//;
const MISSING_MODULE = /^Cannot find module '([./][^']*)'/;

/** How shells, programs and native libraries say that a path does not exist. */
const LACKS_PATH =
  /no such file|can't cd|file is missing|does not exist|(?:cannot|can't|could not|unable to) (?:open|find|resolve|access)/i;

export interface FileOption {
  /** As an error names it. */
  readonly name: string;
  readonly sent: SentFiles | undefined;
}

/** The path on this machine for one of the agent. */
function originalOf(path: string, origin: string): string {
  const [, original] = path.split(path.includes(OWN_FOLDER) ? OWN_FOLDER : MIRROR_FOLDER);
  return original ?? (SANDBOX.test(path) ? join(origin, path.replace(SANDBOX, '')) : resolve(path));
}

/** Programs and native code name a missing path only in their text. It counts if the project has it here. */
function pathInText(message: string): string | undefined {
  const project = [process.cwd(), dirname(process.argv[1] ?? '.')].map((folder) => join(folder, sep));
  const isOfProject = (path: string): boolean => project.some((folder) => (path + sep).startsWith(folder));

  const lines = message.split('\n').filter((line) => LACKS_PATH.test(line));
  const paths = lines.flatMap((line) => line.match(/(?<![\w.])\/[^\s'"`:]*[^\s'"`:.,;)]/g) ?? []);
  return paths.map((one) => one.split(OWN_FOLDER).at(-1)!).find((one) => isOfProject(one) && existsSync(one));
}

/** Null if the error is about no such file. A file that this machine lacks, too, gives the same error here. */
function fileHintOf(error: unknown, { name, sent }: FileOption): string | null {
  if (!types.isNativeError(error)) return null;

  const { code, message, path: opened } = error as NodeJS.ErrnoException;
  const isModule = code === 'MODULE_NOT_FOUND' || code === 'ERR_MODULE_NOT_FOUND';
  const ofFile = code === 'ENOENT' && typeof opened === 'string' ? opened : pathInText(String(message));
  const path = isModule ? MISSING_MODULE.exec(message)?.[1] : ofFile;
  if (!isModule && path === undefined) return null;

  const original = path === undefined ? '' : originalOf(path, sent?.directory ?? process.cwd());
  const candidates = isModule ? ['', '.js', '.json'].map((extension) => original + extension) : [original];

  const entry = sent?.entries.find((one) => one.path !== '' && candidates.includes(one.path));
  if (entry !== undefined) return `it was sent as "${entry.name}": use that path, relative to the working directory`;
  if (sent?.paths.includes(original) === true) return 'it was sent as the working directory: use a relative path';

  const hint = `if this is one of your files, send it with ${name}, also if .meteignore names it`;
  return isModule || existsSync(original) ? hint : null;
}

/** Adds the hint to the first line of a text about an error. */
export function withFileHint(text: string, error: unknown, option: FileOption): string {
  const hint = fileHintOf(error, option);
  return hint === null ? text : text.replace(/$/m, () => `; ${hint}`);
}

export function addFileHint(thrown: unknown, option: FileOption): unknown {
  if (!types.isNativeError(thrown)) return thrown;

  for (const key of ['stack', 'message'] as const) {
    const text = thrown[key];
    if (typeof text === 'string') thrown[key] = withFileHint(text, thrown, option);
  }
  return thrown;
}
