/** When an executor may leave after the end of its task. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readEnvironment } from '../../../src/agent/executor/environment.js';
import { Executor } from '../../../src/agent/executor/executor.js';
import type { TaskEvents } from '../../../src/agent/executor/task-handle.js';
import type { ExecutorCall } from '../../../src/protocol/messages/messages.js';
import type { TaskId } from '../../../src/protocol/schema/schema.js';

test('an executor keeps the end of its task for an agent that is connected, but stalled', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const sent: ExecutorCall[] = [];
  const codes: number[] = [];
  let end!: TaskEvents['ended'];
  const names = { MESOS_FRAMEWORK_ID: 'f', MESOS_EXECUTOR_ID: 't', MESOS_SANDBOX: '/', MESOS_AGENT_ENDPOINT: 'a:1' };
  const executor = new Executor({
    environment: readEnvironment({ ...names, MESOS_CHECKPOINT: '1' }),
    send: (call) => void sent.push(call),
    startTask(_info, _alone, events) {
      events.running();
      end = (...args) => events.ended(...args);
      return { kill: () => undefined };
    },
    now: () => 0,
    log: () => undefined,
    done: (code) => void codes.push(code),
  });
  const taskId = 't' as TaskId;
  executor.linkUp();
  executor.event({ type: 'LAUNCH', task: { name: 't', taskId, agentId: 'a' as never, command: { value: 'true' } } });
  end({ state: 'TASK_FINISHED' });
  t.mock.timers.tick(600_000);
  assert.deepEqual(codes, []);

  executor.linkDown('the agent was killed');
  executor.linkUp();
  const { status } = sent.findLast((call) => call.type === 'EXECUTOR_SUBSCRIBE')!.unacknowledgedUpdates!.at(-1)!;
  assert.equal(status.state, 'TASK_FINISHED');
  executor.event({ type: 'ACKNOWLEDGED', taskId, uuid: status.uuid! });
  assert.deepEqual(codes, [0]);
});
