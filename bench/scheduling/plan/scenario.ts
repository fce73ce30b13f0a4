/** The plan of an allocator with a full cluster: a new one, what follows the end of a task, and an idle cycle. */
import type { HierarchicalAllocator } from '../../../src/allocator/hierarchical-allocator.js';
import type { ExpectedEnd, Offer, PlainDemandRequest } from '../../../src/allocator/model.js';
import { createRandom, type Random } from '../../../src/base/random.js';
import { Resources } from '../../../src/resources/resources.js';
import { allocatorContenders } from '../../harness/contenders.js';
import { ENGINES, ms, problem, us } from '../../harness/problem.js';

type Size = {
  agents: number;
  tasks: number;
  requests: number;
  roles: number;
};

const MACHINES = [
  [32, 131_072, 0],
  [64, 262_144, 0],
  [96, 524_288, 0],
  [64, 524_288, 8],
].map(([cpus, mem, gpus]) => {
  return Resources.fromScalars({ cpus: cpus!, mem: mem!, gpus: gpus! });
});
const NOW_MS = 2 ** 30;
const HOUR_MS = 3_600_000;

/** Tasks that do not fit on an agent before it counts as full. */
const MOST_FAILURES = 30;

/** The part of the running tasks whose end is timed. */
const ENDED = 0.02;

/** The shortest step of the time line, and the number of steps that are timed. */
const STEP_MS = 2 ** 14;
const STEPS = 20;

function anyNeed(random: Random): Record<string, number> {
  const gpus = random.chance(0.1) ? { gpus: 1 } : {};
  return { cpus: random.pick([2, 4, 8, 16]), mem: random.pick([4, 8, 16, 32]) * 1024, ...gpus };
}

/** From 6 seconds to 100 minutes. */
function anyLengthMs(random: Random): number {
  return Math.ceil((HOUR_MS / 600) * 10 ** (3 * random.unit()));
}

function anyRequest(random: Random): PlainDemandRequest {
  const count = random.chance(0.1) ? random.whole(50, 1000) : random.whole(1, 20);
  return { resources: anyNeed(random), count, gang: count > 1 && random.chance(0.3), durationMs: anyLengthMs(random) };
}

/** Adds agents with random tasks, until there are enough or no more fits. Returns the tasks. */
function addAgents(allocator: HierarchicalAllocator, { agents, tasks, roles }: Size, random: Random): ExpectedEnd[] {
  const sizes = Array.from({ length: 200 }, () => Resources.fromScalars(anyNeed(random)));
  const running: ExpectedEnd[] = [];
  for (let i = 1; i <= agents; i++) {
    const [agentId, total] = [`s${i}`, random.pick(MACHINES)];
    const used: ExpectedEnd[] = [];
    for (let free = total, failures = 0; failures < MOST_FAILURES && running.length + used.length < tasks;) {
      const resources = random.pick(sizes);
      if (!free.contains(resources)) {
        failures++;
        continue;
      }
      free = free.minus(resources);
      const role = `r${random.whole(1, roles)}`;
      const endMs = NOW_MS + Math.ceil(random.unit() * anyLengthMs(random));
      used.push({ frameworkId: role, role, agentId, resources, endMs });
    }
    allocator.addAgent({ id: agentId, total, used });
    for (const task of used) allocator.moveEnd(task, Infinity, task.endMs);
    running.push(...used);
  }
  return running;
}

export default problem<Size>({
  name: 'plan',
  title: 'Plans for all waiting tasks',
  shape:
    'Agents of 32 to 96 cpus are full of tasks that end within 100 minutes. Requests of 1 to 1,000 tasks wait, a ' +
    'third of them gangs. Each step is a whole run of the allocator.',
  parameters: { agents: 'agents', tasks: 'running tasks, if they fit', requests: 'waiting requests', roles: 'roles' },
  metrics: {
    board: ms('a new plan after a change of agents or quotas'),
    step: ms('a new plan on a new time line, as every 16 s'),
    plan: ms('a new plan'),
    unplanned: us('a cycle in which nothing has changed, before requests wait'),
    idle: us('a cycle in which nothing has changed'),
    ended: us('a task ends, and others start in its place'),
  },
  mainSteps: { plan: 'a new plan' },
  scales: {
    tiny: [{ name: 'large', size: { agents: 10, tasks: 100, requests: 20, roles: 3 }, contenders: ENGINES }],
    quick: [{ name: 'large', size: { agents: 1200, tasks: 12_000, requests: 200, roles: 20 }, contenders: ENGINES }],
    default: [
      { name: 'large', size: { agents: 10_000, tasks: 120_000, requests: 1000, roles: 50 }, contenders: ENGINES },
    ],
  },
  contenders: allocatorContenders((run, size, make) => {
    const random = createRandom(1);
    // With this interval, a change is planned after a millisecond, and no task ends in the meantime.
    const allocator = make({ allocationIntervalMs: 1 });
    const roles = Array.from({ length: size.roles }, (_, i) => `r${i + 1}`);
    for (const id of roles) allocator.addFramework({ id, roles: [id], capabilities: ['GPU_RESOURCES'] });
    const running = addAgents(allocator, size, random);
    for (const role of roles) allocator.setDemand(role, role, []);
    allocator.allocate(NOW_MS);
    run.repeat('unplanned', () => allocator.allocate(NOW_MS));
    for (const role of roles) {
      allocator.setDemand(
        role,
        role,
        Array.from({ length: size.requests / size.roles }, () => anyRequest(random)),
      );
    }
    run.report('running tasks', running.length);
    const launched: ExpectedEnd[] = [];
    const launch = (offers: readonly Offer[]): readonly Offer[] => {
      for (const offer of offers) launched.push({ ...offer, endMs: offer.planned!.endMs });
      return offers;
    };
    run.reportOffers('first plan', launch(allocator.allocate(NOW_MS).offers));
    const replan = (): unknown => launch(allocator.allocate(allocator.clockMs + 1).offers);
    for (let i = 0; i < 3; i++) replan();
    for (let i = 0; i < ENDED * running.length; i++) {
      const [task] = running.splice(random.whole(0, running.length - 1), 1) as [ExpectedEnd];
      const startMs = performance.now();
      allocator.moveEnd(task, task.endMs, Infinity);
      allocator.recoverResources(task.frameworkId, task.agentId, task.role, task.resources);
      const { offers } = allocator.allocate(allocator.clockMs);
      run.addSample('ended', performance.now() - startMs);
      run.reportOffers('after an end', launch(offers));
    }
    run.repeat('board', replan, { before: () => allocator.activateAgent('s1') });
    run.repeat('plan', replan, { before: () => allocator.updateWeights([{ role: 'r1', weight: 1 }]) });
    run.repeat('idle', () => allocator.allocate(allocator.clockMs));
    // No task ends, or is late, during the next steps.
    for (const task of [...running, ...launched]) allocator.moveEnd(task, task.endMs, task.endMs + 2 * STEPS * STEP_MS);
    replan();
    for (let i = 0; i < STEPS; i++) {
      const startMs = performance.now();
      allocator.allocate(allocator.clockMs + STEP_MS);
      run.addSample('step', performance.now() - startMs);
    }
    allocator.close();
  }),
});
