/** Clients without credentials: they may send little, must authenticate soon, and give way to others. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { test, type TestContext } from 'node:test';
import type { Exchange } from '../../../src/base/exchange.js';
import { FailureLimit } from '../../../src/base/failure-limit.js';
import type { Link, LinkHandlers } from '../../../src/base/link.js';
import { withCredential } from '../../../src/platform/transport/credentialed-transport.js';
import { createLinkAdmission, printProof } from '../../../src/platform/transport/link-admission.js';
import { createLinkAuthenticator } from '../../../src/platform/transport/link-authenticator.js';
import { admissionProof } from '../../../src/platform/transport/link-proof.js';
import { linkUrl, type Transport, type TransportLimits } from '../../../src/platform/transport/transport.js';
import {
  closeReason,
  connected,
  HOST,
  manualIdleTimers,
  rawFrame,
  rawLink,
  rawSocket,
  REAL,
  Recorder,
  restOf,
  untilClose,
} from './fixtures.js';

const OPS = { principal: 'ops', secret: 'a secret' };
const credentials = new Map([[OPS.principal, OPS.secret]]);
const FAST = { backoffFactorMs: 1, timeoutMinMs: 60_000, timeoutMaxMs: 60_000 };

/** A listener whose connections must authenticate, and echo. */
async function serve(t: TestContext, transport: Transport, limits: Partial<TransportLimits> = {}) {
  const authenticate = createLinkAuthenticator({ credentials, timeoutMs: 60_000 });
  const accepted: Recorder[] = [];
  const onLink = (link: Link): LinkHandlers => {
    const recorder = new Recorder((from, bytes) => void from.send(bytes)).opened(link);
    accepted.push(recorder);
    return authenticate(recorder, () => undefined);
  };
  const admission = createLinkAdmission({ credentials });
  const listener = await transport.listen({ host: HOST, port: 0, onLink, limits, admission });
  t.after(() => listener.close());
  return { listener, accepted, url: linkUrl(HOST, listener.port) };
}

for (const transport of REAL) {
  const name = `transport ${transport.name}`;

  test(`${name}: a client may send little before it is authenticated`, async (t) => {
    const { listener, accepted } = await serve(t, transport);
    const whole = await rawLink(t, listener.port);
    whole.write(rawFrame(2, Buffer.alloc(20_000)));
    assert.equal(closeReason(await untilClose(whole)), 'received more than 4096 bytes before authentication');
    const pieces = await rawLink(t, listener.port);
    for (let i = 0; i < 30; i++) pieces.write(rawFrame(i === 0 ? 2 : 0, Buffer.alloc(1000), { fin: false }));
    assert.equal(closeReason(await untilClose(pieces)), 'received more than 4096 bytes before authentication');
    assert.deepEqual(
      accepted.map(({ frames }) => frames.length),
      [0, 0],
    );
  });

  test(`${name}: an authenticated client may send large frames`, async (t) => {
    const { url, listener } = await serve(t, transport);
    const { link, recorder } = await connected(withCredential(transport, OPS, FAST), url);
    link.send(Buffer.alloc(3_000_000, 5));
    await recorder.until(({ frames }) => frames.length === 1);
    assert.equal(recorder.frames[0]!.length, 3_000_000);
    // uWebSockets.js has a port of its own.
    assert.equal(link.remote !== `${HOST}:${listener.port}`, transport.name === 'uws');
  });

  test(`${name}: a client that does not authenticate is disconnected`, async (t) => {
    const tick = manualIdleTimers(t);
    const { listener, accepted } = await serve(t, transport);
    const socket = await rawLink(t, listener.port);
    socket.write(rawFrame(2, Buffer.from('no credentials')));
    const reason = untilClose(socket).then(closeReason);
    while (accepted[0]?.frames.length !== 1) await tick(0);
    while (accepted[0].reasons.length === 0) await tick(7500);
    assert.equal(await reason, 'not authenticated within 30000 ms');
  });

  test(`${name}: idle unauthenticated clients give way, clients with credentials stay`, async (t) => {
    const onExchange = (exchange: Exchange): void => {
      if (exchange.request.path !== '/health') exchange.admit?.();
      exchange.respond(200, {}, 'served');
    };
    const listener = await transport.listen({ host: HOST, port: 0, onExchange, limits: { maxConnections: 20 } });
    t.after(() => listener.close());
    const client = async (path: string) => {
      const socket = await rawSocket(t, listener.port);
      const ask = (): Promise<string> =>
        new Promise((resolve) => {
          let text = '';
          socket.on('data', (piece: Buffer) => {
            text += piece.toString();
            if (text.endsWith('served')) resolve(text);
          });
          socket.write(`GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`);
        });
      assert.match(await ask(), /^HTTP\/1\.1 200 /);
      return { socket, ask };
    };
    const operators = [await client('/state'), await client('/state')];
    const anonymous = [];
    for (let i = 0; i < 50; i++) anonymous.push(await client('/health'));
    for (let i = 0; i < 10; i++) operators.push(await client('/state'));
    for (const { ask } of operators) assert.match(await ask(), /^HTTP\/1\.1 200 /);
    await Promise.all(anonymous.slice(0, 30).map(({ socket }) => restOf(socket)));
    assert.ok(anonymous.filter(({ socket }) => !socket.closed).length <= 20);
  });

  test(`${name}: few unauthenticated clients may send long requests; other clients stay`, async (t) => {
    const onExchange = (exchange: Exchange): void => {
      if (exchange.request.path === '/state') exchange.admit?.();
      if (exchange.request.path !== '/checked') exchange.respond(200, {}, 'served');
    };
    const listener = await transport.listen({ host: HOST, port: 0, onExchange, limits: { maxLongUnauthenticated: 5 } });
    t.after(() => listener.close());
    const open = async (text: string): Promise<Socket> => {
      const socket = await rawSocket(t, listener.port);
      await new Promise((resolve) => socket.write(text, resolve));
      return socket;
    };
    const served = async (text: string): Promise<Socket> => {
      const socket = await open(text);
      await once(socket, 'data');
      return socket;
    };
    const long = `Host: x\r\nCookie: ${'c'.repeat(8000)}\r\n`;
    const stay = [
      await served(`GET /state HTTP/1.1\r\n${long}\r\n`),
      await served('GET /health HTTP/1.1\r\nHost: x\r\n\r\n'),
      await open('GET /state HTTP/1.1\r\nHost: x'),
      await open(`GET /checked HTTP/1.1\r\n${long}\r\n`),
    ];
    const anonymous = [await served(`GET /health HTTP/1.1\r\n${long}\r\n`)];
    // Whole requests and parts of one, also behind a short request.
    const beginnings = ['', 'GET /health HTTP/1.1\r\nHost: x\r\n\r\n'];
    for (let i = 0; i < 14; i++) anonymous.push(await open(`${beginnings[i % 2]}GET /state HTTP/1.1\r\n${long}`));
    await Promise.all(anonymous.slice(0, 10).map((socket) => untilClose(socket)));
    assert.equal(anonymous.filter(({ destroyed }) => !destroyed).length, 5);
    assert.equal(stay.filter(({ destroyed }) => !destroyed).length, stay.length);
  });
}

test('the native port admits clients with a ticket of the HTTP port and the secret', () => {
  let nowMs = 0;
  const failures = new FailureLimit();
  const admission = createLinkAdmission({ credentials, failures, now: () => nowMs });
  const prove = (ticket: string, { principal, secret } = OPS): string =>
    printProof(principal, admissionProof(secret, ticket, principal));
  const ticket = admission.issue();
  assert.equal(admission.admits(HOST, ticket, prove(ticket)), true);
  assert.equal(admission.admits(HOST, ticket, prove(ticket)), false, 'a ticket is valid once');
  assert.equal(admission.admits(HOST, 'forged', prove('forged')), false);
  const late = admission.issue();
  nowMs += 10_001;
  assert.equal(admission.admits(HOST, late, prove(late)), false);
  assert.equal(failures.counters.failures, 0);
  const wrong = [
    { ...OPS, secret: 'no' },
    { principal: 'eve', secret: '' },
  ];
  for (const credential of wrong) {
    const fresh = admission.issue();
    assert.equal(admission.admits(HOST, fresh, prove(fresh, credential)), false);
  }
  const malformed = ['', '.', 'ops', 'ops.', '%%.%%'];
  for (const text of malformed) assert.equal(admission.admits(HOST, admission.issue(), text), false);
  assert.equal(failures.counters.failures, 7);
});
