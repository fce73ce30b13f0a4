/** Compares mete with other programs that run commands. */
import { markdownTable } from '../../../harness/markdown.js';
import { compareWithPeers, medianTime } from '../../../harness/peers.js';
import type { Sample } from './peer.js';
import { PEERS } from './peers.js';

function tableOf(titles: ReadonlyMap<string, string>, samples: ReadonlyMap<string, readonly Sample[]>): string {
  const rows = [...samples].map(([name, all]) => {
    const figures = [all.map((one) => one.commandMs), all.map((one) => one.cpuMs), all.map((one) => one.latencyMs)];
    return [titles.get(name)!, ...figures.map(medianTime)];
  });
  const head = ['program', 'wall time per command', 'CPU time per command', 'one command, from the start of a client'];
  return markdownTable(head, rows);
}

export function comparePeers(): Promise<boolean> {
  return compareWithPeers({ peers: PEERS, program: new URL('./measure.js', import.meta.url), tableOf });
}
