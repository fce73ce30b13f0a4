/**
 * Protobuf responses and events of the operator API. In protobuf the length precedes a message, so large messages are
 * fully serialized before they are sent, in steps with pauses. Small responses are converted from their JSON form, so
 * that each read has one implementation.
 */
import type { Responder } from '../../../base/exchange.js';
import { type ResponseShare, RESPONSES } from '../../../platform/http/response-budget.js';
import { createDrain, type Drain, IDLE_TIMEOUT_MS, writeChunks } from '../../../platform/http/drain.js';
import { collectPieces } from '../../../platform/http/json-stream.js';
import { type Chunk, park, unpark } from '../../../platform/http/parked-bytes.js';
import { gather } from '../../../platform/http/time-slices.js';
import { PROTOBUF_TYPE } from '../../../platform/http/v1-call.js';
import {
  OPERATOR_EVENTS,
  OPERATOR_RESPONSES,
  type OperatorForm,
  type OperatorResponseType,
} from '../../../protocol/messages/operator.js';
import { fieldsToProtobuf, headOf, responseToProtobuf, startOf } from '../../../protocol/protobuf/operator.js';
import { fromV1Json } from '../../../protocol/v1/json.js';
import type { ViewMessage } from '../../core/views/index.js';

const FORMS: Readonly<Record<OperatorResponseType, OperatorForm>> = OPERATOR_RESPONSES;

/** Chunk size of larger responses, sent as fast as the client reads. */
const CHUNK_BYTES = 256 * 1024;

type Parts = readonly Chunk[];

function lengthOf(parts: Parts): number {
  return parts.reduce((sum, part) => sum + part.length, 0);
}

function joined(parts: Parts): Buffer {
  return Buffer.concat(parts.map(unpark));
}

function* fieldsOf({ schema, lists }: ViewMessage): Generator<Uint8Array> {
  for (const [position, list] of lists.entries()) {
    const { name, size, batch, inside } = list;
    for (let from = 0; from < size; from += batch) {
      if (inside !== null) yield* nestedField(position + 1, list.describe(from, from + 1)[0]!, inside(from));
      else yield fieldsToProtobuf(schema, { [name]: list.describe(from, from + batch) });
    }
  }
}

const NO_BYTES = new Uint8Array(0);

/** A field that is a message with lists, serialized in steps; yields empty chunks until its length is known. */
function* nestedField(field: number, described: object, lists: ViewMessage): Generator<Uint8Array> {
  const parts = [fieldsToProtobuf(lists.schema, described)];
  for (const part of fieldsOf(lists)) {
    parts.push(part);
    yield NO_BYTES;
  }
  yield headOf(field, lengthOf(parts));
  yield* parts;
}

async function serialized(message: ViewMessage, share: ResponseShare, isWanted: () => boolean): Promise<Parts> {
  const chunks = await gather(chunksOf(share.keep(fieldsOf(message))), isWanted);
  return chunks.filter(({ length }) => length > 0);
}

/** Serializes messages as the fields 1, 2, … of another message. */
async function nested(messages: readonly ViewMessage[], share: ResponseShare, isWanted: () => boolean): Promise<Parts> {
  const parts: Chunk[] = [];
  for (const [index, message] of messages.entries()) {
    const fields = await serialized(message, share, isWanted);
    parts.push(headOf(index + 1, lengthOf(fields)), ...fields);
  }
  return parts;
}

/**
 * Sends a response that consists of one message with lists, or of several as its fields. Throws MeteError (OVERLOADED)
 * if too many large responses are in progress.
 */
export async function respondMessages(
  exchange: Responder,
  type: OperatorResponseType,
  messages: ViewMessage | readonly ViewMessage[],
  { budget = RESPONSES, idleTimeoutMs = IDLE_TIMEOUT_MS } = {},
): Promise<void> {
  let isGone = false;
  let drain: Drain | null = null;
  exchange.onAborted(() => {
    isGone = true;
    drain?.wake();
  });
  const isWanted = (): boolean => !isGone;
  const share = budget.share();
  try {
    const fields =
      'lists' in messages ? await serialized(messages, share, isWanted) : await nested(messages, share, isWanted);
    if (isGone) return;
    const parts = [startOf('response', type, lengthOf(fields)), ...fields];
    const length = lengthOf(parts);
    const head = { 'content-type': PROTOBUF_TYPE };
    if (length <= CHUNK_BYTES) return exchange.respond(200, head, joined(parts));
    const stream = exchange.stream(200, { ...head, 'content-length': String(length) });
    drain = createDrain(stream, idleTimeoutMs);
    await writeChunks(stream, drain, parts, isWanted);
    if (!isGone) stream.end();
  } finally {
    share.release();
  }
}

/** Joins parts into chunks of at least CHUNK_BYTES, with an empty chunk wherever the caller may pause. */
function* chunksOf(parts: Iterable<Uint8Array>): Generator<Chunk> {
  let waiting: Uint8Array[] = [];
  let bytes = 0;
  for (const part of parts) {
    waiting.push(part);
    bytes += part.length;
    if (bytes < CHUNK_BYTES) {
      yield NO_BYTES;
      continue;
    }

    yield park(Buffer.concat(waiting));
    waiting = [];
    bytes = 0;
  }
  if (bytes > 0) yield park(Buffer.concat(waiting));
}

/** The SUBSCRIBED event in parts. */
export async function subscribedParts(
  messages: readonly ViewMessage[],
  heartbeatIntervalSeconds: number,
  share: ResponseShare,
  isWanted: () => boolean,
): Promise<Parts> {
  const state = await nested(messages, share, isWanted);
  const rest = fieldsToProtobuf(OPERATOR_EVENTS.SUBSCRIBED.body, { heartbeatIntervalSeconds });
  const body = [headOf(1, lengthOf(state)), ...state, rest];
  const parts = [startOf('event', 'SUBSCRIBED', lengthOf(body)), ...body];
  return lengthOf(parts) <= CHUNK_BYTES ? [joined(parts)] : parts;
}

/** Converts a JSON response to protobuf and sends it. */
export async function respondProtobuf(exchange: Responder, pieces: Iterable<string>): Promise<void> {
  const text = String(joined(await collectPieces(pieces)));
  const json = JSON.parse(text) as { readonly type: OperatorResponseType };
  const { type } = json;
  const inner = (json as Readonly<Record<string, unknown>>)[type.toLowerCase()];
  const body = fromV1Json(FORMS[type].body!, inner);
  exchange.respond(200, { 'content-type': PROTOBUF_TYPE }, responseToProtobuf(type, body as never));
}
