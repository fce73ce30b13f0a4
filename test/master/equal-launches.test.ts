/** Tasks that share their description take a fast path, with the same result as tasks that have copies of it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OLDEST_VERSION } from '../../src/protocol/schema/schema.js';
import { PROTOCOL_VERSION } from '../../src/protocol/versions.js';
import fc from '../property.js';
import { shareEqualTasks } from '../../src/framework/driver/core/equal-tasks.js';
import { decodeFrame, encodeFrames } from '../../src/protocol/codec/codec.js';
import { intoRows } from '../../src/protocol/codec/columns.js';
import type { MessageOf } from '../../src/protocol/messages/messages.js';
import type { TaskInfo } from '../../src/protocol/messages/task.js';
import { asAgent, asExecutor, resources, stateOf, task, World } from './harness.js';

const executor = { executorId: asExecutor('e'), command: { value: 'serve' }, resources: resources('cpus:1') };
const KINDS: readonly (readonly [needs: string, more: Partial<TaskInfo>])[] = [
  ['cpus:0.1;mem:1', {}],
  ['cpus:1;mem:64', { labels: [{ key: 'k' }], maxCompletionTimeMs: 1000 }],
  ['cpus:0.1', { executor }],
  ['cpus:0.1;ports:[31000-31000]', {}],
  ['cpus:0.1', { agentId: asAgent('other') }],
];

const runs = fc.array(
  fc.record({
    kind: fc.constantFrom(...KINDS),
    count: fc.constantFrom(1, 2, 3, 5, 70, 140),
    differs: fc.constantFrom('id', 'id', 'name', 'data', 'index', 'index'),
    /** The id of the third task: an invalid one, or that of the second task of the first run. */
    third: fc.constantFrom(null, null, 'a/b', '0.1'),
  }),
  { minLength: 1, maxLength: 3 },
);
type Runs = typeof runs extends fc.Arbitrary<infer R> ? R : never;

const JOB = { name: 'METE_JOB', value: 'n' };

/** The command of an array. Some indices differ in more: one has another variable, user or program; one is invalid. */
function commandAt(index: number): NonNullable<TaskInfo['command']> {
  const variables = [
    index === 4 ? { ...JOB, value: 'other' } : JOB,
    { name: 'METE_INDEX', value: String(index), ...(index === 100 && { type: 'SECRET' as const }) },
  ];
  return { value: index === 110 ? 'other' : 'run', environment: { variables }, ...(index === 120 && { user: 'ann' }) };
}

function play(all: Runs, isShared: boolean, isWatched: boolean): { seen: unknown; withColumns: number } {
  const world = new World();
  world.state.sendsFastForms = isShared;
  const agent = world.agent('cpus:20;mem:4096;ports:[31000-31001]');
  const framework = world.framework();
  if (isWatched) world.operator({ type: 'WATCH', watching: true });
  world.settle();
  const [offer] = framework.offers();
  const taskInfos = all.flatMap(({ kind: [needs, more], count, differs, third }, run) =>
    Array.from({ length: count }, (_, i) => {
      const id = (i === 2 ? third : null) ?? `${run}.${i}`;
      if (differs === 'index') {
        const one = task(id, offer!, needs, { ...more, name: `n.${i}`, command: commandAt(i) });
        return isShared ? one : structuredClone(one);
      }

      const own = { name: differs === 'name' ? `n${i}` : 'n', ...(differs === 'data' && { data: Uint8Array.of(i) }) };
      return structuredClone(task(id, offer!, needs, { ...more, ...own }));
    }),
  );
  const operation = { type: 'LAUNCH' as const, launch: { taskInfos } };
  framework.accept([offer!], [isShared ? shareEqualTasks(operation) : operation], 0);
  world.settle();
  const sent = agent.take();
  const seen = {
    messages: [intoRows(sent), framework.take()],
    published: world.log.filter(({ type }) => type === 'Publish'),
    state: stateOf(world),
    counters: [world.state.counters, world.state.frameworks.get(framework.id)?.counters],
  };
  return { seen, withColumns: sent.filter((message) => 'more' in message).length };
}

test('equal tasks are launched like single ones', async () => {
  let withColumns = 0;
  await fc.assert(
    fc.property(runs, fc.boolean(), (all, isWatched) => {
      const [shared, copied] = [play(all, true, isWatched), play(all, false, isWatched)];
      assert.deepEqual(shared.seen, copied.seen);
      withColumns += shared.withColumns;
    }),
    { seed: 1, numRuns: 60 },
  );
  assert.ok(withColumns > 15, `${withColumns} launches had columns`);
});

test('the tasks of an array are launched like single ones, and sent as columns', () => {
  const all: Runs = [{ kind: KINDS[0]!, count: 140, differs: 'index', third: null }];
  const [shared, copied] = [play(all, true, false), play(all, false, false)];

  assert.deepEqual(shared.seen, copied.seen);
  // They begin with the indices 0, 5, 69, 101, 111 and 121.
  assert.deepEqual([shared.withColumns, copied.withColumns], [6, 0]);
});

test('a frame has the description of equal tasks once, and every version reads the same tasks', () => {
  const taskInfos = Array.from({ length: 100 }, (_, i) =>
    task(`t${i}`, { agentId: asAgent('S0') }, 'cpus:1', {
      name: 'job',
      command: { value: 'serve', environment: { variables: [{ name: 'MODE', value: 'x'.repeat(100) }] } },
    }),
  );
  const operations = [{ type: 'LAUNCH' as const, launch: { taskInfos } }];
  const given: MessageOf<'ACCEPT'> = { type: 'ACCEPT', offerIds: [], operations };
  const shared = { ...given, operations: operations.map(shareEqualTasks) };
  assert.notEqual(taskInfos[0]!.command, taskInfos[1]!.command, 'the given tasks are not changed');
  assert.ok(encodeFrames([shared])[0]!.length < 1500);
  for (const protocolVersion of [OLDEST_VERSION, PROTOCOL_VERSION]) {
    assert.deepEqual(encodeFrames([shared], { protocolVersion }).flatMap(decodeFrame), [given]);
  }
});

test('instances of classes are not taken for equal', () => {
  class Command {
    readonly #value: string;
    constructor(value: string) {
      this.#value = value;
    }
    get value(): string {
      return this.#value;
    }
  }
  const agentId = asAgent('S0');
  const taskInfos = ['a', 'b'].map((id) => task(id, { agentId }, 'cpus:1', { command: new Command(id) }));
  const { launch } = shareEqualTasks({ type: 'LAUNCH', launch: { taskInfos } });
  assert.deepEqual(
    launch!.taskInfos.map(({ command }) => command!.value),
    ['a', 'b'],
  );
});
