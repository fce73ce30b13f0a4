/**
 * Loads a bundle in a worker thread. The bundle gets a folder in the sandbox, with a link in node_modules for each
 * package that was left out of it, so Node resolves these as usual.
 */
import {
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import Module, { createRequire } from 'node:module';
import { basename, delimiter, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { orElse } from '../../../base/or-else.js';
import type { ClientAddress } from './client-address.js';
import { addSentFiles, isBelow } from './link-trees.js';
import { useOriginalTexts } from './original-texts.js';
import { guardProject, type GuardOwner } from './project-guard.js';
import { identityOf, isSameFolder, type Project } from './project-wire.js';
import { deviceOf } from './project-places.js';
import { withRealPaths } from './real-paths.js';
import {
  type InstalledPackage,
  OWN_FOLDER,
  PACKAGES_FOLDER,
  platformName,
  type SentCode,
  type SentPackages,
} from './sent-code.js';
import { currentSandbox, useSentPlaces } from './sent-places.js';
import { ownSettings, useHooks } from './use-hooks.js';

/** The agent's own installation of a package: where the client has it, else in NODE_PATH or beside the agent's mete. */
function installationOf({ name, folder }: InstalledPackage): string | undefined {
  const { resolve } = createRequire(process.argv[1] ?? process.execPath);
  const paths = (resolve.paths(name) ?? []).filter((path) => basename(dirname(path)) !== PACKAGES_FOLDER);
  const own = name === 'mete' ? paths.map((path) => dirname(path)) : [];
  const folders = [folder, ...paths.map((path) => join(path, name)), ...own];
  return folders.find((one) => one !== '' && existsSync(join(one, 'package.json')));
}

export function linkPackage(link: string, target: string): void {
  mkdirSync(dirname(link), { recursive: true });
  symlinkSync(target, link, 'junction');
}

/**
 * Replaces the sent copy of a package by the agent's installation, if it has one. The threads of an executor may do so
 * at once: only the first renames the copy, since a link cannot replace a folder.
 */
function useOwn(path: string, installation: string | undefined): void {
  if (lstatSync(path, { throwIfNoEntry: false })?.isDirectory() === true) {
    orElse(() => renameSync(path, `${path}.unused`), undefined);
  }

  try {
    if (installation !== undefined) linkPackage(path, installation);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
  }
}

/**
 * Makes each `require` of this thread look in a folder last. One that a bundled file creates for its own place would
 * otherwise look only at paths of the client's machine. Node reads NODE_PATH once, unless its paths are reloaded.
 */
function addFallback(modules: string): void {
  const paths = process.env['NODE_PATH']?.split(delimiter) ?? [];
  if (paths.includes(modules)) return;

  process.env['NODE_PATH'] = [...paths, modules].join(delimiter);
  (Module as { _initPaths?: () => void })._initPaths?.();
}

/** By place, the packages whose sent copies are not used; undefined for one that the agent lacks. */
type Installations = ReadonlyMap<string, string | undefined>;

export function installationsOf({ installed, platform }: SentPackages): Installations {
  const own = new Map<string, string | undefined>();
  for (const one of installed) {
    const found = installationOf(one);
    const usesCopy = found === undefined && one.hasCopy && platform === platformName();
    if (!usesCopy) own.set(one.path, found);
  }
  return own;
}

export function useInstallations(root: string, own: Installations): void {
  for (const [path, found] of own) {
    // A package below one that is replaced is out of reach, and its path would lead into the installation.
    if (![...own.keys()].some((outer) => path.startsWith(`${outer}/`))) useOwn(join(root, path), found);
  }
}

/** Returns the folder for the bundle. A package that the agent lacks is an error only when it is imported. */
function placePackages(sandbox: string, packages: SentPackages): string {
  const { imports, key } = packages;
  const own = installationsOf(packages);
  const paths = imports.map((name) => `node_modules/${name}`);
  const root = key === '' ? sandbox : join(sandbox, PACKAGES_FOLDER);
  if (key !== '') {
    useInstallations(root, own);
    addFallback(join(root, 'node_modules'));
  }

  const folder = mkdtempSync(join(root, '.mete-code-'));
  for (const path of paths) {
    const target = own.has(path) ? own.get(path) : join(root, path);
    if (target !== undefined) linkPackage(join(folder, path), target);
  }
  return folder;
}

/**
 * Whether the sent copies of own files must replace the agent's. On a shared disk they must not, even if the bytes
 * differ: a call may have rewritten a file.
 */
export function needsCopies(ownFolder: string, paths: readonly string[], roots: Project['roots'] = []): boolean {
  const isShared = (path: string): boolean =>
    roots.some((root) => {
      const own = isBelow(root.path, path) ? identityOf(root.path) : undefined;
      return own !== undefined && isSameFolder(own, root) && own.device === deviceOf(path);
    });
  const isSame = (path: string): boolean =>
    orElse(() => readFileSync(path).equals(readFileSync(ownFolder + path)), false);
  return paths.some((path) => !isSame(path) && !isShared(path));
}

/** What a thread knows of the client that has sent a bundle. */
export interface CodeOrigin {
  /** Where it fetches on demand. */
  readonly source?: ClientAddress | undefined;
  readonly project?: Project | undefined;
}

/** Resolves to the default export of the bundle. */
export async function loadCode(
  { sha256, bytes, packages }: SentCode,
  { source: address, project }: CodeOrigin,
  owner: GuardOwner,
  warn?: (text: string) => void,
): Promise<unknown> {
  const [folder, file] = withRealPaths(() => {
    const sandbox = currentSandbox();
    const root = join(sandbox, PACKAGES_FOLDER);
    const ownFolder = join(root, OWN_FOLDER);
    const usesCopies = needsCopies(ownFolder, packages.ownFiles, project?.roots);
    const placed = placePackages(sandbox, packages);
    const places = useSentPlaces(sandbox, ownFolder, packages, { usesCopies, warn });
    addSentFiles(root, packages.incomplete, places.sentPaths);
    useOriginalTexts();

    const written = join(placed, `${sha256}.mjs`);
    writeFileSync(written, bytes!);

    const settings = { ...places, ...ownSettings(root), address, project };
    if (project !== undefined || address !== undefined) guardProject(settings, owner);
    if (address !== undefined) useHooks(settings);
    return [placed, written];
  });

  try {
    return ((await import(pathToFileURL(file).href)) as { default: unknown }).default;
  } finally {
    rmSync(packages.imports.length === 0 ? folder : file, { recursive: true, force: true });
  }
}
