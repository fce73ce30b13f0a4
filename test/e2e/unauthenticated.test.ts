/** Of a thousand clients without credentials, few may send much, and operators are served all the same. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect, type TLSSocket } from 'node:tls';
import { test } from 'node:test';
import { DEFAULT_LIMITS } from '../../src/platform/transport/transport.js';
import { PROTOCOL_VERSION } from '../../src/protocol/versions.js';
import { openGround, waitFor } from './ground.js';

const CLIENTS = 1000;
const AT_A_TIME = 50;

const UPGRADE = `Host: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nmete-protocol: ${PROTOCOL_VERSION}`;

/** The beginning of a frame of 100 MB. */
function halfFrame(): Buffer {
  const head = Buffer.alloc(14);
  head.writeUInt16BE(0x82ff);
  head.writeBigUInt64BE(100_000_000n, 2);
  return Buffer.concat([head, Buffer.alloc(4000)]);
}

/** What clients do with their connection; each resolves when the master has all of it. */
const KINDS: readonly ((socket: TLSSocket) => Promise<unknown>)[] = [
  () => Promise.resolve(),
  (socket) => answered(socket, 'GET /health HTTP/1.1\r\nHost: x\r\n\r\n'),
  (socket) => new Promise((done) => socket.write(`GET / HTTP/1.1\r\nHost: x\r\nX: ${'x'.repeat(15_000)}`, done)),
  async (socket) => {
    const key = `Sec-WebSocket-Key: ${randomBytes(16).toString('base64')}`;
    await answered(socket, `GET /link HTTP/1.1\r\n${UPGRADE}\r\n${key}\r\n\r\n`);
    await new Promise((done) => socket.write(halfFrame(), done));
  },
];

/** The index of the first kind that sends much. */
const LONG_KINDS = 2;

function answered(socket: TLSSocket, request: string): Promise<unknown> {
  return new Promise((done) => socket.once('data', done).write(request));
}

async function unauthenticated(port: number, index: number): Promise<TLSSocket> {
  const socket = connect({ port, host: '127.0.0.1', rejectUnauthorized: false, ecdhCurve: 'X25519' });
  socket.on('error', () => undefined);
  await new Promise((done) => socket.once('secureConnect', done));
  await KINDS[index % KINDS.length]!(socket);
  return socket;
}

function memoryMb(pid: number): number {
  return Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024;
}

const skip = existsSync('/proc/self/status') ? false : 'needs /proc';

test('few of a thousand clients without credentials may send much; operators do not wait', { skip }, async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());
  await ground.succeed(['certs', 'init']);
  await ground.succeed(['certs', 'issue', 'm1=127.0.0.1', 'ops']);
  const config = join(ground.directory, 'mete-certs/m1/master.json');
  const place = ['--ip', '127.0.0.1', '--port', '0', '--work-dir', join(ground.directory, 'master')];
  const master = ground.start(['master', '--config', config, ...place]);
  const ready = (): RegExpExecArray | null => /on https:\/\/127\.0\.0\.1:(\d+)/.exec(master.output.stdout);
  const [, port = ''] = await waitFor('the master', ready, () => master.output);
  const own = ['cert=ops/tls.crt', 'key=ops/tls.key', 'ca=ops/ca.crt'];
  const files = own.map((file) => `--tls-${file.replace('=', '=mete-certs/')}`);
  const operate = (): Promise<string> => ground.succeed(['agents', '--master', `https://127.0.0.1:${port}`, ...files]);
  await operate();
  const beforeMb = memoryMb(master.pid);
  const sockets: TLSSocket[] = [];
  t.after(() => sockets.forEach((socket) => socket.destroy()));
  while (sockets.length < CLIENTS) {
    const first = sockets.length;
    const some = Array.from({ length: AT_A_TIME }, (_, i) => unauthenticated(Number(port), first + i));
    sockets.push(...(await Promise.all(some)));
  }
  const sendsMuch = (index: number): boolean => index % KINDS.length >= LONG_KINDS;
  const left = (isLong: boolean): number =>
    sockets.filter(({ closed }, index) => !closed && sendsMuch(index) === isLong).length;
  const { maxLongUnauthenticated } = DEFAULT_LIMITS;
  await waitFor('most of those that send much to be disconnected', () => left(true) <= maxLongUnauthenticated);
  assert.equal(left(false), CLIENTS / 2);
  await operate();
  t.diagnostic(`the master has grown by ${(memoryMb(master.pid) - beforeMb).toFixed(0)} MB`);
});
