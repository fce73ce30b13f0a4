/** Shared by the benchmarks that decline offers: the cluster, and rounds in which all offers are declined. */
import type { Offer } from '../../src/allocator/model.js';
import {
  FOREVER,
  fragmentedPorts,
  frameworksIn,
  INTERVAL_MS,
  type OfferingAllocator,
  partlyUsedAgents,
  recoverAll,
  recoverList,
  SETUP_METRICS,
} from './cluster.js';
import { type Metric, ms } from './problem.js';
import type { Run } from './run.js';

export const DECLINE_TOTAL = 'cpus:24;mem:4096;disk:4096;ports:[31000-32000]';
export const DECLINE_USED = `cpus:16;mem:2014;disk:1024;ports:${fragmentedPorts(16)}`;

/** The steps of `addCluster` and `declineRounds`. */
export const DECLINE_METRICS: Readonly<Record<string, Metric>> = {
  ...SETUP_METRICS,
  'round 0': ms('first cycle after all was declined'),
  cycle: ms('median of all rounds'),
  decline: ms('decline all offers of a cycle, one by one'),
  'decline as a list': ms('decline them in one call, in every second round'),
};

/** Adds frameworks and partly used agents, timed; returns the offers of the first allocation. */
export function addCluster(
  run: Run,
  allocator: OfferingAllocator,
  size: { agents: number; frameworks: number },
): readonly Offer[] {
  const frameworks = frameworksIn('*', size.frameworks);
  const agents = partlyUsedAgents({ ...size, total: DECLINE_TOTAL, used: DECLINE_USED });
  run.once('add frameworks', () => {
    for (const framework of frameworks) allocator.addFramework(framework);
  });
  const { offers } = run.once('add agents', () => {
    for (const agent of agents) allocator.addAgent(agent);
    return allocator.run(0);
  });
  run.reportOffers('after adding', offers);
  return offers;
}

/** Declines all offers for a year, then times a cycle; repeats this. Returns the last offers and the time. */
export function declineRounds(
  run: Run,
  allocator: OfferingAllocator,
  first: readonly Offer[],
  rounds: number,
): { offers: readonly Offer[]; nowMs: number } {
  let offers = first;
  let nowMs = 0;
  for (let round = 0; round < rounds; round++) {
    if (round % 2 === 0) run.once('decline', () => recoverAll(allocator, offers, FOREVER));
    else run.once('decline as a list', () => recoverList(allocator, offers, FOREVER));
    nowMs += INTERVAL_MS;
    const atMs = nowMs;
    offers = run.once('cycle', () => allocator.run(atMs)).offers;
    if (round === 0) run.copyLastSample('round 0', 'cycle');
    run.reportOffers(`round ${round}`, offers);
  }
  return { offers, nowMs };
}
