/** A master that gets statuses and acknowledgements as columns does the same as one that gets their rows. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../property.js';
import { intoColumns, intoRows } from '../../src/protocol/codec/columns.js';
import type { AgentCall, SchedulerCall } from '../../src/protocol/messages/messages.js';
import type { TaskStatus } from '../../src/protocol/messages/task.js';
import { PREEMPTION_DEFAULTS } from '../../src/master/core/preemption/settings.js';
import { asAgent, asExecutor, asTask, type Peer, stateOf, task, World } from './harness.js';

const LAUNCHED = ['a', 'b', 'c', 'd'];
const ids = fc.array(fc.constantFrom(...LAUNCHED, 'unknown'), { minLength: 2, maxLength: 5 });
const states = fc.constantFrom('TASK_RUNNING' as const, 'TASK_FINISHED' as const, 'TASK_KILLED' as const);
const EXTRAS: readonly Partial<TaskStatus>[] = [
  {},
  { executorId: asExecutor('e'), containerStatus: { executorPid: 7 } },
  { message: 'text', data: new Uint8Array(3) },
  { labels: [{ key: 'k' }] },
  { agentId: asAgent('other') },
];

const updates = fc.record({
  kind: fc.constant('update' as const),
  ids,
  state: states,
  latestState: fc.option(states, { nil: undefined }),
  extra: fc.constantFrom(...EXTRAS),
  namesExecutor: fc.boolean(),
  isSentOnce: fc.boolean(),
});
const steps = fc.oneof(
  { weight: 8, arbitrary: updates },
  { weight: 6, arbitrary: fc.record({ kind: fc.constant('acknowledge' as const), ids }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constantFrom('watch' as const, 'drain' as const, 'leave' as const) }) },
);
type Step = typeof steps extends fc.Arbitrary<infer S> ? S : never;

/** Plays the steps; returns all that can be observed, and the number of statuses that were forwarded with columns. */
function play(all: readonly Step[], usesColumns: boolean, config = {}): { seen: unknown; withColumns: number } {
  const world = new World(config);
  const agent = world.agent();
  const framework = world.framework({ failoverTimeoutSeconds: 1000, checkpoint: true });
  world.settle();
  const [offer] = framework.offers();
  framework.launch(offer!, ...LAUNCHED.map((id) => task(id, offer!)));
  const uuids = new Map<string, Uint8Array>();
  const send = (peer: Peer, messages: readonly (AgentCall | SchedulerCall)[]): void => {
    const joined = (usesColumns ? intoColumns(messages) : null) ?? messages;
    for (const message of joined) peer.send(message);
  };
  for (const step of all) {
    if (step.kind === 'update') {
      const { latestState, namesExecutor } = step;
      const common = { ...(latestState && { latestState }), ...(namesExecutor && { executorId: asExecutor('e') }) };
      send(
        agent,
        step.ids.map((id, timestamp) => {
          const status = agent.status(id, step.state, { ...step.extra, timestamp });
          const { uuid, ...plain } = status;
          if (step.isSentOnce && step.state === 'TASK_RUNNING') {
            return {
              type: 'STATUS_UPDATE',
              update: { ...common, frameworkId: framework.id, status: plain, timestamp },
            };
          }
          uuids.set(id, uuid!);
          const update = { ...common, frameworkId: framework.id, status, timestamp, uuid: uuid! };
          return { type: 'STATUS_UPDATE', update };
        }),
      );
    } else if (step.kind === 'acknowledge') {
      send(
        framework,
        step.ids.map((id) => {
          return { type: 'ACKNOWLEDGE', agentId: agent.id, taskId: asTask(id), uuid: uuids.get(id) ?? agent.uuid() };
        }),
      );
    } else if (step.kind === 'watch') world.operator({ type: 'WATCH', watching: true });
    else if (step.kind === 'drain') world.operator({ type: 'DRAIN_AGENT', agentId: agent.id });
    else framework.close();
    world.settle();
  }
  const received = [agent.take(), framework.take()];
  const seen = {
    messages: received.map((messages) => intoRows(messages)),
    published: world.log.filter(({ type }) => type === 'Publish'),
    logs: world.logs,
    state: stateOf(world),
    counters: [world.state.counters.plain, world.state.frameworks.get(framework.id)?.counters],
  };
  return { seen, withColumns: received[1].filter((message) => 'more' in message).length };
}

for (const [name, first, config] of [
  ['', [], {}],
  [' for a subscriber of operator events', [{ kind: 'watch' }], {}],
  [' with preemption', [], { preemption: PREEMPTION_DEFAULTS }],
] as const) {
  test(`columns have the same effect as their rows${name}`, async () => {
    let withColumns = 0;
    await fc.assert(
      fc.property(fc.array(steps, { maxLength: 10 }), (all) => {
        const [columns, rows] = [true, false].map((usesColumns) => play([...first, ...all], usesColumns, config));
        assert.deepEqual(columns.seen, rows.seen);
        assert.equal(rows.withColumns, 0);
        withColumns += columns.withColumns;
      }),
      { seed: 1, numRuns: 150 },
    );
    assert.ok(withColumns > 50, `${withColumns} statuses were forwarded with columns`);
  });
}
