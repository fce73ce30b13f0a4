/**
 * dist/lmdb/: lmdb in one file, with its binaries for Linux on x64. As a dependency it would take 21 MB there, mostly
 * sources and debug symbols. On other platforms its loader finds the binary in an optional dependency of mete.
 */
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
import { licencesOf } from './licences.mjs';
import { NODE_BUNDLE, OPTIONAL_NATIVE } from './node-bundle.mjs';
import { capture, ROOT } from './process.mjs';

/** They work with every version of Node. */
const GLIBC_BINARY = 'node.napi.glibc.node';
const BINARIES = [GLIBC_BINARY, 'node.napi.musl.node'];
/** The licenses of the C and C++ code in the binaries. */
const NATIVE_LICENSES = ['lmdb/libraries/liblmdb/COPYRIGHT', 'lmdb/libraries/liblmdb/LICENSE', 'lz4/lib/LICENSE'];

/** Writes the files to a folder.
 * @param {string} outdir @param {string} [glibcBinary] replaces lmdb's own binary for glibc */
export async function buildLmdbFiles(outdir, glibcBinary) {
  const { metafile } = await build({
    ...NODE_BUNDLE,
    entryPoints: ['node_modules/lmdb/dist/index.cjs'],
    outfile: join(outdir, 'index.cjs'),
    // Only for encodings that mete does not use.
    external: [...OPTIONAL_NATIVE, 'cbor-x'],
  });
  // The loader derives the names of the optional dependencies from this name.
  writeFileSync(join(outdir, 'package.json'), '{ "name": "lmdb", "private": true }\n');
  const sources = join(ROOT, 'node_modules/lmdb/dependencies');
  const native = NATIVE_LICENSES.map((path) => readFileSync(join(sources, path), 'utf8'));
  writeFileSync(join(outdir, 'LICENSES.txt'), [licencesOf(Object.keys(metafile.inputs)), ...native].join('\n'));
  const from = join(ROOT, 'node_modules/@lmdb/lmdb-linux-x64');
  if (!existsSync(from)) return;
  const to = join(outdir, 'prebuilds/linux-x64');
  mkdirSync(to, { recursive: true });
  for (const name of BINARIES) {
    const isStripped = capture('strip', ['--strip-unneeded', '-o', join(to, name), join(from, name)]).code === 0;
    if (!isStripped) copyFileSync(join(from, name), join(to, name));
  }
  if (glibcBinary !== undefined) copyFileSync(glibcBinary, join(to, GLIBC_BINARY));
}
