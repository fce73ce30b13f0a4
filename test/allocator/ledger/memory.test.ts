/** Launches and ends reuse the ledger's memory, leak nothing, and never rebuild the engine. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SharedValues } from '../../../src/allocator/agents/shared-values.js';
import type { AllocationEngine, EngineFactory } from '../../../src/allocator/engine/engine.js';
import { Op } from '../../../src/allocator/engine/opcodes.js';
import { uniform } from '../../../src/base/mix32.js';
import { outputOf } from '../engine/play.js';
import { Cluster, onEngines, res } from '../fixtures.js';
import { columnsOf, rowsOf, type Task, taskOn } from './tasks.js';

const AGENTS = 40;
const SIZES = ['cpus:0.5;mem:64', 'cpus:1;mem:100', 'cpus:1.25;mem:700'].map(res);

/** Equal agents, on which tasks with random ports start and end. */
class Churn {
  readonly engines: AllocationEngine[] = [];
  readonly cluster: Cluster;
  launched = 0;
  private running: Task[] = [];
  private draws = 0;

  constructor(factory: EngineFactory) {
    this.cluster = new Cluster((options) => {
      this.engines.push(factory(options));
      return this.engines.at(-1)!;
    });
    for (const id of ['f', 'g', 'h']) this.cluster.framework(id, `role-${id}`);
    this.cluster.agents(AGENTS, 'cpus:16;mem:8192;ports:[31000-32000]');
  }

  rounds(count: number): void {
    const { allocator } = this.cluster;
    for (let round = 0; round < count; round++) {
      const offers = allocator.allocateRows(allocator.clockMs + 1000);
      const tasks = rowsOf(offers)
        .map((row) => taskOn(offers, row, SIZES[this.below(SIZES.length)]!, 31000 + this.below(1001)))
        .filter(({ row, size, port }) => offers.contains(row, size, port));
      allocator.answerRows(offers, null, columnsOf(tasks), { refuseSeconds: 1.5 });
      this.launched += tasks.length;
      this.running.push(...tasks);
      this.end(20);
    }
  }

  end(percent: number): void {
    const ended = new Set(this.running.filter(() => this.below(100) < percent));
    this.cluster.allocator.releaseTasks(columnsOf([...ended]));
    this.running = this.running.filter((task) => !ended.has(task));
  }

  memory(): { values: number; cells: number } {
    this.cluster.allocator['settledState']().program.flush();
    const [values, cells] = outputOf(this.engines.at(-1)!, [Op.READ_MEMORY]);
    return { values: values!, cells: cells! };
  }

  private below(count: number): number {
    return Math.floor(uniform(1, this.draws++) * count);
  }
}

onEngines('launches and ends with ports reuse memory, and never rebuild the engine', (factory) => {
  const churn = new Churn(factory);
  const built = churn.engines.length;
  churn.rounds(60);
  const warm = churn.memory();
  churn.rounds(240);

  assert.ok(churn.launched > 10_000, `${churn.launched} tasks`);
  assert.equal(churn.engines.length, built);
  const { cells } = churn.memory();
  assert.ok(cells < 1.5 * warm.cells, `${warm.cells} cells have grown to ${cells} in five times the rounds`);
});

onEngines('when tasks, filters and agents have ended, no value remains', (factory) => {
  const churn = new Churn(factory);
  const { allocator } = churn.cluster;
  assert.equal(churn.memory().values, 1, 'equal agents share a value');
  churn.rounds(20);
  churn.end(100);
  for (const id of allocator.list().frameworks) allocator.removeFramework(id);

  // An engine keeps the values of its grants until the next cycle.
  allocator.allocate(allocator.clockMs);
  assert.ok(churn.memory().values <= 1 + AGENTS, 'the total, and what is free on each agent');

  for (const id of allocator.list().agents) allocator.removeAgent(id);
  assert.equal(churn.memory().values, 0);
});

onEngines('agents that leave in use free their holdings and filters', (factory) => {
  const churn = new Churn(factory);
  const { allocator } = churn.cluster;
  churn.rounds(20);
  allocator.allocateRows(allocator.clockMs);
  for (const id of allocator.list().agents) allocator.removeAgent(id);
  allocator.allocate(allocator.clockMs);
  assert.equal(churn.memory().values, 0);
});

test('few of the values that an agent with many reservations has had stay alive', () => {
  const shared = new SharedValues();
  const base = Array.from({ length: 40 }, (_, i) => `cpus(role${i}):1`).join(';');
  const versions = Array.from({ length: 200 }, (_, i) => `${base};mem:${1 + i}`);
  const values = versions.map((text) => shared.of(res(text)));

  const kept = versions.filter((text, i) => shared.of(res(text)) === values[i]);
  assert.ok(kept.length <= 16, `${kept.length} values are kept`);
  assert.equal(shared.of(res(base)), shared.of(res(base)));
});
