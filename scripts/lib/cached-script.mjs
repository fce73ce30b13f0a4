/** Prepares a bundle for src/bin/run-bundle.ts, which runs it with V8's code cache. */
import { createHash } from 'node:crypto';

/** `import(`, except as a method or in a text. test/tidy/cached-scripts.test.ts checks the result with a parser. */
const IMPORT = /(?<![.}"\w])import\((?!\))/g;

/** @param {string} character */
const escaped = (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

/**
 * The code in ASCII, and its hash. A script from a code cache cannot use `import()`, so it calls `meteImport` instead.
 * @param {string} bundle
 */
export function cachedScript(bundle) {
  const code = bundle
    .replace(/^#!.*\n/, '')
    .replace(IMPORT, 'meteImport(')
    // esbuild escapes such characters except in regular expressions.
    .replace(/[\u0080-\uffff]/g, escaped);

  return { code, hash: createHash('sha256').update(code).digest('hex').slice(0, 32) };
}
