/**
 * Whether code may `import` a package. Before Node 22.15, a hook for that needs a thread of its own, which triples the
 * cost of starting a thread or fork. A false alarm costs only that time.
 */
import { readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname, resolve } from 'node:path';
import { orElse } from '../../../base/or-else.js';

/** The groups are the request of a statement and of a call. A computed one has neither. */
const IMPORT =
  /\b(?:from|import)\s*['"]([^'"\n]+)['"]|\bimport(?:\.meta\.resolve)?\s*\((?:\s*['"]([^'"\n]+)['"]\s*[,)])?/g;

/** Follows relative imports. `needsHook` decides on the other requests of a file. */
export function mayImportPackage(
  path: string,
  code: string,
  needsHook: (request: string, file: string) => boolean,
): boolean {
  const texts = new Map([[path, code]]);

  // The loop also visits the files that it adds.
  for (const [file, text] of texts) {
    for (const [, ofStatement, ofCall] of text.matchAll(IMPORT)) {
      const request = ofStatement ?? ofCall;
      if (request === undefined) return true;

      if (request.startsWith('.')) {
        const next = resolve(dirname(file), request.replace(/\?.*/, ''));
        if (!texts.has(next))
          texts.set(
            next,
            orElse(() => readFileSync(next, 'utf8'), ''),
          );
      } else if (!isBuiltin(request) && needsHook(request, file)) {
        return true;
      }
    }
  }
  return false;
}
