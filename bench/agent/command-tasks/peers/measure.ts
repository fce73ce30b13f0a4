/**
 * A program that measures one run of one peer. `compare.ts` starts it in namespaces of its own, so all processes in
 * /proc belong to the peer, and the kernel kills them at the end.
 */
import { readdirSync } from 'node:fs';
import { cpuMsWithChildren } from '../processes.js';
import type { Sample } from './peer.js';
import { PEERS } from './peers.js';

const WARM_UP = 1 / 5;

/** CPU time of all processes, those that have ended included. */
function cpuMsOfAll(): number {
  const pids = readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map(Number);
  return pids.reduce((sum, pid) => sum + cpuMsWithChildren(pid), 0);
}

async function measure(name: string, directory: string, workDirectory: string): Promise<Sample> {
  const { commands, start } = PEERS[name]!;
  const peer = await start(directory, workDirectory);
  await peer.run(commands * WARM_UP);
  const beforeMs = cpuMsOfAll();
  const wallMs = await peer.run(commands);
  const cpuMs = cpuMsOfAll() - beforeMs;
  // The first client fills caches.
  await peer.submitOne?.();
  const latencyMs = (await peer.submitOne?.()) ?? null;
  return { commandMs: wallMs / commands, cpuMs: cpuMs / commands, latencyMs };
}

const [name = '', directory = '', workDirectory = ''] = process.argv.slice(2);
// Some peers leave files there.
delete process.env.NODE_EXTRA_CA_CERTS;
delete process.env.XDG_CACHE_HOME;
process.env.HOME = workDirectory;
process.env.TMPDIR = workDirectory;
const answer = await measure(name, directory, workDirectory).catch((error: unknown) => String(error));
process.send!(answer, () => process.exit(0));
