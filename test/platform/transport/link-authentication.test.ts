/** Authentication of connections over real sockets: valid and invalid secrets, tokens, impostors. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import type { Subject } from '../../../src/authorizer/authorizer.js';
import type { Link, LinkHandlers } from '../../../src/base/link.js';
import { MeteError } from '../../../src/base/errors.js';
import { FailureLimit } from '../../../src/base/failure-limit.js';
import { sendRequest } from '../../../src/platform/tls/fetch.js';
import { Tls } from '../../../src/platform/tls/tls.js';
import { decodeFrame, encodeFrame, firstOpcode } from '../../../src/protocol/codec/codec.js';
import { type Message, OPCODES } from '../../../src/protocol/messages/messages.js';
import { NOT_LEADING } from '../../../src/platform/transport/close-reason.js';
import {
  type AuthenticationTimes,
  type Runtime,
  withCredential,
} from '../../../src/platform/transport/credentialed-transport.js';
import {
  createLinkAuthenticator,
  type LinkAuthenticatorOptions,
} from '../../../src/platform/transport/link-authenticator.js';
import { linkUrl, type ListenOptions, type Transport, withTls } from '../../../src/platform/transport/transport.js';
import { wsTransport } from '../../../src/platform/transport/ws-transport.js';
import { quickHash } from '../../builders.js';
import { until } from '../../wait.js';
import { testAuthority } from '../tls/certs.js';

const SECRETS = new Map([
  ['ops', 'a secret'],
  ['dev', 'another: one'],
]);
const FAST: AuthenticationTimes = { backoffFactorMs: 1, timeoutMinMs: 2000, timeoutMaxMs: 4000 };

/** A server with authentication; records subjects and messages. */
async function serve(
  t: TestContext,
  more: Partial<LinkAuthenticatorOptions> = {},
  listen: Partial<ListenOptions> = {},
) {
  const seen: { subjects: Subject[]; types: string[]; refused: string[]; closed: string[] } = {
    subjects: [],
    types: [],
    refused: [],
    closed: [],
  };
  const guard = createLinkAuthenticator({
    credentials: SECRETS,
    timeoutMs: 5000,
    onRefused: (_remote, reason) => seen.refused.push(reason),
    ...more,
  });
  const listener = await wsTransport.listen({
    host: '127.0.0.1',
    port: 0,
    ...listen,
    onLink: () => {
      const inner: LinkHandlers = {
        frame(link, bytes) {
          seen.types.push(...decodeFrame(bytes).map(({ type }) => type));
          link.send(encodeFrame([{ type: 'PONG' }]));
        },
        closed: (_link, reason) => seen.closed.push(reason),
      };
      return guard(inner, (subject) => seen.subjects.push(subject));
    },
  });
  t.after(() => listener.close());
  return { seen, url: linkUrl('127.0.0.1', listener.port) };
}

/** Records the messages of a connection. */
function inbox(): { handlers: LinkHandlers; readonly next: () => Promise<Message> } {
  const waiting: Message[] = [];
  let wake: () => void = () => undefined;
  return {
    handlers: {
      frame(_link, bytes) {
        waiting.push(...decodeFrame(bytes));
        wake();
      },
      closed: () => undefined,
    },
    async next() {
      while (waiting.length === 0) await new Promise<void>((resolve) => (wake = resolve));
      return waiting.shift()!;
    },
  };
}

async function refusal(transport: Transport, url: string): Promise<string> {
  const error: unknown = await transport.connect({ url, handlers: inbox().handlers }).then(
    () => assert.fail('authentication succeeded'),
    (reason: unknown) => reason,
  );
  assert.ok(error instanceof MeteError);
  assert.equal(error.code, 'NOT_AUTHENTICATED');
  return error.message;
}

test('[B87] a client with the right secret is authenticated, and its messages arrive', async (t) => {
  const { seen, url } = await serve(t);
  for (const [principal, secret] of SECRETS) {
    const { handlers, next } = inbox();
    const link = await withCredential(wsTransport, { principal, secret }, FAST).connect({ url, handlers });
    link.send(encodeFrame([{ type: 'PING', connected: true }]));
    assert.equal((await next()).type, 'PONG');
    link.close('done');
  }
  assert.deepEqual(seen.subjects, ['ops', 'dev']);
  assert.deepEqual(seen.types, ['PING', 'PING']);
});

test('[B90] a server with only the hash of a secret authenticates its principal, and proves itself', async (t) => {
  const credentials = new Map([['ops', quickHash('a secret')]]);
  const { seen, url } = await serve(t, { credentials });
  const client = withCredential(wsTransport, { principal: 'ops', secret: 'a secret' }, FAST);
  for (const _ of [1, 2]) {
    const { handlers, next } = inbox();
    const link = await client.connect({ url, handlers });
    link.send(encodeFrame([{ type: 'PING', connected: true }]));
    assert.equal((await next()).type, 'PONG');
    link.close('done');
  }
  assert.deepEqual(seen.subjects, ['ops', 'ops']);
  const wrong = /wrong principal or secret/;
  assert.match(await refusal(withCredential(wsTransport, { principal: 'ops', secret: 'no' }, FAST), url), wrong);
  const { text } = credentials.get('ops')!;
  assert.match(await refusal(withCredential(wsTransport, { principal: 'ops', secret: text }, FAST), url), wrong);
  assert.match(await refusal(withCredential(wsTransport, { principal: 'eve', secret: 'a secret' }, FAST), url), wrong);
  assert.equal(seen.subjects.length, 2);
});

test('[B90] a server that names a derivation, but does not know the secret, is rejected', async (t) => {
  const derivation = '$scrypt$ln=4,r=1,p=1$AAAAAAAAAAAAAAAAAAAAAA';
  const serveChallenge = async (how: string): Promise<string> => {
    const listener = await wsTransport.listen({
      host: '127.0.0.1',
      port: 0,
      onLink: () => ({
        frame(link, bytes) {
          const isFirst = firstOpcode(bytes) === OPCODES.AUTHENTICATE;
          const nonce = new Uint8Array(32);
          link.send(
            encodeFrame([
              isFirst
                ? { type: 'AUTHENTICATION_CHALLENGE', nonce, derivation: how }
                : { type: 'AUTHENTICATED', proof: nonce },
            ]),
          );
        },
        closed: () => undefined,
      }),
    });
    t.after(() => listener.close());
    return linkUrl('127.0.0.1', listener.port);
  };
  const client = withCredential(wsTransport, { principal: 'ops', secret: 'a secret' }, FAST);
  assert.match(await refusal(client, await serveChallenge(derivation)), /the server failed to prove/);
  assert.match(
    await refusal(client, await serveChallenge('$scrypt$ln=40,r=8,p=1$AAAAAAAAAAAAAAAAAAAAAA')),
    /the server names an unknown derivation of keys/,
  );
});

test('[B87] a client without credentials is accepted as unauthenticated', async (t) => {
  const { seen, url } = await serve(t);
  const { handlers, next } = inbox();
  const link = await wsTransport.connect({ url, handlers });
  link.send(encodeFrame([{ type: 'PING', connected: true }]));
  assert.equal((await next()).type, 'PONG');
  link.close('done');
  assert.deepEqual(seen.subjects, []);
});

test('[B87] a wrong secret and an unknown principal get the same error', async (t) => {
  const { seen, url } = await serve(t);
  const wrong = await refusal(withCredential(wsTransport, { principal: 'ops', secret: 'no' }, FAST), url);
  const eve = { principal: 'eve', secret: 'a secret' };
  const unknownPrincipal = await refusal(withCredential(wsTransport, eve, FAST), url);
  assert.match(wrong, /wrong principal or secret \("ops"\); check that both sides have the same secret/);
  assert.match(unknownPrincipal, /wrong principal or secret \("eve"\)/);
  assert.ok(!wrong.includes('a secret') && !unknownPrincipal.includes('a secret'));
  assert.equal(seen.refused.length, 2);
  assert.deepEqual([seen.subjects, seen.types], [[], []]);
});

test('[B87] the error names --credentials if the server has none', async (t) => {
  const { url } = await serve(t, { credentials: new Map() });
  const text = await refusal(withCredential(wsTransport, { principal: 'ops', secret: 'a secret' }, FAST), url);
  assert.match(text, /the server has no credentials: start it with --credentials/);
});

/** Opens a connection, sends messages, and returns the responses until it closes. */
async function responsesTo(url: string, ...frames: (readonly Message[] | 'wait')[]): Promise<string[]> {
  const types: string[] = [];
  let closed: () => void = () => undefined;
  const over = new Promise<void>((resolve) => (closed = resolve));
  let heard: () => void = () => undefined;
  const handlers: LinkHandlers = {
    frame(_link: Link, bytes) {
      types.push(...decodeFrame(bytes).map((message) => ('message' in message ? `${message.message}` : message.type)));
      heard();
    },
    closed: () => closed(),
  };
  const link = await wsTransport.connect({ url, handlers });
  for (const frame of frames) {
    if (frame !== 'wait') link.send(encodeFrame(frame));
    else while (types.length === 0) await new Promise<void>((resolve) => (heard = resolve));
  }
  await over;
  return [...types, 'closed'];
}

const NONCE = new Uint8Array(32);
const BEGIN: Message = { type: 'AUTHENTICATE', principal: 'ops', nonce: NONCE };
const PROOF: Message = { type: 'AUTHENTICATION_PROOF', proof: NONCE };

test('[B87] unexpected messages before the end of the authentication close the connection', async (t) => {
  const { seen, url } = await serve(t);
  const early = 'unexpected message before authentication was complete';
  const lacking = 'a principal and a nonce of 32 bytes, or a token, are required';
  assert.deepEqual(await responsesTo(url, [BEGIN, { type: 'PING', connected: true }]), [early, 'closed']);
  const challenge = 'AUTHENTICATION_CHALLENGE';
  const ping: Message = { type: 'PING', connected: true };
  assert.deepEqual(await responsesTo(url, [BEGIN], 'wait', [ping]), [challenge, early, 'closed']);
  assert.deepEqual(await responsesTo(url, [BEGIN], 'wait', [BEGIN]), [challenge, early, 'closed']);
  const wrong = 'wrong principal or secret ("ops")';
  assert.deepEqual(await responsesTo(url, [BEGIN], 'wait', [PROOF]), [challenge, wrong, 'closed']);
  assert.deepEqual(await responsesTo(url, [{ type: 'AUTHENTICATE', principal: 'ops' }]), [lacking, 'closed']);
  assert.deepEqual(await responsesTo(url, [{ ...BEGIN, nonce: new Uint8Array(8) }]), [lacking, 'closed']);
  const long: Message = { ...BEGIN, principal: 'x'.repeat(1001) };
  assert.deepEqual(await responsesTo(url, [long]), ['the principal has more than 1000 characters', 'closed']);
  const token: Message = { type: 'AUTHENTICATE', token: 'x' };
  assert.deepEqual(await responsesTo(url, [token]), ['tokens are not supported', 'closed']);
  assert.deepEqual([seen.subjects, seen.types], [[], []]);
});

test('[B56] after many failures attempts are refused unexamined, also those that have begun', async (t) => {
  const failures = new FailureLimit();
  const { seen, url } = await serve(t, { failures });
  const fail = (times: number): void => {
    for (let i = 0; i < times; i++) failures.failed(performance.now(), '127.0.0.1', 'ops');
  };
  fail(8);
  assert.deepEqual(await responsesTo(url, [BEGIN], 'wait', [PROOF]), [
    'AUTHENTICATION_CHALLENGE',
    'wrong principal or secret ("ops")',
    'closed',
  ]);
  const { handlers, next } = inbox();
  const begun = await wsTransport.connect({ url, handlers });
  begun.send(encodeFrame([BEGIN]));
  assert.equal((await next()).type, 'AUTHENTICATION_CHALLENGE');
  fail(20);
  begun.send(encodeFrame([PROOF]));
  const delayed = /too many failed authentications; retry in \d+ s/;
  assert.match(JSON.stringify(await next()), delayed);
  const right = withCredential(wsTransport, { principal: 'ops', secret: 'a secret' }, FAST);
  assert.match(await refusal(right, url), delayed);
  assert.equal(failures.counters.failures, 29);
  assert.equal(seen.subjects.length, 0);
});

test('[B87] a late proof closes the connection', async (t) => {
  const { url } = await serve(t, { timeoutMs: 20 });
  assert.deepEqual(await responsesTo(url, [BEGIN]), ['AUTHENTICATION_CHALLENGE', 'authentication timed out', 'closed']);
});

test('a valid token authenticates its subject, an invalid one is rejected', async (t) => {
  const readToken = (token: string): Subject | { fault: string } =>
    token === 'good' ? { claims: { cid: 'c1' } } : { fault: 'Invalid JWT: x' };
  const { seen, url } = await serve(t, { readToken });
  const { handlers, next } = inbox();
  const link = await withCredential(wsTransport, { token: 'good' }, FAST).connect({ url, handlers });
  link.send(encodeFrame([{ type: 'PING', connected: true }]));
  assert.equal((await next()).type, 'PONG');
  link.close('done');
  assert.deepEqual(seen.subjects, [{ claims: { cid: 'c1' } }]);
  assert.match(await refusal(withCredential(wsTransport, { token: 'bad' }, FAST), url), /Invalid JWT: x/);
});

test('[B87] a client detects a server that does not have the secret', async (t) => {
  const listener = await wsTransport.listen({
    host: '127.0.0.1',
    port: 0,
    onLink: () => ({
      frame(link, bytes) {
        const [message] = decodeFrame(bytes);
        if (message?.type === 'AUTHENTICATE') {
          link.send(encodeFrame([{ type: 'AUTHENTICATION_CHALLENGE', nonce: NONCE }]));
        } else link.send(encodeFrame([{ type: 'AUTHENTICATED', proof: NONCE }]));
      },
      closed: () => undefined,
    }),
  });
  t.after(() => listener.close());
  const transport = withCredential(wsTransport, { principal: 'ops', secret: 'a secret' }, FAST);
  assert.match(await refusal(transport, linkUrl('127.0.0.1', listener.port)), /failed to prove that it has the secret/);
});

test('[C12] failures cause exponential backoff up to a limit; a success resets it', async (t) => {
  const { url } = await serve(t);
  const pauses: number[] = [];
  const runtime: Runtime = { random: () => 1, nowMs: () => 0, pause: (ms) => Promise.resolve(void pauses.push(ms)) };
  const times: AuthenticationTimes = { backoffFactorMs: 1000, timeoutMinMs: 5000, timeoutMaxMs: 6000 };
  const credential = { principal: 'ops', secret: 'no' };
  const transport = withCredential(wsTransport, credential, times, runtime);
  for (let i = 0; i < 5; i++) await refusal(transport, url);
  assert.deepEqual(pauses, [2000, 4000, 6000, 6000]);
  credential.secret = 'a secret';
  for (let i = 0; i < 2; i++) (await transport.connect({ url, handlers: inbox().handlers })).close('done');
  assert.deepEqual(pauses, [2000, 4000, 6000, 6000, 6000]);
});

test('the refusals of a standby cause no backoff before the leader', async (t) => {
  const leader = await serve(t);
  const onLink = (link: Link) => {
    link.close(NOT_LEADING);
    return inbox().handlers;
  };
  const standby = await wsTransport.listen({ host: '127.0.0.1', port: 0, onLink });
  t.after(() => standby.close());

  const runtime: Runtime = { random: () => 1, nowMs: () => 0, pause: () => assert.fail('it pauses') };
  const transport = withCredential(wsTransport, { principal: 'ops', secret: 'a secret' }, FAST, runtime);
  const refused = transport.connect({ url: linkUrl('127.0.0.1', standby.port), handlers: inbox().handlers });
  await assert.rejects(refused, { code: 'UNREACHABLE', reason: NOT_LEADING });

  (await transport.connect({ url: leader.url, handlers: inbox().handlers })).close('done');
});

test('simultaneous failures double the backoff once', async (t) => {
  const { url } = await serve(t);
  const pauses: number[] = [];
  const runtime: Runtime = { random: () => 1, nowMs: () => 0, pause: (ms) => Promise.resolve(void pauses.push(ms)) };
  const transport = withCredential(wsTransport, { principal: 'ops', secret: 'no' }, FAST, runtime);

  await Promise.all([1, 2, 3].map(() => refusal(transport, url)));
  await refusal(transport, url);
  assert.deepEqual(pauses, [2 * FAST.backoffFactorMs]);
});

test('finds the opcode of a frame without decoding it', () => {
  for (const type of ['SUBSCRIBE', 'AUTHENTICATE', 'REGISTER_AGENT', 'EXECUTOR_SUBSCRIBE'] as const) {
    const list = new Array<Message>(type === 'SUBSCRIBE' ? 20 : 1).fill({ type: 'PONG' });
    const bytes = encodeFrame([{ type: 'PONG' }, ...list]);
    assert.equal(firstOpcode(bytes), OPCODES.PONG);
  }
  assert.equal(firstOpcode(encodeFrame([BEGIN])), OPCODES.AUTHENTICATE);
  assert.equal(firstOpcode(encodeFrame([{ type: 'AUTHENTICATED' }])), OPCODES.AUTHENTICATED);
  for (const bytes of [[], [0x90], [0x92, 0xcd], [0x92, 0xcd, 1], [0x81, 1], [0xdc, 0, 2], [0x92, 0xa1, 0x61]]) {
    assert.equal(firstOpcode(new Uint8Array(bytes)), null);
  }
});

test('with mutual TLS, a token of the server stands in for a certificate, and permits nothing else', async (t) => {
  const authority = testAuthority(t);
  const tls = authority.tls('master', 'mutual');
  const isOwnToken = (token: string): boolean => token === 'own';
  const { seen, url } = await serve(t, { readToken: () => ({ claims: { sub: 'ann' } }) }, { tls, isOwnToken });
  const trust = new Tls({ ca: tls.files.ca });
  const client = withTls(wsTransport, trust);
  const handlers = { frame: () => undefined, closed: () => undefined };

  const link = await withCredential(client, { token: 'own' }, FAST).connect({ url, handlers });
  link.close('done');
  assert.deepEqual(seen.subjects, [{ claims: { sub: 'ann' } }]);

  const needsCertificate = /requires a client certificate/;
  await assert.rejects(withCredential(client, { token: 'other' }, FAST).connect({ url, handlers }), needsCertificate);
  const page = await sendRequest(trust, url.replace('ws:', 'https:'), { headers: { authorization: 'Bearer own' } });
  assert.match(await page.text(), needsCertificate);

  const byPassword = withCredential(client, { principal: 'ops', secret: 'a secret' }, FAST);
  await assert.rejects(byPassword.connect({ url, handlers, token: 'own' }), /must authenticate with its token/);
  const unauthenticated = await client.connect({ url, handlers, token: 'own' });
  unauthenticated.send(encodeFrame([{ type: 'PONG' }]));
  await until(() => seen.refused.length === 2);
  assert.deepEqual([seen.subjects.length, seen.types], [1, []]);
});
