/** `mete agent drain`: waits until the master has drained the agent, and does not take one for drained that is away. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { mete, type Printed } from './run-mete.js';

const AGENT = { id: 'M-S1', hostname: 'm1', port: 5051, active: true, connected: true };
const DRAINING = { slaves: [{ ...AGENT, drain_info: { state: 'DRAINING' } }] };

/** Drains an agent of a master that describes it in this way, one request after the other. */
async function drain(t: TestContext, ...lists: readonly object[]): Promise<Printed> {
  const left = [...lists];
  let isDraining = false;
  const server = createServer(({ url = '' }, response) => {
    if (url === '/api/v1') isDraining = true;
    const agents = isDraining ? left.shift() : { slaves: [AGENT] };
    response.end(JSON.stringify(url.startsWith('/slaves') ? agents : { total: 0, tasks: [] }));
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  t.after(() => void server.close());
  return mete('agent', 'drain', 'M-S1', '--master', `127.0.0.1:${(server.address() as AddressInfo).port}`);
}

test('an agent is drained when the master says so, also a new leader', async (t) => {
  const awaited = { slaves: [], recovered_slaves: [AGENT] };
  const drained = { slaves: [{ ...AGENT, drain_info: { state: 'DRAINED' } }] };
  const { code, out } = await drain(t, {}, DRAINING, awaited, drained);
  assert.deepEqual([code, out.split('\n').at(-1)], [0, 'drained agent M-S1 (m1:5051)']);
});

test('an agent that is marked gone is drained, one that is unreachable is not', async (t) => {
  const gone = await drain(t, {}, DRAINING, { slaves: [], recovered_slaves: [], unreachable_agents: [] });
  assert.match(gone.out, /^drained agent M-S1/m);
  const lost = await drain(t, {}, DRAINING, { slaves: [], unreachable_agents: [{ id: 'M-S1' }] });
  assert.equal(lost.code, 75);
  assert.doesNotMatch(lost.out, /^drained/m);
  assert.match(lost.err, /"m1:5051": it became unreachable before it was drained/);
});

test('flags before the verb count, too', async () => {
  const { code, err } = await mete('agent', '--master', 'https://127.0.0.1:1', '--tls-ca', '/no/ca.pem', 'drain', 'a');
  assert.equal(code, 64);
  assert.match(err, /\/no\/ca\.pem/);
});
