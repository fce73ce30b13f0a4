/** How esbuild makes one file for Node from many. */
import { ROOT } from './process.mjs';

/** Options of the bundles in dist/; `metafile` lists the packages in them, for their licenses. */
export const NODE_BUNDLE = /** @type {const} */ ({
  absWorkingDir: ROOT,
  bundle: true,
  format: 'esm',
  platform: 'node',
  target: 'node20',
  minifySyntax: true,
  minifyWhitespace: true,
  legalComments: 'none',
  metafile: true,
  logLevel: 'warning',
});

/** Native code that packages use if it is installed. */
export const OPTIONAL_NATIVE = ['bufferutil', 'utf-8-validate', 'msgpackr-extract', '@napi-rs/nice'];

/** Globals of CommonJS modules. There is no URL if a user bundles the file again as CommonJS. */
export const FOR_COMMON_JS = [
  "import { createRequire as meteCreateRequire } from 'node:module';",
  "import { dirname as meteDirname } from 'node:path';",
  "import { fileURLToPath as meteFileURLToPath } from 'node:url';",
  'const __filename = import.meta.url ? meteFileURLToPath(import.meta.url) : process.execPath;',
  'const __dirname = meteDirname(__filename), require = meteCreateRequire(__filename);',
].join('\n');
