/**
 * `POST /files/outputs`: the short outputs of many tasks in one response. Requests for each index would cost an array
 * more than its commands do. Whatever is unusual about a task is left to the other endpoints of files.
 */
import { closeSync, constants, existsSync, openSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { invalid } from '../../base/errors.js';
import type { Exchange } from '../../base/exchange.js';
import { orElse } from '../../base/or-else.js';
import { MIB } from '../../base/size.js';
import { logsOf } from '../../containers/sandbox/log-folder.js';
import { type Access, REFUSED } from '../../platform/http/access.js';
import { readJson } from '../../platform/http/body.js';
import { respondJson } from '../../platform/http/responses.js';
import type { Route } from '../../platform/http/router.js';
import { gather } from '../../platform/http/time-slices.js';
import { cleanPath, type Roots } from '../../platform/http/virtual-files.js';
import { readUntrusted } from '../../platform/system/files.js';
import { pathOfOpenFile } from '../../platform/system/system.js';
import {
  MAX_OUTPUT_DIRECTORIES,
  MAX_SHORT_OUTPUT_BYTES,
  type ShortOutputJson,
} from '../../protocol/agent-responses.js';
import { mayReadPath, type Place } from './file-access.js';

async function directoriesIn(exchange: Exchange): Promise<string[]> {
  const { directories } = ((await readJson(exchange, MIB)) ?? {}) as { readonly directories?: unknown };
  const isList = Array.isArray(directories) && directories.length <= MAX_OUTPUT_DIRECTORIES;
  if (isList && directories.every((path) => typeof path === 'string')) return directories;

  const reason = `it is not a list of at most ${MAX_OUTPUT_DIRECTORIES} paths`;
  throw invalid('directories', directories, reason, 'send {"directories": [PATH]}');
}

/** Null if the stream is long or was rotated. Throws if it is missing, a link or a pipe. */
function readStream(path: string): string | null {
  const bytes = readUntrusted(path, MAX_SHORT_OUTPUT_BYTES + 1);
  return bytes.length > MAX_SHORT_OUTPUT_BYTES || existsSync(`${path}.1`) ? null : bytes.toString('base64');
}

/** Follows no link within the sandbox, since a task controls those. Throws the errors of the file system. */
function readOutput(roots: Roots, path: string): ShortOutputJson | null {
  const clean = cleanPath(path);
  const [virtual, sandbox] = roots.find(clean) ?? [];
  if (virtual === undefined || sandbox === undefined) return null;

  const root = realpathSync.native(sandbox);
  roots.noteRead?.(root);

  const folder = join(root, clean.slice(virtual.length));
  const wanted = existsSync(logsOf(folder)) ? logsOf(folder) : folder;
  const descriptor = openSync(wanted, constants.O_RDONLY | constants.O_DIRECTORY);
  try {
    const directory = pathOfOpenFile(descriptor, wanted);
    if (realpathSync.native(directory) !== wanted) return null;

    const stdout = readStream(join(directory, 'stdout'));
    const stderr = readStream(join(directory, 'stderr'));
    return stdout === null || stderr === null ? null : { stdout, stderr };
  } finally {
    closeSync(descriptor);
  }
}

export function outputsRoute(roots: Roots, access: Access, place: Place): Route {
  return {
    method: 'POST',
    path: '/files/outputs',
    async handle(exchange) {
      const subject = access.authenticate(exchange, 'readonly');
      if (subject === REFUSED) return;

      const read = function* (directories: readonly string[]): Generator<ShortOutputJson | null> {
        for (const directory of directories) {
          const mayRead = mayReadPath(access.authorizer, subject, place, directory);
          const output = mayRead ? orElse(() => readOutput(roots, directory), null) : null;

          for (const name of ['stdout', 'stderr'] as const) {
            if (mayRead && (output?.[name] ?? '') === '') continue;
            const entry = { action: 'READ_FILE', details: { path: `${directory}/${name}` }, isRepeated: true };
            access.audit.answered(exchange.request, mayRead ? 'ok' : 'denied', entry);
          }
          yield output;
        }
      };
      respondJson(exchange, { outputs: await gather(read(await directoriesIn(exchange))) });
    },
  };
}
