/** An argument of `mete bench compare` and `mete load compare`: the file of one run, or a directory with several. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { invalid } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import type { Side } from '../../sim/report/regression.js';

/** `read` reports a path that cannot be read. Throws MeteError. */
export function readSide<Result>(path: string, read: (file: string) => Result): Side<Result> {
  const names = orElse(() => readdirSync(path), null);
  if (names === null) return { name: path, runs: [{ file: path, result: read(path) }] };

  const files = names.filter((name) => /^[^.].*\.json$/i.test(name)).map((name) => join(path, name));
  if (files.length === 0) throw invalid('directory', path, 'it has no *.json file', 'write runs into it with --json');

  return { name: path, runs: files.sort().map((file) => ({ file, result: read(file) })) };
}
