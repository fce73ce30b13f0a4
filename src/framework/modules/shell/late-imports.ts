/** What code loads through `createRequire`, or looks up with `require.resolve`. The bundler follows neither. */
import { readFileSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { dirname } from 'node:path';
import { orElse } from '../../../base/or-else.js';
import { packageNameOf } from '../worker/sent-code.js';
import { folderOf } from './package-folders.js';

const RESOLVER = /\bcreateRequire\b|\b(?:require|import\.meta)\??\.resolve\b|\bmodule\.require\b/;
const REQUIRE_VARIABLE = /(?<![\w$])([\w$]+)\s*=[^=;\n]{0,40}createRequire\b/g;
/** A call with a literal: the name of the function, or the end of the expression that returns it, and the literal. */
const CALL = /(createRequire\)?\([\w.]+\)|(?<![\w$])[\w$]+|\))\(\s*['"`]([\w@.][^'"`$\\\n]{0,255})/g;

export function resolvesLate(text: string): boolean {
  return RESOLVER.test(text);
}

/** The literals that are passed to a function which may be a `require`. */
export function* lateRequests(text: string): Generator<string> {
  const variables = [...text.matchAll(REQUIRE_VARIABLE)].map(([, name]) => name);

  for (const [, callee = '', request = ''] of text.matchAll(CALL)) {
    // `path.resolve` and the like may name data, which must not travel.
    const callees = request.startsWith('.') && request.endsWith('.json') ? /require/i : /require|^resolve$|^\)$/i;
    if ((callees.test(callee) || variables.includes(callee)) && !isBuiltin(request)) yield request;
  }
}

/**
 * The installed packages that a file names so, itself or in the files that it requires. Its manifest may not name them,
 * and code that probes for a missing one would go on with a wrong value. A false alarm only sends more bytes.
 */
export function* latePackages(
  path: string,
  text: string,
  seen = new Set([path]),
): Generator<{ readonly name: string; readonly folder: string }> {
  for (const request of lateRequests(text)) {
    const name = packageNameOf(request);
    if (name !== null) {
      const folder = folderOf(name, dirname(path));
      if (folder !== '') yield { name, folder };
      continue;
    }

    const file = orElse(() => createRequire(path).resolve(request), '');
    if (/\.c?js$/.test(file) && !seen.has(file)) yield* latePackages(file, readFileSync(file, 'utf8'), seen.add(file));
  }
}
