/**
 * Connects a simulated framework over Mesos' v1 API: events arrive on the response stream of SUBSCRIBE, calls use a
 * second connection.
 */
import type { ClientRequest, IncomingMessage } from 'node:http';
import { startTimer } from '../../base/long-timer.js';
import { basicAuthorization } from '../../platform/settings/credentials.js';
import { createRecordReader } from '../../platform/http/record-io.js';
import { ownerKeyFor } from '../../platform/system/socket-owners.js';
import type { SchedulerCall, SchedulerEvent } from '../../protocol/messages/messages.js';
import { callToProtobuf, eventFromProtobuf } from '../../protocol/protobuf/calls.js';
import type { FrameworkId } from '../../protocol/schema/schema.js';
import { callToV1, eventFromV1 } from '../../protocol/v1/calls.js';
import { requestsOfDemand } from '../../protocol/v1/demand-requests.js';
import { openRequest } from '../../platform/tls/http-request.js';
import { clientOptions, type TlsIdentity } from '../../platform/tls/tls.js';
import type { ConnectionHandlers, FrameworkConnection } from './framework-connection.js';
import { type CallPipe, openCallPipe } from './http-calls.js';
import { countReceived, countSent, type WorkerContext } from './worker-context.js';
import { ReconnectBackoff } from './backoff.js';

interface Encoding {
  readonly type: string;
  readonly write: (message: SchedulerCall, frameworkId: FrameworkId | undefined) => Uint8Array;
  readonly read: (record: Uint8Array) => SchedulerEvent;
}

function callOf(given: SchedulerCall, frameworkId: FrameworkId | undefined) {
  // In the v1 API demand is stated by REQUEST, which also revives suppressed roles.
  const message: SchedulerCall =
    given.type === 'REVIVE' && given.demand !== undefined
      ? { type: 'REQUEST', requests: requestsOfDemand(given.demand) }
      : given;
  return { message, ...(frameworkId === undefined ? {} : { frameworkId }) };
}

const ENCODINGS: Readonly<Record<'json' | 'protobuf', Encoding>> = {
  json: {
    type: 'application/json',
    write: (message, id) => Buffer.from(JSON.stringify(callToV1('scheduler', callOf(message, id)))),
    read: (record) => eventFromV1('scheduler', JSON.parse(Buffer.from(record).toString())),
  },
  protobuf: {
    type: 'application/x-protobuf',
    write: (message, id) => callToProtobuf('scheduler', callOf(message, id)),
    read: (record) => eventFromProtobuf('scheduler', record),
  },
};

/** Maximum length of the reported rejection. */
const MAX_REFUSAL_LENGTH = 500;

const OK = 200;

/** After TEARDOWN, the maximum wait for the master to end the subscription. */
const TEARDOWN_MS = 3000;

export function openHttpConnection(
  context: WorkerContext,
  api: 'json' | 'protobuf',
  handlers: ConnectionHandlers,
): FrameworkConnection {
  const encoding = ENCODINGS[api];
  const headers = headersOf(encoding, context);
  const backoff = new ReconnectBackoff(context.setRefusal);
  const address = { ...parseAddress(context.master()), ...context.dialer.nextSource() };
  let frameworkId: FrameworkId | undefined;
  let stream: ClientRequest | null = null;
  /** Of the subscription. The master closes a connection without a request, so the first call opens the pipe. */
  let streamId: string | null = null;
  let pipe: CallPipe | null = null;
  let retryTimer: NodeJS.Timeout | undefined;
  let isClosed = false;
  let isTornDown = false;
  const encoded = (message: SchedulerCall): Uint8Array => countSent(context, encoding.write(message, frameworkId));
  const lost = (): void => {
    if (stream === null) return;
    stream.destroy();
    stream = null;
    streamId = null;
    pipe?.close();
    pipe = null;
    handlers.lost();
    if (!isClosed) retryTimer = startTimer(handlers.opened, backoff.delayMs);
  };
  const opened = (id: string): CallPipe =>
    openCallPipe({
      ...address,
      tls: context.tls ?? null,
      headers: headerLines({ ...headers, 'mesos-stream-id': id }),
      awaitsResponses: context.awaitsResponses === true,
      defer: context.batcher.defer,
      onRejected: (status, text) => context.onFault(new Error(`the master rejected a call: ${status} ${text}`)),
      onLost: lost,
    });
  const received = (events: readonly SchedulerEvent[]): void => {
    for (const event of events) if (event.type === 'SUBSCRIBED') ({ frameworkId } = event);
    handlers.received(events);
  };
  const subscribe = (message: SchedulerCall): void => {
    if (isClosed) return;
    const body = encoded(message);
    Object.assign(address, parseAddress(context.master()));
    const subscription = post(address, headers, body, context.tls ?? null).on('error', lost);
    stream = subscription;
    subscription.on('response', (response) => {
      // The body is read before the connection is closed, because the backoff depends on it.
      if (response.statusCode !== OK) readRefusal(response, context, backoff);
      response.on('close', () => {
        if (stream === subscription) lost();
      });
      if (response.statusCode !== OK) return;
      backoff.succeeded();
      streamId = String(response.headers['mesos-stream-id']);
      readEvents(response, encoding, context, received);
    });
  };
  setImmediate(handlers.opened);
  return {
    call(message) {
      if (message.type === 'TEARDOWN') isTornDown = true;
      if (message.type === 'SUBSCRIBE') subscribe(message);
      else if (streamId !== null) (pipe ??= opened(streamId)).post(encoded(message));
    },
    close() {
      isClosed = true;
      streamId = null;
      clearTimeout(retryTimer);
      // The master rejects the TEARDOWN of a framework whose subscription it has seen closing.
      if (isTornDown && pipe !== null) {
        setTimeout(lost, TEARDOWN_MS).unref();
        return;
      }

      pipe?.close();
      setImmediate(() => stream?.destroy());
    },
  };
}

interface Address {
  readonly host: string;
  readonly port: number;
}

function post(
  address: Address,
  headers: Readonly<Record<string, string>>,
  body: Uint8Array,
  tls: TlsIdentity | null,
): ClientRequest {
  const url = `${tls === null ? 'http' : 'https'}://${address.host}:${address.port}/api/v1/scheduler`;
  const options = { ...address, method: 'POST', agent: false, headers: { ...headers, 'content-length': body.length } };
  return openRequest(url, { ...options, ...(tls === null ? {} : clientOptions(tls, 'master')) }).end(body);
}

function parseAddress(master: string): Address {
  const [host = '', port = ''] = master.split(/:(?=\d+$)/);
  return { host, port: Number(port) };
}

function headersOf({ type }: Encoding, { credential, master }: WorkerContext): Record<string, string> {
  const authorization =
    credential === null ? ownerKeyFor(`http://${master()}`) : { authorization: basicAuthorization(credential) };
  return { 'content-type': type, accept: type, ...authorization };
}

function headerLines(headers: Readonly<Record<string, string>>): string {
  return Object.entries(headers)
    .map(([name, value]) => `${name}: ${value}\r\n`)
    .join('');
}

/** Reports a rejection (4xx). Other statuses mean that the master is unavailable: null. */
function readRefusal(response: IncomingMessage, { onFault }: WorkerContext, backoff: ReconnectBackoff): void {
  const { statusCode: status = 0 } = response;
  let text = '';
  response.setEncoding('utf8').on('error', () => undefined); // 'close' follows
  response.on('data', (piece: string) => (text = `${text}${piece}`.slice(0, MAX_REFUSAL_LENGTH)));
  response.on('close', () => {
    if (status < 400 || status >= 500) return backoff.failed(null);
    onFault(new Error(`SUBSCRIBE failed: ${status} ${text}`));
    backoff.failed(text === '' ? `SUBSCRIBE failed: ${status}` : text);
  });
}

function readEvents(
  response: IncomingMessage,
  encoding: Encoding,
  context: WorkerContext,
  received: (events: readonly SchedulerEvent[]) => void,
): void {
  const reader = createRecordReader();
  response.on('error', () => undefined); // 'close' follows
  response.on('data', (chunk: Buffer) => {
    const events = reader.read(chunk).map(encoding.read);
    countReceived(context, events.length, chunk.length);
    received(events);
  });
}
