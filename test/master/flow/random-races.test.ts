/**
 * Random races for two agents, with ports, reservations, volumes, quotas, gangs and planned starts. The harness checks
 * the master's invariants after every event.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRandom } from '../../../src/base/random.js';
import { PREEMPTION_DEFAULTS } from '../../../src/master/core/preemption/settings.js';
import { seedCount } from '../../seeds.js';
import { type FrameworkPeer, resources, task } from '../harness.js';
import { decline, RespondingWorld } from './responders.js';

const TOTAL = { cpus: 4, disk: 40 };
const LIMIT_CPUS = 5;
const CAPABILITIES = ['RESERVATION_REFINEMENT', 'DEMAND'].map((type) => ({ type }));

const sumOf = (list, name) => list.reduce((sum, one) => sum + (one.name === name ? one.scalar : 0), 0);

function play(seed: number): number {
  const random = createRandom(seed);
  const world = new RespondingWorld(seed % 2 === 0 ? { preemption: PREEMPTION_DEFAULTS } : {});
  const agents = [0, 1].map(() => world.agent('cpus:4;mem:4096;disk:40;ports:[1-3]'));
  const quotas = [
    { role: 'a', limits: { cpus: LIMIT_CPUS } },
    { role: 'c', guarantees: { cpus: 1 } },
  ];
  world.operator({ type: 'UPDATE_QUOTA', configs: quotas });

  const holders = ['a', 'a', 'b'].map((role) => {
    return { role, peer: world.framework({ role, capabilities: CAPABILITIES }), pool: new Map() };
  });
  const stating = world.responder(world.framework({ role: 'c', capabilities: CAPABILITIES }, { demand: { c: [] } }));
  const running = new Map();
  const unanswered = new Map();
  let serial = 0;
  let waits = 0;

  function launchOf(peer: FrameworkPeer, offer, more = []) {
    const info = task(`t${serial++}`, offer, 'cpus:1;mem:64');
    unanswered.set(info.taskId, { peer, atMs: world.nowMs });
    return { type: 'LAUNCH', launch: { taskInfos: [{ ...info, resources: [...info.resources, ...more] }] } };
  }

  stating.respond = (offers) => {
    const groups = offers[0].gang === undefined ? offers.map((offer) => [offer]) : [offers];
    for (const group of groups) {
      stating.peer.accept(
        group,
        group.map((offer) => launchOf(stating.peer, offer)),
      );
    }
  };

  /** Launches on the first port and on a volume, which it reserves and creates if the offers have none. */
  function accept({ role, peer, pool }): void {
    const { agentId } = random.pick([...pool.values()]);
    const offers = [...pool.values()].filter((offer) => offer.agentId === agentId);
    const offered = offers.flatMap((offer) => offer.resources);
    if (sumOf(offered, 'cpus') < 1 || sumOf(offered, 'mem') < 64) return;

    const port = offered.find(({ name }) => name === 'ports')?.ranges[0].begin;
    const more = port === undefined ? [] : resources(`ports:[${port}-${port}]`);
    const operations = [];
    let volume = offered.find(({ disk }) => disk !== undefined);
    if (volume === undefined && sumOf(offered, 'disk') >= 10 && random.chance(0.5)) {
      const reserved = { name: 'disk', type: 'SCALAR', scalar: 10, reservations: [{ type: 'DYNAMIC', role }] };
      const disk = { persistence: { id: `v${serial++}` }, volume: { containerPath: 'data', mode: 'RW' } };
      volume = { ...reserved, disk };
      operations.push({ type: 'RESERVE', reserve: { resources: [reserved] } });
      operations.push({ type: 'CREATE', create: { volumes: [volume] } });
    }

    for (const { id } of offers) pool.delete(id);
    peer.accept(offers, [...operations, launchOf(peer, offers[0], volume === undefined ? more : [...more, volume])]);
    waits += world.state.optimistic.accepts.size;
  }

  function check(): void {
    for (const { peer, pool } of holders) {
      for (const offer of peer.offers()) pool.set(offer.id, offer);
      for (const { offerId } of peer.take('RESCIND')) pool.delete(offerId);
    }

    for (const { peer } of [...holders, stating]) {
      for (const { taskId, state, message } of peer.statuses()) {
        assert.notEqual(state, 'TASK_ERROR', message);
        assert.ok(state !== 'TASK_LOST' || peer !== stating.peer, 'an exclusive offer loses no race');
        unanswered.delete(taskId);
      }
    }

    for (const agent of agents) {
      for (const run of agent.take('RUN_TASK')) {
        running.set(run.task.taskId, { agent, info: run.frameworkInfo, used: run.task.resources });
        unanswered.delete(run.task.taskId);
      }

      const used = [...running.values()].flatMap((one) => (one.agent === agent ? one.used : []));
      const things = used.flatMap(({ ranges, disk }) => ranges?.[0].begin ?? disk?.persistence.id ?? []);
      assert.equal(new Set(things).size, things.length, 'no port or volume is used twice');
      for (const [name, total] of Object.entries(TOTAL)) assert.ok(sumOf(used, name) <= total, name);
    }

    const tasksOf = (role) => [...running.values()].filter(({ info }) => info.role === role).length;
    assert.ok(tasksOf('a') <= LIMIT_CPUS, 'the limit holds');
    assert.ok(tasksOf('a') + tasksOf('b') < 2 * TOTAL.cpus, 'the guarantee holds');
    for (const { atMs } of unanswered.values()) assert.ok(world.nowMs - atMs <= 10_000, 'each launch gets a result');
  }

  for (let step = 0; step < 120; step++) {
    const holder = random.pick(holders);
    const action = random.pick(['accept', 'accept', 'accept', 'decline', 'revive', 'end', 'end', 'demand']);
    if (action === 'accept' && holder.pool.size > 0) {
      accept(holder);
    } else if (action === 'decline') {
      decline(holder.peer, [...holder.pool.values()], 0);
      holder.pool.clear();
    } else if (action === 'revive') {
      holder.peer.send({ type: 'REVIVE' });
    } else if (action === 'end' && running.size > 0) {
      const [taskId, { agent, info }] = random.pick([...running]);
      running.delete(taskId);
      agent.update(info.id, agent.status(taskId, 'TASK_FINISHED'));
    } else if (action === 'demand') {
      const kind = random.pick([{ count: 1 }, { count: 2, gang: true }, { count: 1, durationMs: 30_000 }]);
      const request = { resources: { cpus: random.pick([1, 3]), mem: 64 }, ...kind };
      stating.peer.send({ type: 'REVIVE', demand: { c: [request] } });
    }

    check();
    world.play(random.pick([10, 100, 100, 11_000]));
    check();
  }
  return waits;
}

test('races allocate nothing twice, keep quotas, and give each launch a result within 10 s', () => {
  let waits = 0;
  for (let seed = 1; seed <= seedCount(10); seed++) {
    try {
      waits += play(seed);
    } catch (cause) {
      throw new Error(`seed ${seed}`, { cause });
    }
  }
  assert.ok(waits > 0, 'some calls have waited');
});
