/**
 * The default work directories of masters and agents. They outlast a reboot. Each machine and port has its own, because
 * machines may share a home directory, and one machine may run several daemons.
 */
import { existsSync, lstatSync, mkdirSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { errorMessage, MeteError } from '../base/errors.js';
import { orElse } from '../base/or-else.js';
import { shellQuote } from '../base/shell-quote.js';
import { makeOpenDirectory, namesIn } from '../platform/system/files.js';
import { stateDirectory } from '../platform/system/state-directory.js';
import type { Host } from './host.js';

export type DaemonKind = 'master' | 'agent';
type Environment = Host['environment'];

/** A shared home directory may have the directories of many machines. */
const MOST_NAMED = 3;

const isRoot = (): boolean => process.getuid?.() === 0;

/** The work directory of a daemon on this machine that was given none. It may not exist yet. */
export function defaultWorkDir(kind: DaemonKind, port: number, environment: Environment): string {
  return join(stateDirectory(environment), `${kind}-${hostname()}-${port}`);
}

/** The default directory that agents had up to 0.7.0, if this user has one. */
function formerAgentDirs(): string[] {
  const path = join(tmpdir(), `mete-agent-${process.getuid?.() ?? -1}`);
  return lstatSync(path, { throwIfNoEntry: false })?.uid === process.getuid?.() ? [path] : [];
}

/** An agent that started anew would leave the tasks, results and volumes there to the next reboot. */
function refuseFormerData(former: string, path: string): void {
  if (!['slaves', 'volumes'].some((name) => namesIn(join(former, name)).length > 0)) return;

  const [from, to] = [shellQuote(former), shellQuote(path)];
  const reason = `it is new, but ${former} has the sandboxes or volumes of an earlier agent, which a reboot may delete`;
  const hint = `to keep running tasks, add --work-dir ${from}; if none runs, move the data: mv ${from} ${to}`;
  throw new MeteError('INVALID_ARGUMENT', { field: 'work directory', value: path, reason, hint });
}

/** Tasks of other users must reach their sandboxes below the directory of root. */
function makeParent(path: string): void {
  try {
    if (isRoot()) makeOpenDirectory(dirname(path));
    else mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  } catch (cause) {
    const reason = `it cannot be created: ${errorMessage(cause)}`;
    const hint = 'set --work-dir or XDG_STATE_HOME to a directory that you can write to';
    throw new MeteError('INVALID_ARGUMENT', { field: 'work directory', value: path, reason, hint, cause });
  }
}

/**
 * Returns the default work directory for a daemon that starts now. At the first start, it names the directories that
 * another hostname or port has left. Throws MeteError INVALID_ARGUMENT.
 */
export function openDefaultWorkDir(
  kind: DaemonKind,
  port: number,
  environment: Environment,
  warn: (text: string) => void,
): string {
  const path = defaultWorkDir(kind, port, environment);
  if (existsSync(path)) return path;

  makeParent(path);
  const former = kind === 'agent' ? formerAgentDirs() : [];
  for (const directory of former) refuseFormerData(directory, path);

  const siblings = namesIn(dirname(path)).filter((name) => name === kind || name.startsWith(`${kind}-`));
  const earlier = [...former, ...siblings.map((name) => join(dirname(path), name))];
  if (earlier.length > 0) {
    const more = earlier.length > MOST_NAMED ? ` and ${earlier.length - MOST_NAMED} more` : '';
    const named = `${earlier.slice(0, MOST_NAMED).join(', ')}${more}`;
    warn(`this ${kind} starts empty in ${path}; to continue with the data in ${named}, restart it with --work-dir`);
  }
  // Jobs have variables and files that other accounts must not read. A failure shows when the registry is opened.
  if (kind === 'master') orElse(() => mkdirSync(path, { mode: 0o700 }), undefined);
  return path;
}
