/** Plays and times the rounds of a cluster in use. A round is a cycle, the answers to its offers, and the ends of tasks. */
import type { HierarchicalAllocator } from '../../allocator/hierarchical-allocator.js';
import { CALLS, type CallsName, type Timed } from './calls.js';
import { type InUseOptions, InUseWorkload, type RoundOffers } from './workload.js';

const MEASURED_ROUNDS = 30;
/** These rounds fill the cluster, and V8 compiles the code. */
export const WARM_UP_ROUNDS = 40;
const ROUND_INTERVAL_MS = 1000;

export interface RoundTimes {
  cycleMs: number;
  answersMs: number;
  endsMs: number;
}

export interface InUseResult {
  /** The mean and the longest are those of the rounds after the warm-up. */
  readonly meanRound: RoundTimes;
  readonly longestCycleMs: number;
  readonly measuredRounds: readonly RoundTimes[];
  readonly runningTasks: number;
  /** A hash of all offers, in their order. */
  readonly digest: number;
}

export function totalMs({ cycleMs, answersMs, endsMs }: RoundTimes): number {
  return cycleMs + answersMs + endsMs;
}

/** FNV-1a over numbers. It makes no texts, whose collection would fall into the timed calls. */
function withOffers(digest: number, offers: RoundOffers): number {
  let hash = digest;
  const add = (value: number): void => void (hash = Math.imul(hash ^ value, 0x01000193));

  const addId = (id: string): void => {
    const number = Number(id.slice(1));
    if (Number.isInteger(number)) add(number);
    else for (let at = 0; at < id.length; at++) add(id.charCodeAt(at));
  };

  const lotsByRow = Array.from({ length: offers.count }, (_, row) => offers.resources(row).lots);
  for (const lots of lotsByRow) add(lots.length);
  for (const [row, lots] of lotsByRow.entries()) {
    addId(offers.frameworkId(row));
    addId(offers.agentId(row));
    for (const { amountMilli, ranges } of lots) {
      add(amountMilli);
      for (const bound of ranges) add(bound);
    }
  }
  return hash >>> 0;
}

/** `durationMsOf` runs a step and returns its duration. REQUIRES: the allocator is empty. */
export function playInUse(
  allocator: HierarchicalAllocator,
  options: InUseOptions,
  durationMsOf: (step: () => void) => number,
  callsName: CallsName = 'objects',
): InUseResult {
  const workload = new InUseWorkload(options);
  for (const framework of workload.frameworks()) allocator.addFramework(framework);
  for (const agent of workload.agents()) allocator.addAgent(agent);

  return playRounds(allocator, workload, durationMsOf, callsName);
}

/** Plays a workload on the agents and frameworks that the allocator has. */
export function playRounds(
  allocator: HierarchicalAllocator,
  workload: InUseWorkload,
  durationMsOf: (step: () => void) => number,
  callsName: CallsName,
  warmUpRounds = WARM_UP_ROUNDS,
): InUseResult {
  const startMs = allocator.clockMs;
  const calls = CALLS[callsName](allocator);
  const rounds: RoundTimes[] = [];
  let digest = 0;
  for (let round = 0; round < warmUpRounds + MEASURED_ROUNDS; round++) {
    const times = { cycleMs: 0, answersMs: 0, endsMs: 0 };
    const timedAs =
      (part: keyof RoundTimes): Timed =>
      (step) => {
        times[part] = durationMsOf(() => {
          step();
          allocator.counters(); // applies what is buffered for the engine
        });
      };

    const offers = calls.cycle(startMs + round * ROUND_INTERVAL_MS, timedAs('cycleMs'));
    const launched = Array.from({ length: offers.count }, (_, row) => workload.launch(round, offers, row));
    calls.answer(launched, timedAs('answersMs'));
    calls.end(workload.takeEnded(round), timedAs('endsMs'));
    rounds.push(times);

    // The offers are unpacked only now, so that this does not help the timed calls.
    digest = withOffers(digest, offers);
  }

  const measured = rounds.slice(warmUpRounds);
  const meanOf = (part: keyof RoundTimes): number =>
    measured.reduce((sum, times) => sum + times[part], 0) / measured.length;
  return {
    meanRound: { cycleMs: meanOf('cycleMs'), answersMs: meanOf('answersMs'), endsMs: meanOf('endsMs') },
    longestCycleMs: Math.max(...measured.map(({ cycleMs }) => cycleMs)),
    measuredRounds: measured,
    runningTasks: workload.runningTasks,
    digest,
  };
}
