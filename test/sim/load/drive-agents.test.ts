/** Simulated agents that are replaced, and rejected. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { driveAgents } from '../../../src/sim/load/drive-agents.js';
import { openNativeConnection } from '../../../src/sim/load/native-connection.js';
import { NOT_RECOVERED } from '../../../src/master/core/recovery.js';
import type { AgentId } from '../../../src/protocol/schema/schema.js';
import { writtenMaster } from './written-master.js';

test('an agent unregisters until the master has stored that, and is replaced', () => {
  const { context, accept } = writtenMaster();
  const agents = driveAgents([{ count: 2, resources: 'cpus:4;mem:1024', attributes: 'rack:r1' }], context);
  const [stays, leaves] = accept();
  agents.replace(0.9);
  assert.deepEqual(accept(), [], 'an agent without an id is not replaced');
  const common = { masterId: 'M', totalPingTimeoutSeconds: 75 };
  stays!.says({ type: 'AGENT_REGISTERED', agentId: 'S0' as AgentId, ...common });
  leaves!.says({ type: 'AGENT_REGISTERED', agentId: 'S1' as AgentId, ...common });
  leaves!.sent();
  agents.replace(0.9);
  const farewell = [{ type: 'UNREGISTER_AGENT', agentId: 'S1' }];
  assert.deepEqual(leaves!.sent(), farewell);
  const [first] = accept()[0]!.sent();
  assert.ok(first?.type === 'REGISTER_AGENT');
  assert.equal(first.agentInfo.hostname, 'agent3.load.invalid');
  assert.equal(first.agentInfo.attributes?.length, 1);
  leaves!.ends('the connection was lost');
  const [again] = accept();
  assert.equal(again!.sent()[0]?.type, 'REREGISTER_AGENT', 'that master may have ended before it was written down');
  again!.says({ type: 'AGENT_REREGISTERED', agentId: 'S1' as AgentId, ...common });
  assert.deepEqual(again!.sent(), farewell);
  again!.ends('the agent unregistered');
  assert.deepEqual(accept(), []);
  assert.equal(agents.registered, 1);
  assert.equal(context.measures.counts.agentsLeft, 1);
});

test('an agent repeats its registration until the master answers', () => {
  const { context, accept } = writtenMaster();
  let nowMs = context.nowMs();
  const agents = driveAgents([{ count: 1, resources: 'cpus:4;mem:1024' }], { ...context, nowMs: () => nowMs });
  const [link] = accept();
  const sentAfter = (ms: number): string[] => {
    context.timers.advance((nowMs += ms));
    return link!.sent().map(({ type }) => type);
  };
  assert.deepEqual(
    [0, 2900, 200, 5900, 200].map((ms) => sentAfter(ms).length),
    [1, 0, 1, 0, 1],
  );
  assert.deepEqual(sentAfter(12_100), ['REGISTER_AGENT']);
  link!.says({ type: 'AGENT_REGISTERED', agentId: 'S0' as AgentId, masterId: 'M', totalPingTimeoutSeconds: 75 });
  assert.deepEqual(sentAfter(60_000), []);
  assert.equal(agents.registered, 1);
});

test('an agent waits for a master that is not ready, and reports persistent rejection', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const { context, accept } = writtenMaster();
  const refusals: (string | null)[] = [];
  const recording = { ...context, setRefusal: (refusal: string | null) => void refusals.push(refusal) };
  driveAgents([{ count: 1, resources: 'cpus:4;mem:1024' }], recording);
  const nothing = (): void => undefined;
  openNativeConnection(recording, { opened: nothing, received: nothing, lost: nothing });
  const end = (reason: string, errors: readonly string[] = [], facts = {}): void => {
    const [agent, framework] = accept();
    for (const message of errors) framework!.says({ type: 'ERROR', message });
    for (const link of [agent, framework]) link!.ends(reason, facts);
    t.mock.timers.tick(10_000);
  };
  const passing = ['not the leading master', NOT_RECOVERED, 'UNAVAILABLE: too many messages are queued'];
  for (const reason of [...passing, 'the connection was lost']) end(reason);
  assert.deepEqual(refusals, []);
  const refusal = 'the agent is not authenticated';
  for (let i = 0; i < 3; i++) end(refusal, ['no such role'], { isRefused: true });
  assert.deepEqual(refusals.splice(0), [refusal, 'no such role']);

  end('a text with the word domain');
  end('any other text', [], { isRefused: true });
  assert.deepEqual(refusals, ['any other text']);
});

test('agents of two load tests on one master do not mix', () => {
  const hosts = ['-1a2b', '-3c4d'].map((nameSuffix) => {
    const { context, accept } = writtenMaster();
    driveAgents([{ count: 1, resources: 'cpus:4;mem:1024' }], { ...context, nameSuffix });
    const [first] = accept()[0]!.sent();
    return first?.type === 'REGISTER_AGENT' ? first.agentInfo.hostname : null;
  });
  assert.deepEqual(hosts, ['agent0-1a2b.load.invalid', 'agent0-3c4d.load.invalid']);
});

test('a simulated agent does not register with the port of a real agent on its machine', () => {
  const { context, accept } = writtenMaster();
  driveAgents([{ count: 1, resources: 'cpus:4;mem:1024' }], context);
  const [first] = accept()[0]!.sent();
  assert.equal(first?.type === 'REGISTER_AGENT' && first.agentInfo.port, 9);
});
