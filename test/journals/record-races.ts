/**
 * Records lost races, filters, and stated demand on unlike agents, in virtual time. `races-VERSION.journal` and its
 * outcome were made by copying this folder to a checkout of that release, and calling `recordRaces` with seed 1,
 * or for 0.6.0 with seed 3 and `withSizes`.
 */
import { resourcesFromMessages } from '../../src/resources/message-form.js';
import { task } from '../master/harness.js';
import { outcomeOf } from './outcome.js';
import { decline, recordedWorld, runAgent } from './record.js';

const TICKS = 1200;

/** How many tasks of this size the offers have room for, by the framework's arithmetic. */
function roomIn(offers, size): number {
  const offered = offers.map(({ resources }) => resourcesFromMessages(resources));
  const amountOf = (name) => offered.reduce((sum, one) => sum + one.amount(name), 0);
  return Math.floor(Math.min(amountOf('cpus') / size.cpus, amountOf('mem') / size.mem));
}

/** Returns a function that launches up to `most` tasks on offers of one agent. */
function launcher(peer, name, size) {
  let launched = 0;
  return (offers, most, refuseSeconds) => {
    const count = Math.min(most, roomIn(offers, size));
    const text = `cpus:${size.cpus};mem:${size.mem}`;
    const taskInfos = Array.from({ length: count }, () => task(`${name}${launched++}`, offers[0], text));
    peer.accept(offers, [{ type: 'LAUNCH', launch: { taskInfos } }], refuseSeconds);
  };
}

/** Keeps all offers, and now and then fills the host of which it has most. */
function holder(world, name, heedsRescinds, firstTick) {
  const peer = world.framework({ name });
  const launch = launcher(peer, name, { cpus: 1, mem: 256 });
  const held = new Map();
  return [
    peer,
    (offers, tick) => {
      for (const offer of offers) held.set(offer.id, offer);
      for (const { offerId } of peer.take('RESCIND')) if (heedsRescinds) held.delete(offerId);
      if (tick < firstTick || (tick - firstTick) % 70 !== 0 || held.size === 0) return;

      const hosts = [...Map.groupBy(held.values(), ({ agentId }) => agentId).values()];
      const [chosen] = hosts.sort((a, b) => b.length - a.length);
      for (const { id } of chosen) held.delete(id);
      launch(chosen, 4, 1);
    },
  ];
}

/** Answers after 0.8 s with filters of 2 s, and launches a task every 4 s. */
function neighbour(world) {
  const peer = world.framework({ name: 'neighbour' });
  const launch = launcher(peer, 'neighbour', { cpus: 1, mem: 256 });
  const delayed = Array.from({ length: 8 }, () => []);
  let nextTick = 100;
  return [
    peer,
    (offers, tick) => {
      delayed.push(offers);
      const due = delayed.shift();
      if (tick >= nextTick && due.length > 0) {
        launch([due.shift()], 1, 2);
        nextTick = tick + 40;
      }
      decline(peer, due, 2);
    },
  ];
}

/** States a demand of four tasks every 30 s. */
function stating(world, name, size) {
  const peer = world.framework({ name, role: name, capabilities: [{ type: 'DEMAND' }] }, { demand: { [name]: [] } });
  const launch = launcher(peer, name, size);
  return [
    peer,
    (offers, tick) => {
      for (const offer of offers) launch([offer], Infinity, 0);
      if (tick % 300 === 250) peer.send({ type: 'REVIVE', demand: { [name]: [{ resources: size, count: 4 }] } });
    },
  ];
}

/** States three requests every 30 s, and launches what fits, the last request first. */
function withRequests(world) {
  const peer = world.framework({ name: 'sizes', role: 'sizes' }, { demand: { sizes: [] } });
  const sizes = [
    { cpus: 4, mem: 1024 },
    { cpus: 2, mem: 512 },
    { cpus: 1, mem: 2048 },
  ];
  let waiting = [];
  let launched = 0;
  const launch = (offer) => {
    let left = resourcesFromMessages(offer.resources);
    const tasks = [];
    waiting = waiting.filter(({ cpus, mem }) => {
      const one = task(`sizes${launched}`, offer, `cpus:${cpus};mem:${mem}`);
      if (!left.contains(resourcesFromMessages(one.resources))) return true;
      left = left.minus(resourcesFromMessages(one.resources));
      launched++;
      tasks.push(one);
      return false;
    });
    peer.launch(offer, ...tasks);
  };
  return [
    peer,
    (offers, tick) => {
      for (const offer of offers) launch(offer);
      if (tick % 300 !== 200 || tick < TICKS / 3) return;

      waiting = sizes.flatMap((size) => Array(5).fill(size)).reverse();
      peer.send({ type: 'REVIVE', demand: { sizes: sizes.map((resources) => ({ resources, count: 5 })) } });
    },
  ];
}

/** Returns the outcome and the effects of the master. */
export function recordRaces(path, program, seed, withSizes = false) {
  const { world, journal } = recordedWorld(path, program, seed);
  const sizes = ['cpus:16;mem:8192', 'cpus:6;mem:32768'];
  const agents = [...sizes, ...sizes, ...sizes].map((size) => world.agent(size));
  const frameworks = [
    holder(world, 'heeding', true, 125),
    holder(world, 'ignoring', false, 290),
    neighbour(world),
    stating(world, 'compute', { cpus: 2, mem: 512 }),
    stating(world, 'memory', { cpus: 0.5, mem: 4096 }),
    ...(withSizes ? [withRequests(world)] : []),
  ];

  const due = Array.from({ length: TICKS + 160 }, () => []);
  for (let tick = 0; tick < TICKS + 120; tick++) {
    world.advance(100);
    for (const [peer, respond] of frameworks) {
      // The last 12 s are for the results of waiting calls.
      if (tick < TICKS) respond(peer.offers(), tick);
      for (const status of peer.statuses()) if (status.uuid !== undefined) peer.acknowledge(status);
    }
    for (const agent of agents) runAgent(agent, due[tick + 20]);
    for (const finish of due[tick]) finish();
  }

  journal.close();
  return { outcome: outcomeOf(world.state), effects: world.log };
}
