/**
 * The steady states that Mesos' DeclineOffers benchmark converges to: half of all (framework, agent) pairs filtered,
 * and all of them. If everything is filtered and nothing changes, a cycle has no work. If the availability of every
 * agent changes slightly, each filter must be checked again.
 */
import { allocatorContenders } from '../../harness/contenders.js';
import { agentId, FOREVER, INTERVAL_MS, recoverAll, SETUP_METRICS, withLess } from '../../harness/cluster.js';
import { addCluster, DECLINE_TOTAL } from '../../harness/declining.js';
import { ENGINES, ms, problem, us } from '../../harness/problem.js';

/** Number of timed rounds around the middle, and of cycles that check all filters again. */
const HALF_ROUNDS = 5;
const LOOKS = 5;

export default problem<{ agents: number; frameworks: number }>({
  name: 'decline-filtered',
  title: 'DeclineOffers: half of all pairs filtered, and all of them',
  shape:
    "DeclineOffers' cluster after half of all frameworks, then after all, have declined every agent for a year. " +
    'The rounds before that are not timed.',
  parameters: { agents: 'agents of the cluster', frameworks: 'frameworks, all in role *' },
  metrics: {
    ...SETUP_METRICS,
    'half filtered': ms('cycle with half of all pairs filtered: every agent is offered to the other half'),
    'all filtered': us('cycle with everything filtered and nothing changed'),
    'looked at again': ms('cycle after the availability of every agent shrank a little: every filter still applies'),
  },
  mainSteps: { 'half filtered': 'a cycle with half of all pairs filtered' },
  scales: {
    tiny: [{ name: 'large', size: { agents: 10, frameworks: 12 } }],
    quick: [{ name: 'large', size: { agents: 300, frameworks: 60 } }],
    default: [
      { name: 'small', size: { agents: 1000, frameworks: 100 } },
      { name: 'large', size: { agents: 10_000, frameworks: 1000 }, contenders: ENGINES },
    ],
  },
  contenders: allocatorContenders((run, size, make) => {
    const allocator = make();
    let offers = addCluster(run, allocator, size);
    let nowMs = 0;
    const round = (timed: boolean): void => {
      recoverAll(allocator, offers, FOREVER);
      nowMs += INTERVAL_MS;
      offers = (timed ? run.once('half filtered', () => allocator.run(nowMs)) : allocator.run(nowMs)).offers;
    };
    const half = Math.floor(size.frameworks / 2);
    for (let i = 0; i < size.frameworks; i++) {
      const timed = i >= half && i < half + HALF_ROUNDS;
      round(timed);
      if (timed || i === size.frameworks - 2) run.reportOffers(`round ${i}`, offers);
    }
    run.report('offers when all is filtered', offers.length);
    run.repeat('all filtered', () => allocator.run((nowMs += INTERVAL_MS)));
    for (let look = 1; look <= LOOKS; look++) {
      allocator.pause();
      for (let i = 0; i < size.agents; i++) {
        allocator.updateAgent(agentId(i), { total: withLess(DECLINE_TOTAL, 'disk', look) });
      }
      allocator.resume();
      allocator.counters();
      offers = run.once('looked at again', () => allocator.run((nowMs += INTERVAL_MS))).offers;
      run.report(`offers when all is looked at again (${look})`, offers.length);
    }
    allocator.close();
  }),
});
