/**
 * Fault injection with real ZooKeeper servers, masters, agents and frameworks on separate hosts: every fault once, in
 * random order by seed. Run by `npm run test:faults`, alone: it needs root and the whole machine.
 */
import { after, before, describe, test } from 'node:test';
import { mix32 } from '../../src/base/mix32.js';
import { NO_ZOOKEEPER } from '../platform/ha/zookeeper-servers.js';
import { allFaults, type Fault } from './faults.js';
import { NO_NETWORK } from './network.js';
import { type Play, startPlay } from './play.js';

const SEED = Number(process.env['METE_FAULT_SEED'] ?? 1);
/** Runs only faults with this text in their name. */
const ONLY = process.env['METE_FAULT_ONLY'] ?? '';
const ROUNDS = Number(process.env['METE_FAULT_ROUNDS'] ?? 1);

function shuffled(round: number): Fault[] {
  const faults = allFaults();
  const key = (fault: Fault): number => mix32(SEED + 1000 * round + faults.indexOf(fault));
  return faults.filter(({ name }) => name.includes(ONLY)).sort((a, b) => key(a) - key(b));
}

const skip = NO_ZOOKEEPER === false ? NO_NETWORK : NO_ZOOKEEPER;

describe(`nothing is lost (METE_FAULT_SEED=${SEED})`, { skip }, () => {
  let play: Play;

  before(async () => {
    play = await startPlay(SEED);
  });
  after(() => play.close());

  for (let round = 0; round < ROUNDS; round++) {
    for (const fault of shuffled(round)) {
      test(fault.name, { skip: fault.missing ?? false }, () => play.make(fault));
    }
  }

  test('at the end each task has one terminal status, nothing is allocated, and the registry is correct', async (t) => {
    t.diagnostic(await play.finish());
  });
});
