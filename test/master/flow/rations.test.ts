/** Frameworks that never revive get their offers spread over the duration of their filters. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { task } from '../harness.js';
import { decline, RespondingWorld } from './responders.js';

/** Each framework launches its waiting tasks, one per offer, and declines all other offers for 5 s. */
function setUp(agents: number, tasks: readonly number[]) {
  const world = new RespondingWorld();
  for (let n = 0; n < agents; n++) world.agent('cpus:4;mem:4096');

  const frameworks = tasks.map((waiting) => {
    const one = Object.assign(world.responder(world.framework()), { waiting });
    one.respond = (offers) => {
      const used = offers.splice(0, one.waiting);
      one.waiting -= used.length;
      for (const offer of used) one.peer.launch(offer, task(offer.id, offer, 'cpus:0.1;mem:32'));
      decline(one.peer, offers);
    };
    return one;
  });
  return { world, frameworks };
}

function longestGapMs(times: readonly number[], fromMs: number, toMs: number): number {
  const all = [fromMs, ...times.filter((atMs) => atMs >= fromMs), toMs];
  return Math.max(...all.slice(1).map((atMs, at) => atMs - all[at]));
}

test('busy frameworks do not filter all agents at once, so each has offers about once in an interval', () => {
  const { world, frameworks } = setUp(60, Array(6).fill(1));
  world.play(12_000);

  for (const { times } of frameworks) {
    const gapMs = longestGapMs(times, world.nowMs - 12_000, world.nowMs);
    assert.ok(gapMs <= 1100, `no offer for ${gapMs} ms`);
  }
});

test('a framework that uses all its offers is not rationed', () => {
  const { world, frameworks } = setUp(60, Array(6).fill(1));
  world.play(500);

  frameworks[0].waiting = 45;
  world.play(700);
  assert.equal(frameworks[0].waiting, 0);
});

test('a framework that is alone still gets all agents in one event', () => {
  const { world, frameworks } = setUp(60, [1]);
  world.play(20_000);

  const { times } = frameworks[0];
  assert.equal(times.filter((atMs) => atMs === times.at(-1)).length, 60);
});

test('a rotation ends although another busy framework takes its agent at each tick', () => {
  const { world, frameworks } = setUp(1, [0, ...Array(6).fill(1)]);
  for (const { peer } of frameworks.slice(1)) peer.send({ type: 'SUPPRESS' });

  // The filters of the busy frameworks end in different intervals.
  for (const { peer } of frameworks.slice(1)) {
    world.play(1000);
    peer.send({ type: 'REVIVE' });
  }

  world.play(30_000);
  const gapMs = longestGapMs(frameworks[0].times, world.nowMs - 30_000, world.nowMs);
  assert.ok(gapMs <= 7000, `no offer for ${gapMs} ms`);
});

test('a framework that has declined only spare memory competes for the cpu that a guarantee lets go', () => {
  const world = new RespondingWorld();
  const agents = Array.from({ length: 3 }, () => world.agent('cpus:1;mem:4096'));
  world.operator({ type: 'UPDATE_QUOTA', configs: [{ role: 'team', guarantees: { cpus: 1 } }] });
  const hasCpu = ({ resources }) => resources.some(({ name }) => name === 'cpus');
  const join = (role: string) => {
    const one = Object.assign(world.responder(world.framework({ role })), { hasWork: false, launches: 0 });
    one.respond = (offers) => {
      const used = one.hasWork ? offers.filter(hasCpu) : [];
      const unused = offers.filter((offer) => !used.includes(offer));
      one.launches += used.length;
      for (const offer of used) one.peer.launch(offer, task(offer.id, offer, 'cpus:1;mem:32'));
      decline(one.peer, unused, role === 'passive' ? 5 : 0);
    };
    return one;
  };

  const greedy = Object.assign(join('greedy'), { hasWork: true });
  world.play(2000);
  const passive = join('passive');
  join('team');
  world.play(63_300);

  // The idle team is offered the freed agent, so the cpu that its guarantee had held back is free on another one.
  passive.hasWork = true;
  const [{ agent, id }] = agents.flatMap((one) => {
    return one.take('RUN_TASK').map((run) => ({ agent: one, id: run.task.taskId }));
  });
  agent.update(greedy.peer.id, agent.status(id, 'TASK_FINISHED'));
  world.play(100);
  assert.deepEqual([greedy.launches, passive.launches], [2, 1]);
});
