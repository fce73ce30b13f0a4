/**
 * What only the npm package needs, and a clone does not: the types of the library in one file, copies of
 * lmdb and etcd3, the compressed novel, and the native engine and launcher of this platform in prebuilds/, so that installing the
 * package compiles nothing there.
 */
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync } from 'node:zlib';
import { ensureAddon, loadFailure } from './native.mjs';
import { ROOT, run, say } from './process.mjs';

const BUILDS = ['build/Release', 'build-gyp/build/Release'];
const ADDON = 'mete_engine.node';
const LAUNCHER = 'mete_launcher';
const NOVEL = 'anna-karenina.txt';

/** Whether this is a clone with its development dependencies. */
export function canCompile() {
  return existsSync(join(ROOT, 'src')) && existsSync(join(ROOT, 'node_modules/typescript'));
}

/** Whether the package manager prepares a package: `npm ci` installs a clone for development. */
export function preparesPackage() {
  return canCompile() && !['ci', 'rebuild'].includes(process.env['npm_command'] ?? '');
}

/** The binaries for a packed file, which may be installed on older systems. Null: those of this machine have to do. */
async function portableBinaries() {
  if (process.platform !== 'linux' || !['pack', 'publish'].includes(process.env['npm_command'] ?? '')) return null;

  // Loaded here because the package, whose install script needs this file, does not have it.
  const { buildPortable, portableObstacle } = await import('./portable-build.mjs');
  let reason = portableObstacle();
  try {
    if (reason === null) return await buildPortable();
  } catch (error) {
    reason = /** @type {Error} */ (error).message;
  }
  say(`the package may need the glibc of this machine, because ${reason}; see docs/node/install.md`);
  return null;
}

/** Copies the native programs, if they can be built here. @param {string} [portable] the folder of finished ones */
function copyNative(portable) {
  if (portable === undefined) ensureAddon();
  const folder = (portable === undefined ? BUILDS : [portable]).find(
    (name) => loadFailure(`${name}/${ADDON}`) === null,
  );
  if (folder === undefined) return;
  const target = join(ROOT, 'prebuilds', `${process.platform}-${process.arch}`);
  mkdirSync(target, { recursive: true });
  for (const name of [ADDON, LAUNCHER]) {
    if (existsSync(join(ROOT, folder, name))) copyFileSync(join(ROOT, folder, name), join(target, name));
  }
}

/** Collects the types in another process, while this one compiles. */
async function writeTypes() {
  say('collecting the types of the library');
  const module = JSON.stringify(new URL('./types-file.mjs', import.meta.url).href);
  const script = `(await import(${module})).buildTypesFiles('dist');`;
  // Nearly all that the compiler allocates survives, so frequent garbage collections only copy it.
  const code = await run(process.execPath, ['--min-semi-space-size=64', '--input-type=module', '--eval', script]);
  if (code !== 0) process.exit(code);
}

/** Adds the parts to dist/, which must be up to date. */
export async function ensurePackageParts() {
  const dist = join(ROOT, 'dist');
  // Loaded here because they import esbuild, which may not be installed when this file is loaded.
  const { copyEtcd3 } = await import('./copied-packages.mjs');
  const { buildLmdbFiles } = await import('./lmdb-files.mjs');
  const types = existsSync(join(dist, 'types.d.cts')) ? null : writeTypes();
  writeFileSync(join(dist, `${NOVEL}.br`), brotliCompressSync(readFileSync(join(ROOT, 'data', NOVEL))));
  const portable = await portableBinaries();
  await buildLmdbFiles(join(dist, 'lmdb'), portable?.lmdb);
  await copyEtcd3(join(dist, 'etcd3'));
  copyNative(portable?.own);
  await types;
}
