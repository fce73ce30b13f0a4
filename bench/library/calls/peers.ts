/** Compares `connect` with other pools of workers. */
import { markdownTable } from '../../harness/markdown.js';
import { compareWithPeers, medianTime } from '../../harness/peers.js';
import { summarize } from '../../harness/statistics.js';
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
  const rows = [...samples].map(([name, all]) => {
    const time = (figure: keyof Sample): string => medianTime(all.map((one) => one[figure]));
    const perSecond = summarize(all.map((one) => one.perSecond)).median;
    const rate = `${Math.round(perSecond).toLocaleString('en')}/s`;
    return [titles.get(name)!, time('callMs'), rate, time('largeMs'), time('efficientMs'), time('otherMs')];
  });
  return markdownTable(HEAD, rows);
}

export function comparePeers(): Promise<boolean> {
  return compareWithPeers({ peers: PEERS, program: new URL('./measure.js', import.meta.url), tableOf });
}
