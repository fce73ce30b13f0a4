/** Notices when code looks for a `.env` that the agent lacks. Loaders such as dotenv ignore that, and results change. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { relative, resolve } from 'node:path';
import { changeArguments, changeFileFunctions, pathIn } from './change-arguments.js';

export interface MissingEnvFile {
  readonly path: string;
  readonly fromWorkingDirectory: string;
  /** The names of the variables that the thread has. */
  readonly variables: readonly string[];
}

const ENV_FILE = /(?:^|[\\/])\.env(?:\.[^\\/]+)?$/;

const seen = new Set<string>();
let listener: ((missing: MissingEnvFile) => void) | undefined;
let isWatching = false;

function check([given]: unknown[]): void {
  const text = pathIn(given);
  if (text === null || !ENV_FILE.test(text)) return;

  const path = resolve(text);
  if (seen.has(path)) return;

  seen.add(path);
  if (fs.existsSync(path)) return;
  listener?.({ path, fromWorkingDirectory: relative(process.cwd(), path), variables: Object.keys(process.env) });
}

/** Replaces the former listener of this thread. */
export function onMissingEnvFile(report: (missing: MissingEnvFile) => void): void {
  listener = report;
}

export function watchEnvFiles(): void {
  if (isWatching) return;

  isWatching = true;
  for (const name of ['access', 'exists', 'lstat', 'open', 'readFile', 'stat']) changeFileFunctions(name, check);
  changeArguments(process, 'loadEnvFile', ([path = '.env']) => check([path]));
  syncBuiltinESMExports();
}
