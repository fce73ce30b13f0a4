/** Functions on a cluster, through `connect`. */
import { connect } from '../../../src/library/calls/connect.js';
import { mb, ms, problem, us } from '../../harness/problem.js';
import { comparePeers } from './peers.js';

export default problem<{ calls: number; items: number }>({
  name: 'calls',
  title: 'connect: calls of an empty function',
  shape: 'Client, master and agent are one process. Calls run one after the other, then as a map over a generator.',
  parameters: { calls: 'calls after the first one', items: 'items of the map' },
  metrics: {
    first: ms('the first call, which bundles the function and starts an executor'),
    call: ms('a later call of the same function'),
    inline: ms('a call of a new function with the same code, as in a request handler'),
    item: us('the map, divided by the number of items'),
    early: mb('resident memory after a fifth of the items'),
    late: mb('resident memory after all items'),
  },
  mainSteps: { call: 'a call', first: 'the first call' },
  scales: {
    tiny: [{ name: 'large', size: { calls: 3, items: 20 } }],
    quick: [{ name: 'large', size: { calls: 100, items: 2000 } }],
    default: [{ name: 'large', size: { calls: 1000, items: 1_000_000 } }],
  },
  contenders: {
    async cluster(run, { calls, items }) {
      const cluster = await connect({ local: true });
      try {
        const time = async (metric: 'first' | 'call' | 'inline', call: (value: number) => number): Promise<void> => {
          const sentMs = performance.now();
          await cluster.run(call, 1);
          run.addSample(metric, performance.now() - sentMs);
        };
        const same = (value: number): number => value;
        for (let i = 0; i <= calls; i++) await time(i === 0 ? 'first' : 'call', same);
        for (let i = 0; i < calls; i++) await time('inline', (value) => value);
        const startMs = performance.now();
        let count = 0;
        for await (const one of cluster.map(() => 1, Array<null>(items).keys())) {
          count += one;
          if (count === items / 5) run.addSample('early', process.memoryUsage.rss() / 2 ** 20);
        }
        run.addSample('item', (performance.now() - startMs) / items);
        run.addSample('late', process.memoryUsage.rss() / 2 ** 20);
        run.report('items', count);
      } finally {
        await cluster.close();
      }
    },
  },
  comparePeers,
});
