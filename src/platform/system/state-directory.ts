/** Where the programs of a user keep what outlasts a reboot. */
import { homedir } from 'node:os';
import { isAbsolute, join } from 'node:path';

type Environment = Readonly<Record<string, string | undefined>>;

export function stateDirectory({ XDG_STATE_HOME: state = '', HOME: home = '' }: Environment): string {
  if (isAbsolute(state)) return join(state, 'mete');
  return process.getuid?.() === 0 ? '/var/lib/mete' : join(isAbsolute(home) ? home : homedir(), '.local/state/mete');
}
