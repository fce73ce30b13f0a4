/** Compares `connect` with other pools of workers. */
import { markdownTable } from '../../harness/markdown.js';
import { duration } from '../../harness/numbers.js';
import { compareWithPeers } from '../../harness/peers.js';
import { PEERS, type Sample } from './pools.js';

const HEAD = [
  'program',
  'one call, median',
  '5,000 calls at once',
  'a 5 MB argument',
  'shortest call with 50 % efficiency',
  "another role's first call during a flood",
];

function tableOf(titles: ReadonlyMap<string, string>, samples: ReadonlyMap<string, readonly Sample[]>): string {
  const time = (ms: number | null): string => (ms === null ? '–' : duration(ms, 'ms'));
  const rows = [...samples].flatMap(([name, all]) =>
    all.map(({ callMs, perSecond, largeMs, efficientMs, otherMs }) => {
      const rate = `${Math.round(perSecond).toLocaleString('en')}/s`;
      return [titles.get(name)!, time(callMs), rate, time(largeMs), time(efficientMs), time(otherMs)];
    }),
  );
  return markdownTable(HEAD, rows);
}

export function comparePeers(): Promise<boolean> {
  return compareWithPeers({ peers: PEERS, program: new URL('./measure.js', import.meta.url), runs: 1, tableOf });
}
