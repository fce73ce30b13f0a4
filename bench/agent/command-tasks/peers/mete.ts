/** A master and an agent. A framework launches each command as a task, or `mete run --count` submits an array. */
import { packageFolder } from '../../../../src/base/package-folder.js';
import { startCommandCluster } from '../cluster.js';
import type { Peer } from './peer.js';

export const mete: Peer = {
  title: 'mete, a task for each command',
  commands: 4000,
  start: async (_directory, workDirectory) => {
    const cluster = await startCommandCluster(packageFolder(), workDirectory);
    return { run: (count) => cluster.runSingles(count), submitOne: () => cluster.runClient('run', '--', 'true') };
  },
};

export const meteArray: Peer = {
  title: 'mete, an array',
  commands: 10_000,
  start: async (_directory, workDirectory) => {
    const cluster = await startCommandCluster(packageFolder(), workDirectory);
    return { run: (count) => cluster.runArray(count) };
  },
};
