/** Where the programs of a user keep what outlasts a reboot. */
import { homedir } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { invalid } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';

type Environment = Readonly<Record<string, string | undefined>>;

/** Throws MeteError INVALID_ARGUMENT for a uid without an account and a home, as in many containers. */
export function stateDirectory({ XDG_STATE_HOME: state = '', HOME: home = '' }: Environment): string {
  if (isAbsolute(state)) return join(state, 'mete');
  if (process.getuid?.() === 0) return '/var/lib/mete';

  const folder = isAbsolute(home) ? home : orElse(homedir, '');
  if (isAbsolute(folder)) return join(folder, '.local/state/mete');

  const hint = 'set --work-dir or XDG_STATE_HOME to a directory that you can write to';
  throw invalid('HOME', home, 'this user has no home directory for the default work directory', hint);
}
