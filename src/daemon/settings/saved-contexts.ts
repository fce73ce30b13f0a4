/**
 * The file with the contexts of a user: named clusters, each with the address of its master and the files of a
 * credential. It is `mete/contexts.json` in the user's configuration directory, with mode 0600.
 */
import { closeSync, existsSync, mkdirSync, openSync, realpathSync } from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage, MeteError } from '../../base/errors.js';
import { isObject } from '../../base/fields.js';
import { replaceFile } from '../../base/replace-file.js';
import { rejectValue } from '../../platform/settings/setting.js';
import { readJsonFile } from '../../platform/settings/text-file.js';
import { lockFile } from '../../platform/storage/file-lock.js';

type Environment = Readonly<Record<string, string | undefined>>;

/** The flags that a context replaces. */
export interface SavedContext {
  readonly master: string;
  readonly principal?: string;
  readonly secretFile?: string;
  readonly credential?: string;
  readonly tlsCa?: string;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
}

export interface SavedContexts {
  /** The name of the context in use. */
  readonly current: string | null;
  readonly contexts: ReadonlyMap<string, SavedContext>;
}

const FIELDS: readonly string[] = [
  'master',
  'principal',
  'secretFile',
  'credential',
  'tlsCa',
  'tlsCert',
  'tlsKey',
] satisfies (keyof SavedContext)[];
const SOURCE = 'contexts file';
const HINT = 'correct the file, or delete it and create it again with mete context set';
const EMPTY: SavedContexts = { current: null, contexts: new Map() };

/** The path of the file; null without a configuration directory. XDG ignores relative paths. */
export function contextsPath({ XDG_CONFIG_HOME: config = '', HOME: home = '' }: Environment): string | null {
  if (isAbsolute(config)) return join(config, 'mete', 'contexts.json');
  return isAbsolute(home) ? join(home, '.config', 'mete', 'contexts.json') : null;
}

function contextOf(path: string, name: string, value: unknown): SavedContext {
  const fields = isObject(value) ? value : {};
  const unknown = Object.keys(fields).find((key) => !FIELDS.includes(key));
  if (unknown !== undefined) {
    return rejectValue(SOURCE, path, `context ${JSON.stringify(name)} has an unknown field ${unknown}`, HINT);
  }
  const invalid = Object.entries(fields).find(([, text]) => typeof text !== 'string' || text === '');
  if (invalid !== undefined) {
    return rejectValue(SOURCE, path, `${invalid[0]} of context ${JSON.stringify(name)} is not a string`, HINT);
  }
  if (fields['master'] !== undefined) return fields as unknown as SavedContext;
  return rejectValue(SOURCE, path, `context ${JSON.stringify(name)} has no master`, HINT);
}

/** Reads the file; without one there are no contexts. Throws MeteError, which names the file, if it is invalid. */
export function readContexts(environment: Environment): SavedContexts {
  const path = contextsPath(environment);
  if (path === null || !existsSync(path)) return EMPTY;
  const content = readJsonFile(path, SOURCE, HINT);
  const { contexts, current = null } = isObject(content) ? content : {};
  if (!isObject(contexts) || (current !== null && typeof current !== 'string')) {
    return rejectValue(SOURCE, path, 'it is not {"current": …, "contexts": {…}}', HINT);
  }
  const entries = Object.entries(contexts).map(([name, value]) => [name, contextOf(path, name, value)] as const);
  return { current, contexts: new Map(entries) };
}

/** How long another command may change the file. */
const LOCK_MS = 10_000;
const PAUSE_MS = 10;

/** Opens and locks a directory, so that commands change its file one after the other. Closing it ends the lock. */
async function lockDirectory(directory: string): Promise<number> {
  const descriptor = openSync(directory, 'r');
  const endMs = performance.now() + LOCK_MS;
  // Where locks do not work, as on some network file systems, the change is made without one.
  while (lockFile(descriptor) === 'held' && performance.now() < endMs) await sleep(PAUSE_MS);
  return descriptor;
}

/** Replaces the file at once; a symbolic link to it stays. */
function writeContexts(known: string, { current, contexts }: SavedContexts): void {
  const text = `${JSON.stringify({ current, contexts: Object.fromEntries(contexts) }, null, 2)}\n`;
  const path = existsSync(known) ? realpathSync(known) : known;
  replaceFile(path, text, { survives: 'power-failure', mode: 0o600 });
}

/** Changes the contexts, while other commands wait. Throws MeteError, also of `change`. */
export async function changeContexts(
  environment: Environment,
  change: (saved: SavedContexts) => SavedContexts,
): Promise<Readonly<Record<'before' | 'after', SavedContexts>>> {
  const known = contextsPath(environment);
  if (known === null) {
    change(readContexts(environment));
    const detail = { field: 'HOME', value: environment['HOME'], reason: 'there is no configuration directory' };
    throw new MeteError('INVALID_ARGUMENT', { ...detail, hint: 'set HOME or XDG_CONFIG_HOME to an absolute path' });
  }
  let lock: number | null = null;
  try {
    mkdirSync(dirname(known), { recursive: true, mode: 0o700 });
    lock = await lockDirectory(dirname(known));
    const before = readContexts(environment);
    const after = change(before);
    writeContexts(known, after);
    return { before, after };
  } catch (cause) {
    if (cause instanceof MeteError) throw cause;
    const reason = errorMessage(cause);
    return rejectValue(SOURCE, known, reason, 'make its directory writable, or set XDG_CONFIG_HOME', cause);
  } finally {
    if (lock !== null) closeSync(lock);
  }
}

/** The context with a name. Throws MeteError NOT_FOUND, which lists the others. */
export function contextNamed({ contexts }: SavedContexts, name: string, source = 'context'): SavedContext {
  const found = contexts.get(name);
  if (found !== undefined) return found;
  const names = [...contexts.keys()].join(', ');
  const hint = names === '' ? 'mete context set NAME --master HOST:PORT adds one' : `use one of ${names}`;
  throw new MeteError('NOT_FOUND', { field: source, value: name, reason: 'there is no such context', hint });
}
