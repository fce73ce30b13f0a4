/** Runs a play in namespaces of its own. When it ends, the kernel removes its processes, mounts and network. */
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { hasProgram } from '../platform/ha/server-process.js';
import type { Outcome } from './play.js';
import type { PlayOptions } from './world.js';

const PLAY = fileURLToPath(new URL('play.ts', import.meta.url));
const NAMESPACES = ['--mount', '--net', '--pid', '--ipc', '--mount-proc', '--kill-child'];
/** The first process must collect orphans, such as the executors of a killed agent. A shell does, and Node does not. */
const INIT = ['bash', '-c', '"$@"; exit', 'init'];

/** Why this machine cannot run plays; null if it can. */
export function obstacle(): string | null {
  const lacking = ['unshare', 'nsenter', 'setpriv', 'ip', 'bindfs', 'etcd', 'faketime'].filter(
    (name) => !hasProgram(name),
  );
  if (lacking.length > 0) return `it needs ${lacking.join(', ')}`;
  if (spawnSync('unshare', [...NAMESPACES, 'true']).status !== 0) return 'it needs root, to make namespaces';

  return existsSync('/dev/fuse') ? null : 'it needs /dev/fuse';
}

export async function playIsolated(options: PlayOptions): Promise<Outcome> {
  mkdirSync(options.directory);

  // The plays of a run share a home directory, and so the code cache of the commands. From version 22 on, Node
  // caches the code of the servers, too.
  const home = dirname(options.directory);
  const env = { PATH: process.env['PATH'], HOME: home, NODE_COMPILE_CACHE: join(home, '.cache-node') };
  const node = [process.execPath, '--import', 'tsx', PLAY, JSON.stringify(options)];
  const args = ['--pdeathsig', 'KILL', 'unshare', ...NAMESPACES, ...INIT, ...node];

  // Linux divides CPU time among sessions. In a single one, all plays together would get as much as one other program.
  const child = spawn('setpriv', args, { env, detached: true, stdio: ['ignore', 'pipe', 'inherit'] });
  const output = await text(child.stdout);

  if (output === '')
    return { passed: 0, allowances: [], failure: { promise: 'error', message: 'the play has crashed' } };
  return JSON.parse(output);
}
