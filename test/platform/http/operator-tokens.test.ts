/** Tokens with which the web UI reads from agents: whom they authenticate, where, and how long. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createAccess, type Realm, REFUSED } from '../../../src/platform/http/access.js';
import { signToken } from '../../../src/platform/http/json-web-token.js';
import { operatorTokens, signOperatorToken } from '../../../src/platform/http/operator-tokens.js';
import { exchangeOf } from '../../builders.js';

const AGENT_KEY = Buffer.alloc(32, 1);
const EXECUTOR_KEY = Buffer.alloc(32, 2);
const EXECUTOR = { fid: 'F', eid: 'E', cid: 'C' };

/** The subject of a request with this token at the agent A1, or the text of its refusal. */
function subjectOf(token: string, realm: Realm = 'readonly', nowMs = 0): unknown {
  let refusal = '';
  const exchange = exchangeOf(
    { headers: { authorization: `Bearer ${token}` } },
    { respond: (_status, headers, body) => void (refusal = `${String(body)} ${headers['www-authenticate'] ?? ''}`) },
  );
  const access = createAccess({
    of: 'agent',
    realms: new Set(['readonly', 'readwrite']),
    tokenKey: EXECUTOR_KEY,
    authenticators: [
      operatorTokens(
        AGENT_KEY,
        () => 'A1',
        () => nowMs,
      ),
    ],
  });
  const subject = access.authenticate(exchange, realm);
  return subject === REFUSED ? refusal : subject;
}

test("a token authenticates the master's principal at its agent until it expires", () => {
  const token = signOperatorToken('ops', 'A1', AGENT_KEY, 0);
  assert.equal(subjectOf(token), 'ops');
  assert.equal(subjectOf(token, 'readonly', 600_999), 'ops');
  assert.match(String(subjectOf(token, 'readonly', 601_000)), /^401 Unauthorized: Token has expired at 600/);
});

test('a token for another agent is refused, whoever signed it', () => {
  assert.match(String(subjectOf(signOperatorToken('ops', 'A2', Buffer.alloc(32, 3), 0))), /signature does not match/);
  assert.match(String(subjectOf(signOperatorToken('ops', 'A2', AGENT_KEY, 0))), /not for operators of this agent/);
});

test('an executor is no operator, and an operator no executor', () => {
  assert.match(String(subjectOf(signToken(EXECUTOR, EXECUTOR_KEY))), /^401 .*signature does not match/);
  assert.match(String(subjectOf(signToken(EXECUTOR, AGENT_KEY))), /^401 .*not for operators/);
  assert.deepEqual(subjectOf(signToken(EXECUTOR, EXECUTOR_KEY), 'readwrite'), { claims: EXECUTOR });
  for (const realm of ['executor', 'readwrite'] as const) {
    assert.match(String(subjectOf(signOperatorToken('ops', 'A1', AGENT_KEY, 0), realm)), /^401 .*signature/);
  }
});
