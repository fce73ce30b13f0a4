/**
 * Notices where files that were not sent change a result without an error: code looks for a `.env` that the agent lacks,
 * or reads the agent's own version of the project, which may be old.
 */
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join, relative, resolve } from 'node:path';
import { orElse } from '../../../base/or-else.js';
import { changeArguments, changeFileFunctions, onlyReads, pathIn } from './change-arguments.js';
import { nearestPackage } from './nearest-package.js';
import { FILE_NOTICES } from './notices.js';
import { withRealPaths } from './real-paths.js';

/** In code that may look for a `.env`. */
export const NAMES_ENV_FILE = /['"`/]\.env\b|loadEnvFile/;

const ENV_FILE = /(?:^|[\\/])\.env(?:\.[^\\/]+)?$/;
/** These bound the cost for a thread that reads much from a shared disk. */
const MAX_COMPARED_FILES = 100;
const COMPARED_BYTES = 256 * 1024;

/** A file that has changed since this executor started is probably the output of a call. */
const STARTED_MS = Date.now() - 1000 * process.uptime();

const lookedFor = new Set<string>();
const compared = new Set<string>();
/** The folders of the agent at the paths of the project, with a slash at the end. */
const projects = new Set<string>();
let isWatching = false;

/** The size of a file and the hash of its start. '' unless it is a regular file that is unchanged since a time. */
export function fingerprintOf(path: string, sinceMs: number): string {
  const found = fs.statSync(path);
  if (!found.isFile() || found.ctimeMs >= sinceMs) return '';

  const start = Buffer.alloc(Math.min(found.size, COMPARED_BYTES));
  const file = fs.openSync(path, 'r');
  try {
    fs.readSync(file, start);
  } finally {
    fs.closeSync(file);
  }
  return `${found.size} ${createHash('sha256').update(start).digest('hex')}`;
}

function checkEnvFile([given]: unknown[]): void {
  const text = pathIn(given);
  if (text === null || !ENV_FILE.test(text)) return;

  const path = resolve(text);
  if (lookedFor.has(path)) return;

  lookedFor.add(path);
  if (fs.existsSync(path)) return;

  const fromWorkingDirectory = relative(process.cwd(), path);
  FILE_NOTICES.post({ kind: 'missing-env', path, fromWorkingDirectory, variables: Object.keys(process.env) });
}

function checkRead([given, flags]: unknown[]): void {
  const text = projects.size > 0 && compared.size < MAX_COMPARED_FILES ? pathIn(given) : null;
  if (text === null || !onlyReads(flags) || text.includes('node_modules')) return;

  const path = resolve(text);
  if (compared.has(path) || ![...projects].some((project) => path.startsWith(project))) return;

  // The hooks stay on, so that a sent file is compared by its copy.
  compared.add(path);
  const readMs = Date.now();
  const fingerprint = orElse(() => fingerprintOf(path, STARTED_MS), '');
  if (fingerprint !== '') FILE_NOTICES.post({ kind: 'unsent-file', path, fingerprint, readMs });
}

/** `codeFolders`: those of `HookPlaces`. `mayLookForEnv` false: no hooks unless the agent has one of them. */
export function watchFiles(codeFolders: readonly string[], mayLookForEnv: boolean): void {
  withRealPaths(() => {
    const real = codeFolders.filter((folder) => fs.existsSync(folder));
    for (const folder of real) projects.add(join(nearestPackage(folder) ?? folder, '/'));
  });
  if (isWatching || (!mayLookForEnv && projects.size === 0)) return;

  isWatching = true;
  for (const name of ['access', 'exists', 'lstat', 'open', 'readFile', 'stat']) changeFileFunctions(name, checkEnvFile);
  changeArguments(process, 'loadEnvFile', ([path = '.env']) => checkEnvFile([path]));
  changeFileFunctions('open', checkRead);
  changeFileFunctions('readFile', ([path]) => checkRead([path]));
  syncBuiltinESMExports();
}
