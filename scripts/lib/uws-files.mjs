/**
 * dist/uws/: the binaries of uWebSockets.js for Linux on x64 and Node 22, see docs/adr/0007.
 * Elsewhere `ws` is used. Its license is in LICENSES.txt.
 */
import { cpSync, existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { licencesOf } from './licences.mjs';
import { ROOT } from './process.mjs';

const PACKAGE = 'node_modules/uWebSockets.js';
/** Module version 127 is that of Node 22. */
const BINARY = /^uws_linux_x64_127\.node$/;

/** Copies the files to a compiled tree. @param {string} tree */
export function copyUwsFiles(tree) {
  // A user may have replaced uws-pack by the original, which has its binaries at the top.
  const repacked = join(ROOT, PACKAGE, 'dist/bin');
  const from = existsSync(repacked) ? repacked : join(ROOT, PACKAGE);
  const to = join(tree, 'uws');
  mkdirSync(to, { recursive: true });
  for (const name of readdirSync(from)) {
    if (BINARY.test(name)) cpSync(join(from, name), join(to, name));
  }
  writeFileSync(join(to, 'LICENSES.txt'), licencesOf([`${PACKAGE}/package.json`]));
}
