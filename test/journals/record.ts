/**
 * Records a master with 12 agents and ordinary frameworks, in virtual time. `frameworks-VERSION.journal` and its
 * outcome were made by copying this folder to a checkout of that release, and calling `recordFrameworks` with seed 1.
 */
import { TypeScriptEngine } from '../../src/allocator/engine/typescript-engine.js';
import { createJournal } from '../../src/platform/runner/journal.js';
import { ABLE, resources, START_MS, task, World } from '../master/harness.js';
import { outcomeOf } from './outcome.js';

const launch = (...taskInfos) => ({ type: 'LAUNCH', launch: { taskInfos } });
const hasRoom = (offer) =>
  offer.resources.some((one) => one.name === 'cpus' && one.scalar >= 2 && !one.reservations?.length);

export function decline(peer, offers, refuseSeconds): void {
  if (offers.length > 0)
    peer.send({ type: 'DECLINE', offerIds: offers.map(({ id }) => id), filters: { refuseSeconds } });
}

/** Revives for each task, and launches it with an executor, in either of two roles. */
function reviving(world) {
  const peer = world.framework({ name: 'reviving', roles: ['ads', 'web'], capabilities: [{ type: 'MULTI_ROLE' }] });
  let launched = 0;
  return [
    peer,
    (offers, tick) => {
      if (tick % 20 === 0) peer.send({ type: 'REVIVE' });

      const offer = launched < tick / 20 ? offers.findLast(hasRoom) : undefined;
      decline(
        peer,
        offers.filter((other) => other !== offer),
        60,
      );
      if (offer === undefined) return;

      const { allocationInfo } = offer;
      const allocated = (text) => resources(text).map((one) => ({ ...one, allocationInfo }));
      const executor = {
        executorId: allocationInfo.role,
        command: { value: 'run' },
        resources: allocated('cpus:0.1;mem:32'),
      };
      peer.launch(offer, task(`t${launched++}`, offer, '', { executor, resources: allocated('cpus:1;mem:64') }));
    },
  ];
}

/** Holds four offers, and ignores that one is rescinded. Its tasks have the ids of another framework's. */
function holding(world) {
  const peer = world.framework({ name: 'holding' });
  const held = [];
  return [
    peer,
    (offers, tick) => {
      held.push(...offers.splice(0, 4 - held.length));
      decline(peer, offers, 60);

      if (tick === 50) {
        for (const type of ['DEACTIVATE_AGENT', 'REACTIVATE_AGENT']) world.operator({ type, agentId: held[0].agentId });
        peer.launch(held[0], task('rescinded', held[0]));
        peer.launch(held[1], task('t0', held[1]), task('invalid', held[1], 'cpus:1;mem:64', { command: undefined }));
      }
      if (tick === 130) peer.launch(held[2], task('t1', held[2]));
    },
  ];
}

/** Takes one step with each offer. Its reservations are all equal, and only one of its operations has an id. */
function stateful(world) {
  const peer = world.framework({ name: 'stateful', role: 'db', capabilities: [{ type: 'RESERVATION_REFINEMENT' }] });
  const reserved = (text) =>
    resources(text).map((one) => ({ ...one, reservations: [{ type: 'DYNAMIC', role: 'db' }] }));
  const all = { resources: reserved('cpus:1;mem:64;disk:100') };
  const stepsOf = (id, offer) => {
    const disk = { persistence: { id }, volume: { containerPath: 'data', mode: 'RW' } };
    const volumes = reserved('disk:100').map((one) => ({ ...one, disk }));
    if (id === 'spare') return [{ type: 'RESERVE', id, reserve: { resources: reserved('mem:32') } }];

    const steps = [
      { type: 'RESERVE', reserve: all },
      { type: 'CREATE', create: { volumes } },
      launch(task(id, offer, '', { resources: [...reserved('cpus:1;mem:64'), ...volumes] })),
      { type: 'DESTROY', destroy: { volumes } },
      { type: 'UNRESERVE', unreserve: all },
    ];
    return isShort(id) ? steps : steps.slice(0, 3);
  };

  const ids = ['db0', 'db1', 'db2', 'db3', 'spare'];
  const plans = new Map();
  return [
    peer,
    (offers) => {
      const unused = offers.filter((offer) => {
        const isNew = !plans.has(offer.agentId) && ids.length > 0 && hasRoom(offer);
        if (isNew) plans.set(offer.agentId, stepsOf(ids.shift(), offer));

        const isReady = isNew || offer.resources.some(({ reservations }) => reservations?.length > 0);
        const step = isReady ? plans.get(offer.agentId).shift() : undefined;
        if (step !== undefined) peer.accept([offer], [step], 0);
        return step === undefined;
      });
      decline(peer, unused, 60);
    },
  ];
}

/** These tasks finish after two seconds; the others keep running. */
function isShort(taskId): boolean {
  return /[13579]$/.test(taskId);
}

export function runAgent(agent, later): void {
  for (const {
    frameworkInfo,
    task: { taskId },
  } of agent.take('RUN_TASK')) {
    const report = (state) => agent.update(frameworkInfo.id, agent.status(taskId, state));
    report('TASK_RUNNING');
    if (isShort(taskId)) later.push(() => report('TASK_FINISHED'));
  }

  for (const { frameworkId, operation: info, operationUuid } of agent.take('APPLY_OPERATION')) {
    if (operationUuid === undefined) continue;

    const latestStatus = { operationId: info.id, state: 'OPERATION_FINISHED', uuid: agent.uuid() };
    const operation = { frameworkId, operationUuid, info, latestStatus };
    agent.send({ type: 'OPERATION_STATUS_UPDATE', agentId: agent.id, operation });
  }
}

/** An elected master whose events go to a journal. */
export function recordedWorld(path, program, seed) {
  const settings = { startMs: START_MS, reofferIntervalMs: 5, allocator: { seed, firstOffers: 8 } };
  const engine = (options) => new TypeScriptEngine(options);
  const world = new World({ ...settings, allocator: { ...settings.allocator, engine } });
  const config = { ...settings, masterInfo: world.state.settings.masterInfo };
  const journal = createJournal({
    path,
    header: { program, core: 'master', config, engine: 'typescript', seed },
    sync: 'never',
  });

  const feed = world.feed.bind(world);
  world.feed = (event) => {
    journal.append({ ...event, at: world.nowMs });
    feed(event);
  };
  world.recover();
  return { world, journal };
}

/** Returns the outcome and the effects of the master. */
export function recordFrameworks(path, program, seed) {
  const { world, journal } = recordedWorld(path, program, seed);
  const capabilities = [...ABLE, 'AGENT_OPERATION_FEEDBACK'];
  const agents = Array.from({ length: 12 }, () => world.agent('cpus:4;mem:1024;disk:1000', { capabilities }));
  const frameworks = [holding, reviving, stateful].map((start) => start(world));
  const due = Array.from({ length: 220 }, () => []);
  for (let tick = 0; tick < 200; tick++) {
    world.advance(100);
    for (const [peer, respond] of frameworks) {
      respond(peer.offers(), tick);
      for (const status of peer.statuses()) if (status.uuid !== undefined) peer.acknowledge(status);
    }
    for (const agent of agents) runAgent(agent, due[tick + 20]);
    for (const finish of due[tick]) finish();
  }

  journal.close();
  return { outcome: outcomeOf(world.state), effects: world.log };
}
