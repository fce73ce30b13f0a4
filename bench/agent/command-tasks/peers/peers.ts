/** The compared programs, in the order of the table. */
import { hyperqueue } from './hyperqueue.js';
import { mete, meteArray } from './mete.js';
import type { Peer } from './peer.js';
import { ray } from './ray.js';
import { slurm } from './slurm.js';
import { parallel, spawnLoop, xargs } from './starters.js';

export const PEERS: Readonly<Record<string, Peer>> = {
  spawnLoop,
  xargs,
  mete,
  meteArray,
  parallel,
  hyperqueue,
  ray,
  slurm,
};
