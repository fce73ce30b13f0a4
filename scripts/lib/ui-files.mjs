/**
 * dist/ui/: the bundled web UI: one script, one style sheet and an icon, with content hashes in their names; the page
 * that refers to them; and a compressed copy of each. The licenses of bundled packages are in LICENSES.txt.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { brotliCompressSync, gzipSync } from 'node:zlib';
import { build } from 'esbuild';
import { licencesOf } from './licences.mjs';
import { ROOT } from './process.mjs';

const FOLDER = 'src/clients/ui';

/** Writes the files to a directory. @param {string} outdir */
export async function buildUiFiles(outdir) {
  const { outputFiles, metafile } = await build({
    absWorkingDir: ROOT,
    entryPoints: [`${FOLDER}/main.tsx`, `${FOLDER}/style.css`, `${FOLDER}/icon.svg`],
    outdir: join(outdir, 'static'),
    entryNames: '[name]-[hash]',
    bundle: true,
    write: false,
    format: 'esm',
    platform: 'browser',
    target: 'es2022',
    jsx: 'automatic',
    jsxImportSource: 'preact',
    loader: { '.svg': 'copy' },
    minify: true,
    legalComments: 'none',
    metafile: true,
    logLevel: 'warning',
  });
  mkdirSync(join(outdir, 'static'), { recursive: true });
  let page = readFileSync(join(ROOT, FOLDER, 'index.html'), 'utf8');
  for (const { path, contents } of outputFiles) {
    const name = basename(path);
    writeWithPacked(path, contents);
    page = page.replace(`static/${name.replace(/-[A-Z0-9]{8}(?=\.)/, '')}`, `static/${name}`);
  }
  writeWithPacked(join(outdir, 'index.html'), Buffer.from(page));
  writeFileSync(join(outdir, 'LICENSES.txt'), licencesOf(Object.keys(metafile.inputs)));
}

/** @param {string} path @param {Uint8Array} contents */
function writeWithPacked(path, contents) {
  writeFileSync(path, contents);
  writeFileSync(`${path}.br`, brotliCompressSync(contents));
  writeFileSync(`${path}.gz`, gzipSync(contents, { level: 9 }));
}
