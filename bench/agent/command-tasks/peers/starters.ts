/** Programs that start commands on this machine, without a cluster. */
import { availableParallelism } from 'node:os';
import { SPAWN_LOOP } from '../spawn-loop.js';
import { debianEnvironment, installDebian } from './packages.js';
import type { Peer } from './peer.js';
import { outputOf, timeProgram } from './programs.js';

const processors = availableParallelism();

export const spawnLoop: Peer = {
  title: '`posix_spawn` in a loop',
  commands: 1000,
  start: () =>
    Promise.resolve({ run: (commands) => timeProgram('python3', ['-c', SPAWN_LOOP, `${commands}`, `${processors}`]) }),
};

export const xargs: Peer = {
  title: '`xargs`',
  commands: 1000,
  start: () =>
    Promise.resolve({
      run: (commands) =>
        timeProgram('xargs', [`-P${processors}`, '-n1', 'sh', '-c'], { input: 'true\n'.repeat(commands) }),
    }),
};

/** Its manual recommends one `parallel` that starts several others for short commands ("Speeding up fast jobs"). */
export const parallel: Peer = {
  title: 'GNU parallel',
  commands: 300,
  install: (directory) => {
    installDebian(directory, ['parallel']);
    return /\d{8}/.exec(outputOf('parallel', ['--version'], { env: debianEnvironment(directory) }))?.[0] ?? '';
  },
  start: (directory) => {
    const env = debianEnvironment(directory);
    const most = `-j${processors}`;
    return Promise.resolve({
      run: (commands) => {
        const split = ['--pipe', '-N', `${Math.ceil(commands / processors)}`];
        return timeProgram('parallel', [most, ...split, 'parallel', most], { env, input: 'true\n'.repeat(commands) });
      },
      submitOne: () => timeProgram('parallel', [':::', 'true'], { env }),
    });
  },
};
