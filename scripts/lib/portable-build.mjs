/**
 * Binaries that load wherever Node does on Linux x64. A binary needs the glibc that it was linked with, so these are
 * built with conda-forge's compiler against its sysroot of the oldest one, and contain the C++ library.
 */
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CMAKE_JS, gist, INPUTS } from './native.mjs';
import { captureLater, findProgram, ROOT, say } from './process.mjs';
import { hashOf, readJson, writeJson } from './stamp.mjs';

/** Node needs it too. RHEL 8 has it. */
export const OLDEST_GLIBC = '2.28';

const PACKAGES = ['gxx_impl_linux-64=16', `sysroot_linux-64=${OLDEST_GLIBC}`];
const TARGET = 'x86_64-conda-linux-gnu';
const FOLDER = join(ROOT, 'build-portable');
const TOOLCHAIN = join(FOLDER, 'toolchain');
export const COMPILER = join(TOOLCHAIN, 'bin', `${TARGET}-g++`);

/** The copy of the C++ library stays private, so that it does not mix with Node's. It needs this glibc's libpthread. */
const LINK_FLAGS = ['-static-libstdc++', '-static-libgcc', '-pthread', '-Wl,--exclude-libs,ALL,--gc-sections', '-s'];

const LMDB = 'node_modules/lmdb';
const LIBLMDB = `${LMDB}/dependencies/lmdb/libraries/liblmdb`;
const LZ4 = `${LMDB}/dependencies/lz4/lib`;

/** @param {string} program @param {readonly string[]} args */
async function succeed(program, args) {
  const { code, text } = await captureLater(program, args);
  if (code !== 0) throw new Error(gist(text));
}

/** Why this machine cannot build them; null if it can. */
export function portableObstacle() {
  if (`${process.platform}-${process.arch}` !== 'linux-x64') return 'this is not Linux x64';

  const missing = ['micromamba', 'cmake'].find((name) => findProgram([name]) === null);
  return missing === undefined ? null : `there is no ${missing} in PATH`;
}

/** Runs a step in an empty folder of its own, unless its inputs are those of the last time.
 * @param {string} name @param {readonly string[]} inputs @param {(folder: string) => Promise<void>} step */
async function ensureStep(name, inputs, step) {
  const stamp = `build-portable/${name}.json`;
  const hash = hashOf(inputs, [ROOT, ...PACKAGES]);
  const folder = join(FOLDER, name);
  if (readJson(stamp)?.hash === hash && existsSync(folder)) return;

  for (const path of [folder, join(ROOT, stamp)]) rmSync(path, { recursive: true, force: true });
  await step(folder);
  writeJson(stamp, { hash });
}

/** @param {string} folder */
async function installToolchain(folder) {
  say(`installing a compiler for glibc ${OLDEST_GLIBC} from conda-forge into build-portable/ (650 MB)`);
  const channel = ['--override-channels', '--channel', 'conda-forge'];
  await succeed('micromamba', ['create', '--yes', '--prefix', folder, ...channel, ...PACKAGES]);

  // With this file the compiler writes the path of this folder into each binary, as a place to look for libraries.
  const versions = join(folder, 'lib/gcc', TARGET);
  for (const version of readdirSync(versions)) rmSync(join(versions, version, 'specs'), { force: true });
}

/** @param {string} folder */
function compileOwn(folder) {
  const flags = LINK_FLAGS.join(' ');
  const settings = [`CXX_COMPILER=${COMPILER}`, `SHARED_LINKER_FLAGS=${flags}`, `EXE_LINKER_FLAGS=${flags}`];
  return succeed(process.execPath, [CMAKE_JS, 'build', '-O', folder, ...settings.map((one) => `--CDCMAKE_${one}`)]);
}

/** As lmdb's binding.gyp does for its binary for all versions of Node, which needs glibc 2.34. @param {string} folder */
async function compileLmdb(folder) {
  // lmdb includes this header of Node, but needs it only to call V8 directly, which this binary does not.
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'node_version.h'), '');

  // As one file, because the headers of Node-API take most of the time of each.
  const unit = join(folder, 'unit.cpp');
  const sources = readdirSync(join(ROOT, LMDB, 'src')).filter((name) => name.endsWith('.cpp'));
  writeFileSync(unit, sources.map((name) => `#include "${name}"\n`).join(''));

  const cSources = [`${LIBLMDB}/mdb.c`, `${LIBLMDB}/midl.c`, `${LIBLMDB}/chacha8.c`, `${LZ4}/lz4.c`];
  const headers = [
    folder,
    `${LMDB}/src`,
    LIBLMDB,
    LZ4,
    `${LMDB}/node_modules/node-addon-api`,
    'node_modules/node-api-headers/include',
  ];
  const defines = ['MDB_MAXKEYSIZE=0', 'MDB_USE_ROBUST', 'NAPI_DISABLE_CPP_EXCEPTIONS', '_GNU_SOURCE'];

  await succeed(COMPILER, [
    ...['-shared', '-fPIC', '-O3', '-fvisibility=hidden', '-fno-exceptions', '-fno-rtti', '-w'],
    ...headers.map((path) => `-I${path}`),
    ...defines.map((name) => `-D${name}`),
    unit,
    // g++ applies -x only to the next file.
    ...cSources.flatMap((path) => ['-x', 'c', path]),
    ...[...LINK_FLAGS, '-o', join(folder, 'lmdb.node')],
  ]);
}

/** Builds what is out of date. Throws if a step fails. REQUIRES: `portableObstacle` is null.
 * @returns {Promise<{ own: string, lmdb: string }>} the folder of addon and launcher, and the binary of lmdb */
export async function buildPortable() {
  mkdirSync(FOLDER, { recursive: true });
  await ensureStep('toolchain', [], installToolchain);

  say(`building the binaries for glibc ${OLDEST_GLIBC}`);
  const script = 'scripts/lib/portable-build.mjs';
  await Promise.all([
    ensureStep('own', [script, 'package.json', ...INPUTS], compileOwn),
    ensureStep('lmdb', [script, `${LMDB}/package.json`], compileLmdb),
  ]);
  return { own: 'build-portable/own/Release', lmdb: join(FOLDER, 'lmdb/lmdb.node') };
}
