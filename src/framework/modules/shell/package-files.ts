/** The files of the packages that travel with a bundle. */
import { closeSync, openSync, readSync, realpathSync } from 'node:fs';
import { relative, sep } from 'node:path';
import { errorMessage, invalid } from '../../../base/errors.js';
import { nameOf, pathOf } from '../../../base/file-names.js';
import { MIB } from '../../../base/size.js';
import type { TreeEntry } from '../../task/shell/tree-entry.js';
import { TreeWalk } from '../../task/shell/tree-walk.js';
import { PACKAGES_FOLDER } from '../worker/sent-code.js';
import { packageOf } from './package-folders.js';

/** The files and folders in which tools keep credentials. */
const SECRET =
  /^(?:\.env(?:\..+)?|\.(?:envrc|npmrc|yarnrc\.yml|netrc|pgpass|git-credentials|ssh|aws)|id_(?:rsa|ecdsa|ed25519)|.+\.(?:p12|pfx))$/;
/** Code, and the templates and defaults that projects commit. */
const PUBLIC_ENV = /^\.env\.(?:[cm]?[jt]s|(?:.+\.)?(?:defaults?|dist|example|sample|schema|template))$/;

/** The start of a key in PEM, OpenSSH or PGP form, also within a string of JSON or YAML; and that of PuTTY. */
const PRIVATE_KEY =
  /-----BEGIN [A-Z\d ]*PRIVATE KEY(?: BLOCK)?-----(?:\s|\\+[rn])*[A-Za-z\d+/][\w+/-]{3}|^PuTTY-User-Key-File-\d/;
/** A package would not run without its code, which a bundle has, too. */
const CODE = /\.(?:[cm]?[jt]sx?|wasm|node)$/;
const SEARCHED_BYTES = MIB;

/** The paths of the files that have stayed at home, by their names among the packages. */
const secrets = new Map<string, string>();

function startOf(path: string): string {
  const bytes = Buffer.allocUnsafe(SEARCHED_BYTES);
  const file = openSync(pathOf(path), 'r');
  try {
    return bytes.toString('latin1', 0, readSync(file, bytes));
  } finally {
    closeSync(file);
  }
}

/** Of a file in a linked package, which is a folder of the user's project. A link counts as its target, too. */
function isSecret(folder: string, path: string): boolean {
  // Only the native form keeps names that are not UTF-8.
  const target = nameOf(realpathSync.native(pathOf(path), 'buffer'));
  const names = [path, target].flatMap((one) => relative(folder, one).split(sep));
  if (names.some((name) => SECRET.test(name) && !PUBLIC_ENV.test(name))) return true;

  if (CODE.test(path)) return false;

  const start = startOf(path);
  return PRIVATE_KEY.test(start) || (/\.(?:pem|key)$/.test(path) && start.includes('PRIVATE KEY-----'));
}

/** Loaders such as dotenv ignore a missing file, so its absence would change results without a word. */
function reportSecret({ name, path }: TreeEntry): void {
  const isKnown = [...secrets.values()].includes(path);
  secrets.set(name, path);
  if (isKnown) return;

  const hint = 'if your code needs it, send it with "files" or --file; else name it in .meteignore';
  process.emitWarning(`${JSON.stringify(path)} is not sent, because it may hold credentials; ${hint}`, 'MeteWarning');
}

/** Whether `filesOfPackage` has left out credentials at a place. */
export function hasSecrets(place: string): boolean {
  return [...secrets.keys()].some((name) => name.startsWith(`${place}/`));
}

/** The path of a file that has stayed at home, if a text from an agent names it. */
export function secretIn(text: string): string | undefined {
  return [...secrets].find(([name]) => text.includes(`${PACKAGES_FOLDER}/${name}`))?.[1];
}

/** `place`: its path, which begins with `node_modules/`. Throws MeteError INVALID_ARGUMENT. */
export function* filesOfPackage(folder: string, place: string): Generator<TreeEntry> {
  const isLinked = packageOf(`${folder}/`) === null;
  const walk = new TreeWalk({
    base: process.cwd(),
    keepsLinks: false,
    ignored: isLinked ? 'left-out' : 'sent',
    // The packages in it have their own places.
    omits: (name) => name === `${place}/node_modules` || name.endsWith('/.git'),
    onUnreadable: (_path, error) => {
      if (error.code === 'EACCES') throw error;
    },
  });

  try {
    for (const entry of walk.entriesOf(folder, place)) {
      if (entry.kind !== 'file') continue;

      if (isLinked && isSecret(folder, entry.path)) reportSecret(entry);
      else yield entry;
    }
  } catch (cause) {
    throw invalid('package', folder, errorMessage(cause), 'check its permissions, or install it again', cause);
  }
}

/** The files at their places in the sandbox of an executor. Nothing is built from them, so they need no times. */
export function forExecutors(files: readonly TreeEntry[]): TreeEntry[] {
  return files.map(({ kind, name, path, mode, bytes, content }) => ({
    kind,
    name: `${PACKAGES_FOLDER}/${name}`,
    path,
    mode,
    bytes,
    ...(content && { content }),
  }));
}

/** Those of the files that have stayed at home which the user sends, at their places in the packages. */
export function secretsAmong(sent: readonly TreeEntry[]): Pick<TreeEntry, 'name' | 'path'>[] {
  return [...secrets].flatMap(([name, path]) => (sent.some((one) => one.path === path) ? [{ name, path }] : []));
}
