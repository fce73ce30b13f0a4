/** All moves with their frequencies: those of the allocator's model, queries, copies and invalid calls. */
import type { Decisions } from '../../allocator/model/decisions.js';
import { anyStep, callsOf } from '../../allocator/model/steps.js';
import * as batch from './batch-rounds.js';
import * as master from './master-calls.js';
import * as inUse from './rounds.js';
import type { Move } from './scene.js';
import { call, Own } from './side.js';

const ofModel: Move = (scene, decide) => {
  // The model updates a framework from its last description, and other moves add frameworks too.
  for (const id of scene.frameworks) {
    if (!scene.described.has(id)) scene.described.set(id, { roles: scene.lead.framework(id).roles });
  }
  return callsOf(scene, anyStep(decide));
};

const query: Move = function* (scene, decide) {
  const { frameworkId, role } = decide.maybe(scene.clients()) ?? { frameworkId: 'nobody', role: 'a' };
  yield decide.pick([
    call('agent', decide.maybe(scene.agents) ?? 'nowhere'),
    call('framework', frameworkId),
    call('role', role),
    call('metrics'),
    call('nextDeadlineMs'),
    call('demand', frameworkId, role),
    call('precedence', frameworkId, role),
    call('waitingClient', frameworkId, role),
    call('plannedStart', frameworkId, role),
    call('explainWaiting', frameworkId, scene.nowMs),
    call('explain', scene.nowMs + scene.intervalMs, decide.chance(0.5)),
  ]);
};

const copy: Move = function* (scene, decide) {
  const json = JSON.stringify(scene.release.allocator.snapshot());
  yield decide.pick([
    call('side.fork'),
    call('side.runFork', scene.nowMs + scene.intervalMs),
    call('side.restore'),
    call('side.restore', new Own('the snapshot of the release', () => json)),
  ]);
};

const WRONG_VALUES = [undefined, null, -1, 0.5, NaN, 1e300, '', 'nowhere', true, {}, [], [null]];

/** Replaces a value, or one of its fields or items, by a wrong one. */
function spoiled(decide: Decisions, value: unknown): unknown {
  const isPlain = typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;
  const key = isPlain || Array.isArray(value) ? decide.maybe(Object.keys(value)) : undefined;
  if (key === undefined || decide.chance(0.2)) return decide.pick(WRONG_VALUES);

  const fields = value as Record<string, unknown>;
  return Object.assign(Array.isArray(value) ? [...value] : { ...fields }, { [key]: spoiled(decide, fields[key]) });
}

/** The calls of another move, some with a wrong argument. The master's calls do not check theirs. */
const invalid: Move = function* (scene, decide) {
  const move = decide.pick([ofModel, ofModel, query, inUse.addAgents, inUse.answerLate, inUse.endTasks]);
  for (const { method, args } of move(scene, decide)) {
    const wrong = method.includes('.') || decide.chance(0.3) ? -1 : decide.below(args.length);
    yield { method, args: args.map((value, at) => (at === wrong ? spoiled(decide, value) : value)) };
  }
};

type Moves = readonly (readonly [weight: number, move: Move])[];

const BASIC: Moves = [
  [40, ofModel],
  [8, inUse.rounds],
  [5, batch.batchRound],
  [3, batch.releaseTasks],
  [3, inUse.answerLate],
  [3, inUse.endTasks],
  [2, inUse.readOldTable],
  [5, query],
  [2, copy],
  [4, invalid],
];

const IN_USE: Moves = [
  [18, inUse.rounds],
  [10, batch.batchRound],
  [5, batch.releaseTasks],
  [3, inUse.addAgents],
  [2, inUse.addFrameworks],
  [2, inUse.updateAgents],
];

const OF_MASTER: Moves = [
  [10, master.steeredRun],
  [12, master.steer],
  [2, master.readPreemption],
];

const OF_JOBS: Moves = [
  [6, master.queueJob],
  [4, master.useQueue],
  [2, master.plan],
];

/** The moves of one play. Each play leaves out some groups, so that the others reach deeper states. */
export function anyMoves(decide: Decisions, count: number): Move[] {
  const groups = decide.some([IN_USE, OF_MASTER, OF_JOBS], 0.5);
  const weighted = [BASIC, ...groups].flat().flatMap(([weight, move]) => Array<Move>(weight).fill(move));
  const first = groups.includes(IN_USE) ? [inUse.addAgents, inUse.addFrameworks] : [];
  return [...first, ...Array.from({ length: count }, () => decide.pick(weighted))];
}
