/** Passwords over HTTP, if the server has only their hashes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FailureLimit } from '../../../src/base/failure-limit.js';
import { type Access, createAccess, REFUSED } from '../../../src/platform/http/access.js';
import { exchangeOf, quickHash } from '../../builders.js';

const HASH = quickHash('a secret');

function access(failures = new FailureLimit()): Access {
  return createAccess({ credentials: new Map([['ops', HASH]]), realms: new Set(['readonly']), failures });
}

/** The principal of a request, or the status of the response. */
function subjectOf(from: Access, pair: string): Promise<unknown> {
  return new Promise((resolve) => {
    const headers = { authorization: `Basic ${Buffer.from(pair).toString('base64')}` };
    const exchange = exchangeOf({ headers }, { respond: (status) => resolve(status) });
    from.passwords.before((prepared) => {
      const subject = from.authenticate(prepared, 'readonly');
      if (subject !== REFUSED) resolve(subject);
    })(exchange);
  });
}

test('[B90] a password is checked against its hash; the hash is no password', async () => {
  const server = access();
  assert.equal(await subjectOf(server, 'ops:a secret'), 'ops');
  assert.equal(await subjectOf(server, 'ops:another'), 401);
  assert.equal(await subjectOf(server, 'eve:a secret'), 401);
  assert.equal(await subjectOf(server, `ops:${HASH.text}`), 401);
  assert.equal(await subjectOf(server, 'ops:a secret'), 'ops');
});

test('[B90] a right password is remembered, so that only its first check takes time', async () => {
  const { passwords } = access();
  const headers = { authorization: `Basic ${Buffer.from('ops:a secret').toString('base64')}` };
  const answersAtOnce = (): boolean => {
    let isCalled = false;
    passwords.before(() => (isCalled = true))(exchangeOf({ headers }));
    return isCalled;
  };
  assert.ok(!answersAtOnce());
  assert.equal(await passwords.check('10.0.0.9:1', { principal: 'ops', secret: 'a secret' }), 'right');
  assert.ok(answersAtOnce());
});

test('[B90] checks wait for each other, up to a number; failures delay further ones', async () => {
  const failures = new FailureLimit();
  const { passwords } = access(failures);
  const check = (secret: string): Promise<unknown> => passwords.check('10.0.0.9:1', { principal: 'ops', secret });
  const all = await Promise.all(Array.from({ length: 60 }, (_, i) => check(`wrong ${i}`)));
  assert.equal(all.filter((result) => result === 'wrong').length, 10);
  assert.equal(failures.counters.failures, 10);
  assert.ok(all.slice(10).every((result) => typeof result === 'number' && result > 0));
});

test('[B90] clients that send the same password at once share its check', async () => {
  const failures = new FailureLimit();
  const { passwords } = access(failures);
  const all = (secret: string): Promise<unknown[]> =>
    Promise.all(Array.from({ length: 200 }, (_, i) => passwords.check(`10.0.0.${i}:1`, { principal: 'ops', secret })));
  assert.deepEqual([...new Set(await all('a secret'))], ['right']);
  assert.deepEqual([...new Set(await all('another'))], ['wrong']);
  assert.equal(failures.counters.failures, 200);
});
