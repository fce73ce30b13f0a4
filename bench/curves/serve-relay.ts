/** The process of the relay, on the transport and codecs of a master. Arguments: its directory, and TLS files as JSON. */
import { join } from 'node:path';
import type { Exchange } from '../../src/base/exchange.js';
import type { Link, LinkHandlers } from '../../src/base/link.js';
import { openTransport } from '../../src/daemon/server-transport.js';
import { openRecordStream } from '../../src/platform/http/record-stream.js';
import { loadLmdb } from '../../src/platform/storage/lmdb-package.js';
import { watchProcess } from '../../src/platform/telemetry/process-metrics.js';
import { Tls, type TlsFiles } from '../../src/platform/tls/tls.js';
import { decodeColumns, encodeFrames } from '../../src/protocol/codec/codec.js';
import { intoRows } from '../../src/protocol/codec/columns.js';
import type { JobSpec } from '../../src/protocol/messages/job.js';
import type { SchedulerEvent } from '../../src/protocol/messages/messages.js';
import { callFromV1, printEventV1 } from '../../src/protocol/v1/calls.js';
import { type Peer, Relay } from './relay.js';

const JSON_TYPE = { 'content-type': 'application/json' };

const [directory = '', tlsText = ''] = process.argv.slice(2);
const tls = new Tls(JSON.parse(tlsText) as TlsFiles);
const database = loadLmdb().open<Buffer, Buffer>({
  path: join(directory, 'registry'),
  noSubdir: false,
  encoding: 'binary',
  keyEncoding: 'binary',
  overlappingSync: false,
});
const relay = new Relay((key, value) => database.put(Buffer.from(key), Buffer.from(JSON.stringify(value))));
const metrics = watchProcess();

/** Frameworks of the v1 API; the id of a stream is its position. */
const streams: { readonly peer: Peer; readonly close: () => void }[] = [];

function onLink(link: Link): LinkHandlers {
  const peer: Peer = (messages) => {
    for (const frame of encodeFrames(messages, { protocolVersion: link.protocolVersion })) link.send(frame);
  };
  link.admit?.();
  return {
    frame: (_, bytes) => decodeColumns(bytes).forEach((message) => relay.receive(peer, message)),
    closed: () => undefined,
  };
}

function openStream(exchange: Exchange): Peer {
  const headers = { ...JSON_TYPE, 'mesos-stream-id': String(streams.length) };
  const records = openRecordStream(exchange, { headers, maxBufferedBytes: Infinity, onEnd: () => undefined });
  const peer: Peer = (events) => {
    for (const event of intoRows(events)) if (records.isOpen) records.write(printEventV1(event as SchedulerEvent));
  };
  streams.push({ peer, close: () => records.close() });
  return peer;
}

function onPost(exchange: Exchange, body: unknown): void {
  if (exchange.request.path === '/jobs') {
    void relay.submit(body as JobSpec).then(() => exchange.respond(200, JSON_TYPE, JSON.stringify(body)));
    return;
  }
  if (exchange.request.path !== '/api/v1/scheduler') return exchange.respond(200, JSON_TYPE, '{}');

  const message = callFromV1('scheduler', body).message!;
  if (message.type === 'SUBSCRIBE') return relay.receive(openStream(exchange), message);

  const stream = streams[Number(exchange.request.headers['mesos-stream-id'])]!;
  if (message.type === 'TEARDOWN') stream.close();
  else relay.receive(stream.peer, message);
  exchange.respond(202, {});
}

function onExchange(exchange: Exchange): void {
  const { method, path } = exchange.request;
  exchange.admit?.();
  // Besides metrics, a load test reads only the version and the jobs that are left.
  if (method === 'GET')
    return exchange.respond(
      200,
      JSON_TYPE,
      JSON.stringify(path.startsWith('/metrics') ? metrics.read() : { jobs: [] }),
    );

  const chunks: Uint8Array[] = [];
  exchange.onBody((chunk, isLast) => {
    chunks.push(chunk);
    if (isLast) onPost(exchange, JSON.parse(Buffer.concat(chunks).toString()));
    return true;
  });
}

const transport = await openTransport('auto', tls, console.error);
const { host, port } = await transport.listen({
  host: '127.0.0.1',
  port: 0,
  onLink,
  onExchange,
  onFault: console.error,
});
process.once('disconnect', () => process.kill(process.pid));
process.send?.({ ready: `${host}:${port}` });
