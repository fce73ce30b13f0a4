/** TLS on both network drivers. Each rejection names its cause at both ends. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, copyFileSync, readFileSync } from 'node:fs';
import { request as requestHttp } from 'node:http';
import { request as requestHttps } from 'node:https';
import { connect } from 'node:net';
import { test, type TestContext } from 'node:test';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import { X509Certificate } from 'node:crypto';
import { MeteError } from '../../../src/base/errors.js';
import type { Purpose } from '../../../src/base/peer-certificate.js';
import { revocationList } from '../../../src/platform/tls/certificates.js';
import { Tls, type TlsIdentity } from '../../../src/platform/tls/tls.js';
import { LINK_PATH, type ListenOptions, type Transport, withTls } from '../../../src/platform/transport/transport.js';
import { until } from '../../wait.js';
import { TestAuthority, testAuthority } from '../tls/certs.js';
import { connected, HOST, listening, rawSocket, REAL, restOf } from './fixtures.js';

const DAY_MS = 24 * 3600 * 1000;

const OLD_TLS = {
  minVersion: 'TLSv1',
  maxVersion: 'TLSv1.1',
  ciphers: 'ALL:@SECLEVEL=0',
  rejectUnauthorized: false,
} as const;

/** A listener that records why it refuses connections. */
async function server(
  t: TestContext,
  transport: Transport,
  tls: TlsIdentity | null,
  more: Partial<ListenOptions> = {},
) {
  const refusals: string[] = [];
  const onRefused = (_remote: string, reason: string): void => void refusals.push(reason);
  const found = await listening(t, withTls(transport, tls), { onRefused, ...more });
  return { ...found, refusals };
}

/** Connects in vain; checks the reasons that both ends give. */
async function refused(
  { url, refusals }: Awaited<ReturnType<typeof server>>,
  client: Transport,
  atClient: RegExp,
  atServer: RegExp,
): Promise<void> {
  await assert.rejects(connected(client, url), (error) => {
    assert.ok(error instanceof MeteError);
    assert.equal(error.code, 'UNREACHABLE');
    assert.match(error.message, atClient);
    return true;
  });
  await until(() => refusals.length > 0);
  assert.match(refusals[0]!, atServer);
}

function getText(port: number, secure: object | null): Promise<{ status: number; text: string }> {
  return new Promise((resolve, reject) => {
    const options = { host: HOST, port, path: '/x', agent: false, ...secure };
    const call = (secure === null ? requestHttp : requestHttps)(options, (response) => {
      let text = '';
      response.setEncoding('utf8').on('data', (piece: string) => (text += piece));
      response.on('end', () => resolve({ status: response.statusCode ?? 0, text }));
    });
    call.on('error', reject).end();
  });
}

for (const transport of REAL) {
  const name = `transport ${transport.name}`;

  test(`[B95] ${name}: certificates authenticate both ends of a native connection`, async (t) => {
    const authority = testAuthority(t);
    const client = withTls(transport, authority.tls('agent-7'));
    const { accepted, url } = await server(t, transport, authority.tls('master', 'mutual'));
    const { link } = await connected(client, url);
    link.send(Buffer.from('secret'));
    await until(() => accepted[0]?.frames.length === 1);
    assert.equal(Buffer.from(accepted[0]!.frames[0]!).toString(), 'secret');
    assert.equal(accepted[0]!.link!.certificate?.name, 'agent-7');
    // It resumes the TLS session.
    await connected(client, url);
    assert.equal(accepted[1]!.link!.certificate?.name, 'agent-7');
  });

  test(`[B95] ${name}: a client rejects servers with an untrusted, expired or foreign certificate`, async (t) => {
    const authority = testAuthority(t);
    const other = new TestAuthority(authority.directory, 'other');
    const client = withTls(transport, authority.tls('client'));
    const issuer = /may not trust the certificate of this server: .* "CN=test other" has issued it/;
    await refused(await server(t, transport, other.tls('a')), client, /server is not signed by a trusted/, issuer);
    const old = authority.issue('b', {}, Date.now() - 9 * DAY_MS);
    const late = await server(t, transport, new Tls(old));
    await refused(late, client, /server has expired; renew it/, /this server: it has expired on /);
    const named = authority.tls('c', 'server', { hosts: ['10.0.0.9'] });
    const names = /this server: it is for IP Address:10\.0\.0\.9, not for 127\.0\.0\.1/;
    await refused(await server(t, transport, named), client, /another name: .*127\.0\.0\.1.*10\.0\.0\.9/, names);
  });

  test(`[B95] ${name}: a server reports why clients with TLS alerts reject its certificate`, async (t) => {
    const authority = testAuthority(t);
    const other = new TestAuthority(authority.directory, 'other');
    const check = async (tls: TlsIdentity, ca: string, reason: RegExp): Promise<void> => {
      const { listener, refusals } = await server(t, transport, tls);
      const trust = ['-CAfile', ca, '-verify_return_error', '-verify_ip', HOST];
      const where = ['-connect', `${HOST}:${listener.port}`];
      const client = spawn('openssl', ['s_client', ...where, ...trust], { stdio: 'ignore' });
      await once(client, 'exit');
      await until(() => refusals.length > 0);
      assert.match(refusals[0]!, reason);
    };
    const rejects = 'client rejects the certificate of --tls-cert: it';
    await check(authority.tls('a'), other.ca, new RegExp(`${rejects} does not trust the authority that issued it`));
    const old = new Tls(authority.issue('b', {}, Date.now() - 9 * DAY_MS));
    await check(old, authority.ca, new RegExp(`${rejects} has expired`));
    // The alert for a wrong name states no cause.
    const named = authority.tls('c', 'server', { hosts: ['10.0.0.9'] });
    await check(named, authority.ca, new RegExp(`${rejects} is for IP Address:10.0.0.9, not for 127.0.0.1`));
  });

  test(`[B95] ${name}: a server rejects clients with a missing, invalid or revoked certificate`, async (t) => {
    const authority = testAuthority(t);
    const { ca } = authority;
    const other = new TestAuthority(authority.directory, 'other');
    const revoked = authority.issue('revoked');
    const { serialNumber } = new X509Certificate(readFileSync(revoked.cert));
    const master = authority.issue('master');
    const list = `${authority.directory}/with-list.crt`;
    copyFileSync(ca, list);
    appendFileSync(list, revocationList(authority.authority, [{ serialNumber, atMs: Date.now() }]));
    const mutual = await server(t, transport, new Tls({ ...master, ca: list, verify: 'mutual' }));
    const check = async (client: Tls, reason: RegExp): Promise<void> => {
      // The second time it resumes the TLS session.
      for (let times = 0; times < 2; times++) {
        mutual.refusals.length = 0;
        await refused(mutual, withTls(transport, client), reason, reason);
      }
    };
    await check(new Tls({ ca }), /requires a client certificate: use --tls-cert/);
    await check(new Tls({ ...other.issue('x'), ca }), /client is not signed by a trusted authority/);
    await check(new Tls(authority.issue('old', {}, Date.now() - 9 * DAY_MS)), /client has expired/);
    await check(new Tls(revoked), /client is revoked/);
    await connected(withTls(transport, new Tls(authority.issue('good'))), mutual.url);
  });

  test(`[B95] ${name}: certificates are good only for the purpose that they state`, async (t) => {
    const authority = testAuthority(t);
    const certified = (owner: string, ...purposes: Purpose[]): Tls => authority.tls(owner, 'server', { purposes });
    const untold = /may not trust the certificate of this server: it does not say what it is for/;
    const client = withTls(transport, certified('m9', 'agent'));
    const stolen = await server(t, transport, certified('m3', 'agent'));
    const said = /certificate of "m3" is for an agent, not for a master; .*--for master/;
    await refused(stolen, client, said, /it is for an agent, /);
    const older = await server(t, transport, certified('old'));
    await connected(client, older.url);
    const strict = (owner: string, ...purposes: Purpose[]): Tls =>
      new Tls({ ...authority.issue(owner, { purposes }), requiresPurpose: true });
    await refused(older, withTls(transport, strict('m8', 'agent')), /"old" does not say what it is for/, untold);
    const master = await server(t, transport, strict('m1', 'master'));
    const unclear = /certificate of "former" does not say what it is for/;
    await refused(master, withTls(transport, certified('former')), unclear, unclear);
    await connected(client, master.url);
    const { id, ...peer } = master.accepted.at(-1)!.link!.certificate!;
    assert.deepEqual(peer, { name: 'm9', purposes: ['agent'] });
    assert.match(id ?? '', /^[\da-f]{16}:[\da-f]{32}$/);
  });

  test(`[B95] ${name}: TLS 1.2 uses only ciphers with authenticated encryption`, async (t) => {
    const authority = testAuthority(t);
    const { listener, refusals } = await server(t, transport, authority.tls('master'));
    const shake = async (ciphers: string): Promise<string> => {
      const { port } = listener;
      const socket = connectTls({ host: HOST, port, maxVersion: 'TLSv1.2', ciphers, rejectUnauthorized: false });
      t.after(() => socket.destroy());
      await once(socket, 'secureConnect');
      return socket.getCipher().name;
    };
    await assert.rejects(shake('ECDHE-ECDSA-AES128-SHA256:ECDHE-ECDSA-AES128-SHA'), /handshake failure/);
    assert.deepEqual(refusals, ['the client supports none of the cipher suites that are accepted here']);
    assert.match(await shake('DEFAULT'), /GCM|CHACHA20/);
  });

  test(`[B95] ${name}: clear text on a port with TLS, and the reverse, is named at both ends`, async (t) => {
    const authority = testAuthority(t);
    const tls = authority.tls('master');
    const secure = await server(t, transport, tls);
    await refused(secure, transport, /This port uses TLS/, /client does not use TLS/);
    const { status, text } = await getText(secure.listener.port, null);
    assert.equal(status, 400);
    assert.match(text, /This port uses TLS: write https:/);
    const plain = await server(t, transport, null);
    await refused(plain, withTls(transport, tls), /server does not use TLS/, /client uses TLS, this server does not/);
  });

  test(`[B95] ${name}: TLS 1.1 is rejected`, async (t) => {
    const authority = testAuthority(t);
    const { listener, refusals } = await server(t, transport, authority.tls('master'));
    await assert.rejects(getText(listener.port, OLD_TLS), /version|protocol/i);
    await until(() => refusals.length > 0);
    assert.match(refusals[0]!, /client does not support TLS 1\.2 or later/);
  });

  test(`[B95] ${name}: during a change to TLS a server can accept clear text, too`, async (t) => {
    const authority = testAuthority(t);
    const tls = new Tls({ ...authority.issue('master'), supportsDowngrade: true });
    const { url } = await server(t, transport, tls);
    await connected(transport, url);
    await connected(withTls(transport, tls), url);
  });

  test(`[B95] ${name}: executors on this machine may use their paths in clear text`, async (t) => {
    const authority = testAuthority(t);
    const localPaths = new Set([LINK_PATH]);
    const tls = authority.tls('agent', 'mutual');
    const { url, listener } = await server(t, transport, tls, { localPaths });
    await connected(transport, url);
    await connected(withTls(transport, new Tls({ ca: authority.ca })), url);
    assert.equal((await getText(listener.port, null)).status, 400);
    assert.equal((await getText(listener.port, { ca: readFileSync(authority.ca) })).status, 403);
  });

  test(`[B95] ${name}: a renewed certificate is used without a restart, and connections continue`, async (t) => {
    const authority = testAuthority(t);
    const tls = authority.tls('master');
    const { url, listener, accepted } = await server(t, transport, tls);
    const client = withTls(transport, new Tls({ ca: authority.ca }));
    const { link: before } = await connected(client, url);
    const served = async (): Promise<string> => {
      const socket: TLSSocket = connectTls({ host: HOST, port: listener.port, ca: readFileSync(authority.ca) });
      await once(socket, 'secureConnect');
      const { serialNumber } = socket.getPeerCertificate();
      socket.destroy();
      return serialNumber;
    };
    const first = await served();
    authority.issue('master');
    const { serialNumber } = new X509Certificate(readFileSync(tls.files.cert!));
    await until(async () => (await served()) !== first);
    assert.equal(await served(), serialNumber);
    before.send(Buffer.from('still here'));
    await until(() => accepted[0]!.frames.length === 1);
    const { link } = await connected(client, url);
    link.send(Buffer.from('new'));
    await until(() => accepted.some(({ frames }) => Buffer.from(frames[0] ?? []).toString() === 'new'));
  });

  test(`[B95] ${name}: connections that do not complete the handshake are closed`, async (t) => {
    const authority = testAuthority(t);
    const limits = { handshakeTimeoutMs: 200, maxUnauthenticated: 3 };
    const { listener } = await server(t, transport, authority.tls('master'), { limits });
    const silent = await rawSocket(t, listener.port);
    const half = await rawSocket(t, listener.port);
    half.write(Buffer.from([0x16, 3, 1, 2, 0, 1]));
    await Promise.all([restOf(silent), restOf(half)]);
    const many = await Promise.all(Array.from({ length: 4 }, () => rawSocket(t, listener.port)));
    await restOf(many[0]!);
  });

  test(`[B95] ${name}: slow requests time out over TLS, too`, async (t) => {
    const authority = testAuthority(t);
    const limits = { handshakeTimeoutMs: 2000 };
    const { listener } = await server(t, transport, authority.tls('master'), { limits });
    const socket = connectTls({ host: HOST, port: listener.port, ca: readFileSync(authority.ca) });
    t.after(() => socket.destroy());
    await once(socket, 'secureConnect');
    socket.write('GET /half HT');
    assert.match((await restOf(socket)).toString(), /^HTTP\/1\.1 408 /);
  });
}

test('a connection is reported before its handshake, so that a busy master accepts the next one', async (t) => {
  let count = 0;
  const { url } = await server(t, REAL[0]!, testAuthority(t).tls('master'), { onConnection: () => count++ });
  const socket = connect(Number(new URL(url).port), HOST);
  await until(() => count === 1);
  socket.destroy();
});
