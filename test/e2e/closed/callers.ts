/** Each kind of client that can reach a closed master or agent, as a real connection. */
import { once } from 'node:events';
import { request } from 'node:http';
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { WebSocket } from 'ws';
import { type Certificate, newKey } from '../../../src/platform/tls/certificates.js';
import { joinCluster } from '../../../src/platform/tls/join-cluster.js';
import { readJoinToken } from '../../../src/platform/tls/join-token.js';
import { externalAddress } from '../../../src/platform/transport/external-address.js';
import { decodeFrame, encodeFrame } from '../../../src/protocol/codec/codec.js';
import type { Message } from '../../../src/protocol/messages/messages.js';
import { PROTOCOL_VERSION } from '../../../src/protocol/versions.js';
import type { Ground } from '../ground.js';

export interface Caller {
  readonly uid?: number;
  /** It connects to the loopback address from another one, as if from another machine. */
  readonly isRemote?: boolean;
  readonly tls?: Partial<Certificate>;
  readonly headers?: Readonly<Record<string, string>>;
}

export async function callersOf(ground: Ground, master: string) {
  const member = async (kind: 'agent' | 'client', ...args: string[]): Promise<Caller> => {
    const { token } = JSON.parse(await ground.succeed(['invite', ...args, '--json', '--master', master]));
    const key = newKey();
    const { cert } = await joinCluster({ kind, master, key, hostname: 'laptop' }, readJoinToken(token, 'token'));
    return { isRemote: true, tls: { cert, key } };
  };
  const callers = {
    owner: {} as Caller,
    operator: await member('client', 'olga', '--operator'),
    user: await member('client', 'ann'),
    reader: await member('client', 'prometheus', '--reader'),
    agent: await member('agent', '--agent'),
    revoked: await member('client', 'eve'),
    account: { uid: 54_002 },
    clearText: { isRemote: true },
    noCertificate: { isRemote: true, tls: {} },
    forwarded: { headers: { 'x-forwarded-for': '10.77.0.9' } },
    page: { headers: { origin: 'https://news.example', 'sec-fetch-site': 'cross-site' } },
  };
  await ground.succeed(['revoke', 'eve', '--master', master]);
  return callers satisfies Record<string, Caller>;
}

async function socketOf({ uid = 0, isRemote, tls }: Caller, server: string): Promise<Socket> {
  const place = { host: '127.0.0.1', port: Number(server.split(':')[1]) };
  process.seteuid!(uid);
  const socket = connect({ ...place, localAddress: isRemote === true ? externalAddress() : undefined });
  await once(socket, 'connect').finally(() => process.seteuid!(0));
  if (tls === undefined) return socket;

  const secure = connectTls({ socket, ...tls, rejectUnauthorized: false });
  await once(secure, 'secureConnect');
  return secure;
}

/** The status of a request. */
export async function statusOf(
  caller: Caller,
  server: string,
  method: string,
  path: string,
  body?: unknown,
): Promise<number> {
  const socket = await socketOf(caller, server);
  const type = typeof body === 'string' ? 'application/x-www-form-urlencoded' : 'application/json';
  const headers = { 'content-type': type, 'x-mete-ui': '1', ...caller.headers };
  const sent = request(`http://${server}${path}`, { method, headers, createConnection: () => socket });
  sent.end(typeof body === 'object' ? JSON.stringify(body) : (body as string | undefined));
  const [response] = await once(sent, 'response');
  socket.on('error', () => undefined).destroy();
  return response.statusCode;
}

/** Sends messages. Returns the types of those that arrive until the connection is closed, or `last` has come. */
export async function answersTo(
  caller: Caller,
  server: string,
  messages: readonly Message[],
  last = '',
): Promise<string[]> {
  const socket = await socketOf(caller, server);
  const headers = { ...caller.headers, 'mete-protocol': String(PROTOCOL_VERSION) };
  const link = new WebSocket(`ws://${server}/link`, { headers, createConnection: () => socket });
  const types: string[] = [];
  link.on('error', () => undefined);
  link.on('open', () => messages.forEach((message) => link.send(encodeFrame([message]))));
  link.on('message', (bytes: Buffer) => {
    types.push(...decodeFrame(bytes).map(({ type }) => type));
    if (types.includes(last)) link.close();
  });
  await new Promise((resolve) => link.on('close', resolve));
  return types;
}
