/** Clients act on the facts of an error, whatever its wording. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test, type TestContext } from 'node:test';
import type { Rejection } from '../../src/base/error-facts.js';
import { readJob } from '../../src/clients/cli/jobs/managed/requests.js';
import { clientAt, type MasterClient } from '../../src/clients/cli/master-client.js';
import { submit } from '../../src/clients/slurm/submit.js';
import { connect } from '../../src/index.js';
import { errorHeader, factsOfResponse } from '../../src/protocol/error-header.js';
import type { Message } from '../../src/protocol/messages/messages.js';
import { scripted } from '../framework/scripted-master.js';

const REWORDED = 'Nein.';

/** The client of a master that lists no jobs, and rejects all else. */
async function rejecting(t: TestContext, status: number, { message, facts }: Rejection): Promise<MasterClient> {
  const server = createServer(({ method, url }, response) => {
    if (method === 'GET' && url?.split('?')[0] === '/jobs') response.end('{"jobs":[]}');
    else response.writeHead(status, facts === undefined ? {} : errorHeader(facts)).end(message);
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  t.after(() => void server.close());
  return clientAt(`127.0.0.1:${(server.address() as AddressInfo).port}`, null, 600_000);
}

test('a missing job is told from a master without jobs', async (t) => {
  const sentence = 'there is no job web; mete jobs lists them';
  const rejection: Rejection = { message: REWORDED, facts: { kind: 'NO_SUCH_JOB' } };
  await assert.rejects(readJob(await rejecting(t, 404, rejection), 'web'), { field: 'job', value: 'web' });
  await assert.rejects(readJob(await rejecting(t, 404, { message: sentence, facts: {} }), 'web'), { field: 'master' });
});

test('an object that is not found keeps the field and hint of the master', async (t) => {
  const facts = { field: 'role', value: 'ads', cause: 'it is unknown', hint: 'see mete roles' };
  const rejection: Rejection = { message: REWORDED, facts };
  const request = await rejecting(t, 404, rejection);
  await assert.rejects(request('/why'), { message: 'NOT_FOUND: role "ads": it is unknown; see mete roles' });
});

test('a denial by the ACLs names the flag of the principal', async (t) => {
  const facts = { kind: 'ACL_DENIED', acl: 'register_frameworks', principal: 'bob' } as const;
  const request = await rejecting(t, 403, { message: REWORDED, facts });
  await assert.rejects(request('/jobs/web', { command: 'x' }), { code: 'FORBIDDEN', hint: /--principal/ });
});

test('a rejected certificate is an error of --tls-cert', async (t) => {
  const facts = { kind: 'CERTIFICATE_REJECTED', cause: 'it has expired', hint: 'renew it' } as const;
  const rejection: Rejection = { message: REWORDED, facts };
  const request = await rejecting(t, 403, rejection);
  await assert.rejects(request('/state'), { field: '--tls-cert', reason: /: it has expired; renew it$/ });
});

test('sbatch warns of too few nodes', async () => {
  const warningFor = async (summary: object): Promise<unknown> => {
    const job = { count: 3 } as Parameters<typeof submit>[1];
    return (await submit(() => Promise.resolve(summary), job, new Map())).warning;
  };
  const cases = [
    ['it needs 3 tasks at the same time; maxPerAgent allows 2', { limit: 'max_per_agent', room: 2 }, '2'],
    ['it needs 3 tasks at the same time; the whole cluster can run 2', { limit: 'cluster', room: 2 }, 'fewer'],
  ] as const;
  for (const [warning, shortage, nodes] of cases) {
    const expected = `it needs 3 nodes, and the cluster has ${nodes} that are suitable`;
    assert.equal(await warningFor({ warning: REWORDED, shortage }), expected);
    assert.equal(await warningFor({ warning, shortage: null }), warning);
  }
});

test('a forbidden priority rejects its calls, and the library subscribes again for the others', async (t) => {
  const rejection: Rejection = {
    message: REWORDED,
    facts: { kind: 'ACL_DENIED', acl: 'set_priorities', priority: 50 },
  };
  let subscriptions = 0;
  let resubscribed!: () => void;
  const isBack = new Promise<void>((resolve) => (resubscribed = resolve));
  const master = await scripted((call) => {
    if (call.type === 'SUBSCRIBE') {
      if (++subscriptions === 2) resubscribed();
      return [{ type: 'SUBSCRIBED', frameworkId: `F${subscriptions}` } as Message];
    }
    const requests = call.type === 'REVIVE' ? Object.values(call.demand ?? {}).flat() : [];
    return requests.some(({ priority }) => priority === 50) ? [{ type: 'ERROR', ...rejection }] : [];
  });
  t.after(() => master.close());
  const cluster = await connect(master.address, { onLog: () => undefined });
  await assert.rejects(
    cluster.run((n: number) => n, 2, { priority: 50 }),
    { code: 'FORBIDDEN', reason: rejection.message },
  );
  await isBack;
  await cluster.close();
});

test('the header carries any text, and a malformed one gives no facts', () => {
  const facts = { kind: 'ACL_DENIED', principal: 'Zoë\n作' } as const;
  assert.match(errorHeader(facts)['mete-error']!, /^[\x20-\x7e]+$/);
  assert.deepEqual(factsOfResponse(errorHeader(facts)), facts);
  for (const header of ['{', 'null', '7', '{"field":7,"later":"x"}']) {
    assert.deepEqual(factsOfResponse({ 'mete-error': header }), {}, header);
  }
});
