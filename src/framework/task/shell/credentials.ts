/** The one list of files that may hold credentials. No way of sending takes them unless the user names them. */
import { closeSync, constants, existsSync, openSync, readdirSync, readFileSync, readSync } from 'node:fs';
import { basename, dirname, join, relative, sep } from 'node:path';
import { counted } from '../../../base/counted.js';
import { invalid } from '../../../base/errors.js';
import { pathOf, shownAs } from '../../../base/file-names.js';
import { orElse } from '../../../base/or-else.js';
import { printableCell } from '../../../base/printable.js';
import { MIB } from '../../../base/size.js';
import { pathBelow } from './ignore-rules.js';
import { realPathOf } from './tree-entry.js';

/** The files and folders in which tools keep credentials. */
const SECRET =
  /^(?:\.env\..+|.*\.env|\.(?:envrc|netrc|pgpass|pypirc|git-credentials|vault-token|ssh|aws|kube|gnupg)|mete-certs|id_(?:rsa|dsa|ecdsa|ed25519)|.+\.(?:p12|pfx))$/;
/** Code, and the templates and defaults that projects commit. */
const PUBLIC_ENV = /^\.env\.[cm]?[jt]s$|(?:^|\.)(?:defaults?|dist|example|sample|schema|template)(?:\.env)?$/;

/** The settings of package managers, which most projects commit without a secret. */
const PACKAGE_SETTINGS = /^\.(?:npmrc|yarnrc\.yml)$/;
/** A login, unless it is read from a variable; or a password in a URL. */
const LOGIN =
  /^[^#;\n]*?(?:(?:_auth|_authToken|_password|npmAuthToken|npmAuthIdent)["']?[ \t]*[=:][ \t]*["']?|:\/\/[^\s/:@]+:(?=[^\s/@]+@))(?!\$\{)[^\s"']/im;

/** The start of a key in PEM, OpenSSH or PGP form, also within a string of JSON or YAML; and that of PuTTY. */
const PRIVATE_KEY =
  /-----BEGIN [A-Z\d ]*PRIVATE KEY(?: BLOCK)?-----(?:\s|\\+[rn])*[A-Za-z\d+/][\w+/-]{3}|^PuTTY-User-Key-File-\d/;
/** A program would not run without its code, which a bundle has, too. */
const CODE = /\.(?:[cm]?[jt]sx?|wasm|node)$/;

/** Where npm and pip install packages. Their keys are published, mostly for tests. */
const INSTALLED: ReadonlySet<string> = new Set(['node_modules', 'site-packages', 'dist-packages']);

const SEARCHED_BYTES = MIB;
let searched: Buffer | undefined;

/** The result is valid until the next call. */
function startOf(path: string): Buffer {
  searched ??= Buffer.allocUnsafe(SEARCHED_BYTES);
  // A link may lead to a pipe, which must not block.
  const file = openSync(pathOf(path), constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    return searched.subarray(0, readSync(file, searched, 0, SEARCHED_BYTES, 0));
  } finally {
    closeSync(file);
  }
}

function hasSecretName(folder: string, path: string): boolean {
  const names = relative(folder, path).split(sep);
  // A virtual environment of Python is often called `.env`.
  const isVirtualEnvironment = (at: number): boolean =>
    existsSync(pathOf(join(folder, ...names.slice(0, at + 1), 'pyvenv.cfg')));
  return names.some((name, at) => SECRET.test(name) && !PUBLIC_ENV.test(name) && !isVirtualEnvironment(at));
}

function hasPrivateKey(path: string, start: Buffer): boolean {
  if (!start.includes('PRIVATE KEY') && start.toString('latin1', 0, 5) !== 'PuTTY') return false;

  const text = start.toString('latin1');
  return PRIVATE_KEY.test(text) || (/\.(?:pem|key)$/.test(path) && text.includes('PRIVATE KEY-----'));
}

/** Whether pip has installed a file, as with `--target`. The user's own files may lie beside it, so the record decides. */
function isRecordedByPip(path: string, folder = dirname(path)): boolean {
  const line = `\n${relative(folder, path).split(sep).join('/')},`;
  const hasLine = (name: string): boolean =>
    orElse(() => `\n${readFileSync(pathOf(join(folder, name, 'RECORD')), 'utf8')}`.includes(line), false);

  if (orElse(() => readdirSync(pathOf(folder)), []).some((name) => name.endsWith('.dist-info') && hasLine(name)))
    return true;
  return dirname(folder) !== folder && isRecordedByPip(path, dirname(folder));
}

function looksSecret(folder: string, path: string, target: string): boolean {
  if (hasSecretName(folder, path) || (target !== path && hasSecretName(realPathOf(folder), target))) return true;
  if (CODE.test(path)) return false;

  const start = startOf(path);
  const isSettings = [path, target].some((one) => PACKAGE_SETTINGS.test(basename(one)));
  return hasPrivateKey(path, start) || (isSettings && LOGIN.test(start.toString('latin1')));
}

/**
 * Whether a file in a folder of the user may hold credentials. A link counts as its target, too. Throws the errors of the
 * file system.
 */
export function holdsCredentials(folder: string, path: string): boolean {
  const target = realPathOf(path);
  if (target.split(sep).some((name) => INSTALLED.has(name))) return false;
  return looksSecret(folder, path, target) && !isRecordedByPip(target);
}

export interface FileInFolder {
  /** The folder that the user has named. */
  readonly folder: string;
  readonly path: string;
}

/**
 * Throws MeteError INVALID_ARGUMENT if files of named folders hold credentials, unless the user has named them, too.
 * `named` has the absolute paths that the user has given as `field`. One of them never makes another less sendable.
 */
export function refuseCredentials(field: string, named: readonly string[], files: Iterable<FileInFolder>): void {
  const found = [...files].filter(({ folder, path }) => orElse(() => holdsCredentials(folder, path), false));
  if (found.length === 0) return;

  const chosen = new Set(named.map((path) => orElse(() => realPathOf(path), path)));
  const isChosen = (path: string): boolean =>
    chosen.has(orElse(() => realPathOf(path), path)) ||
    named.some((other) => pathBelow(other, path) !== null && orElse(() => !holdsCredentials(other, path), false));
  const refused = found.filter(({ path }) => !isChosen(path));
  if (refused.length === 0) return;

  const shown = (path: string): string => printableCell(shownAs(pathBelow('.', path) ?? path)) || '.';
  const paths = [...new Set(refused.map(({ path }) => shown(path)))];
  const reason = `${counted(paths.length, 'file')} may hold credentials: ${paths.join(', ')}`;
  const hint = `to send such a file, name it in ${field}, too; to leave it out, add it to .meteignore`;
  throw invalid(field, shown(refused[0]!.folder), reason, hint);
}
