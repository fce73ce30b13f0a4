/** Random calls that only a master makes: steering, optimistic offers, the queue of jobs, preemption. */
import type { OpenOffers } from '../../../src/allocator/scheduler/pass/open-offers.js';
import { quantitiesFromRecord } from '../../../src/resources/quantities.js';
import type { Decisions } from '../../allocator/model/decisions.js';
import { anyPart, FRAMEWORK_CAPABILITIES, TOP_ROLES } from '../../allocator/model/pools.js';
import { answer } from './rounds.js';
import { type Move, ownClient, type Scene } from './scene.js';
import { call, Own, type Visit } from './side.js';

const TASKS = [
  { cpus: 1, mem: 32 },
  { cpus: 0.5, mem: 64 },
  { cpus: 4, mem: 128 },
  { cpus: 1, mem: 32, ports: 2 },
  { cpus: 1, mem: 32, gpus: 1 },
].map((amounts) => quantitiesFromRecord(amounts));

/** Some of what is held counts as unanswered offers. */
function anyOpenOffers(scene: Scene, decide: Decisions): OpenOffers[] {
  return decide
    .some(scene.held(), 0.2)
    .map(({ frameworkId, role, resources }) => ({ frameworkId, role, amounts: resources.scalarQuantities() }));
}

function anyVisit(scene: Scene, decide: Decisions): Visit {
  const agents = decide.pick([
    null,
    null,
    call('steering.usableAmong', decide.some([...scene.agents, 'nowhere'], 0.6)),
    call('steering.agentsFrom', decide.below(4), decide.pick([2, 100])),
    call('steering.gpuAgents'),
    call('steering.reservedFor', decide.pick(['a', 'a/x', 'b'])),
  ]);
  return { agents, allowsOverdraft: decide.chance(0.3), withoutLeftovers: decide.chance(0.2) };
}

export const steeredRun: Move = function* (scene, decide) {
  const visits = Array.from({ length: 1 + decide.below(3) }, () => anyVisit(scene, decide));
  const shutOut = decide.pick(['', '', ...scene.frameworks]);
  yield call('side.steeredRun', scene.later(decide), anyOpenOffers(scene, decide), visits, shutOut);
  if (decide.chance(0.8)) yield* answer(scene, decide, scene.lastTable);
};

export const steer: Move = function* (scene, decide) {
  const name = decide.maybe(scene.clients());
  const agentId = decide.maybe(scene.agents);
  if (name === undefined || agentId === undefined) return;

  const client = ownClient(name);
  const resources = anyPart(decide, decide.chance(0.7) ? scene.available(agentId) : scene.total(agentId));
  const offer = { ...name, agentId, resources };
  const open = anyOpenOffers(scene, decide);
  const holder = { client, task: decide.pick(TASKS), optimistic: resources.scalarQuantities() };
  const waiting = decide.some(scene.clients(), 0.3).map(ownClient);

  const calls = [
    call('steering.setLimits', client, decide.pick([0, 1, 3, Infinity, Infinity]), decide.pick([0, 2])),
    call('steering.addGrants', client, decide.pick([1, 5])),
    call('steering.partOfCpus', 1500),
    call('steering.passOn', decide.some(scene.agents, 0.5), decide.chance(0.3) ? null : waiting),
    call('steering.filterDeadlineMs', { refuseSeconds: decide.pick([0, 0.2, 3]) }),
    call('steering.firstFilterEndMs', client),
    call('steering.unskip', agentId, decide.chance(0.5) ? client : undefined),
    call('optimistic.available', agentId),
    call('optimistic.agentsWithPlans'),
    call('optimistic.filterHeld', name.frameworkId, agentId, decide.pick([resources, resources.minus(resources)])),
    call('optimistic.beyondQuota', name.role, decide.pick(TASKS), TOP_ROLES, open),
    call('optimistic.fairShares', [holder], waiting, scene.frameworks, open),
  ];
  if (!resources.isEmpty) {
    calls.push(
      call('steering.skip', client, agentId, resources, scene.nowMs + scene.intervalMs),
      call('optimistic.refuse', offer, { refuseSeconds: decide.pick([0, 1, 4]) }),
      call('optimistic.isRefused', offer),
    );
  }
  yield* decide.shuffled(decide.some(calls, 0.3));
};

/** The framework of the queue. Its id is in no other move's pool, so it begins with an empty demand. */
const JOBS = { frameworkId: 'jobs', role: 'a' };
const JOB_IDS = ['j1', 'j2', 'j3', 'j4', 'j5'];

function anyQueueFields(scene: Scene, decide: Decisions, isGang: boolean): object {
  return {
    user: decide.pick(['ann', 'bob']),
    sinceMs: scene.nowMs,
    running: 0,
    isService: !isGang && decide.chance(0.15),
    isLimited: false,
    maxPerAgent: decide.pick([null, null, 1]),
    runningOn: [],
    keptOn: [],
    endedOn: [],
    avoided: decide.some(scene.agents, 0.1),
    failedOn: [],
    excluded: decide.some(scene.agents, 0.1),
    ...decide.partly({ layout: { whole: ['cpus'] }, ports: [decide.pick([5, 31_000, 31_005])] }, 0.15),
  };
}

export const queueJob: Move = function* (scene, decide) {
  const { frameworkId, role } = JOBS;
  if (!scene.frameworks.includes(frameworkId)) {
    yield call('addFramework', { id: frameworkId, roles: [role], capabilities: FRAMEWORK_CAPABILITIES });
  }
  if (!scene.lead.framework(frameworkId).roles.includes(role)) return;

  yield call('setDemand', frameworkId, role, []);

  const request = {
    id: decide.pick(JOB_IDS),
    count: decide.pick([0, 1, 1, 3, 20]),
    resources: decide.pick(TASKS),
    priority: decide.pick([0, 0, 1]),
    gang: decide.chance(0.2),
    durationMs: decide.pick([undefined, 3000, 60_000]),
  };
  yield call('queue.put', JOBS, request, anyQueueFields(scene, decide, request.gang), []);
};

export const useQueue: Move = function* (scene, decide) {
  const agentId = decide.maybe(scene.agents);
  if (agentId === undefined || !scene.release.allocator.queue.has(JOBS)) return;

  const id = decide.pick(JOB_IDS);
  const request = { resources: decide.pick(TASKS), count: decide.pick([1, 4]), gang: decide.chance(0.3) };
  const calls = [
    call('queue.remove', JOBS, id),
    call('queue.taskEnded', JOBS, `${id}.0`, agentId),
    call('queue.setFailing', JOBS, new Map(decide.chance(0.5) ? [[agentId, 'it fails']] : [])),
    call('queue.demand', JOBS, id),
    call('queue.wantedTasks', JOBS),
    call('queue.plannedStart', JOBS, id),
    call('queue.explain', JOBS, id),
    call('queue.promises'),
    call('queue.compare', JOBS.role, request),
    call('queue.compareLayout', JOBS.role, request, { whole: ['cpus'] }),
  ];
  yield* decide.shuffled(decide.some(calls, 0.3));
};

/** Requests with a duration, and the ends of tasks that the plan counts on. */
export const plan: Move = function* (scene, decide) {
  const client = decide.maybe(scene.clients().filter(({ frameworkId }) => frameworkId !== JOBS.frameworkId));
  if (client === undefined) return;

  const request = { resources: decide.pick(TASKS), count: decide.pick([1, 5]), durationMs: 20_000, id: 'r' };
  if (decide.chance(0.5)) yield call('setDemand', client.frameworkId, client.role, [request]);

  const held = decide.some(scene.held(), 0.3).slice(0, 4);
  const endMs = scene.nowMs + decide.pick([2000, 30_000]);
  const ends = held.map((holding) => ({ ...holding, endMs }));
  if (decide.chance(0.5)) yield call('expectEnds', ends);
  else for (const holding of held) yield call('moveEnd', holding, Infinity, endMs);
};

export const readPreemption: Move = function* (scene, decide) {
  const shortages = new Own('shortages()', (side) => side.allocator.preemption.shortages());
  yield call('preemption.wantedByRoles', shortages);
  yield call(decide.pick(['preemption.heldByRoles', 'preemption.consumption', 'preemption.prioritized']));
};
