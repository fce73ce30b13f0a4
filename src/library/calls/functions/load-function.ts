/**
 * Loads the bundle of a function in a worker thread. The bundle gets a folder in the sandbox, with a link in
 * node_modules for each package that was left out of it, so Node resolves these as usual.
 */
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { isClosed, OWN_DIRECTORY } from '../../../agent/executor/modules/closed-directory.js';
import type { Failure, SentCode } from '../leases/lease-wire.js';
import type { RemoteFunction } from './remote-function.js';

/** By SHA-256. A thread serves many leases. */
const loaded = new Map<string, RemoteFunction>();

export function loadedCodes(): string[] {
  return [...loaded.keys()];
}

/** The folder of a package: where the client has it, else in NODE_PATH or beside the agent's mete. */
function folderOf(name: string, clientFolder: string): string | undefined {
  const { resolve } = createRequire(process.argv[1] ?? process.execPath);
  const paths = resolve.paths(name) ?? [];
  const own = name === 'mete' ? paths.map((path) => dirname(path)) : [];
  const folders = [clientFolder, ...paths.map((path) => join(path, name)), ...own];
  return folders.find((folder) => folder !== '' && existsSync(join(folder, 'package.json')));
}

async function load({ sha256, bytes, packages }: SentCode): Promise<RemoteFunction> {
  const folder = mkdtempSync(join(isClosed(process.cwd()) ? OWN_DIRECTORY : process.cwd(), 'code-'));
  for (const [name, clientFolder] of Object.entries(packages)) {
    const target = folderOf(name, clientFolder);
    const link = join(folder, 'node_modules', name);
    mkdirSync(dirname(link), { recursive: true });
    if (target !== undefined) symlinkSync(target, link, 'junction');
  }
  const file = join(folder, `${sha256}.mjs`);
  writeFileSync(file, bytes!);
  try {
    const found = ((await import(pathToFileURL(file).href)) as { default: unknown }).default;
    if (typeof found !== 'function') throw new Error('on the agent, the module does not export the function');
    return found as RemoteFunction;
  } finally {
    rmSync(Object.keys(packages).length === 0 ? folder : file, { recursive: true, force: true });
  }
}

/** Never rejects. */
export async function loadFunction(code: SentCode): Promise<RemoteFunction | Failure> {
  try {
    const found = loaded.get(code.sha256) ?? (await load(code));
    loaded.set(code.sha256, found);
    return found;
  } catch (error) {
    return { code: 'IMPORT_FAILED', reason: String(error), cause: error instanceof Error ? error : undefined };
  }
}
