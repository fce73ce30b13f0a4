/** Encodings of the executor API. */
import { MAX_VALUES } from '../../../base/parse-limits.js';
import { type CallCodec, jsonCalls, PROTOBUF_TYPE } from '../../../platform/http/v1-call.js';
import type { ExecutorCall, ExecutorEvent } from '../../../protocol/messages/messages.js';
import { callFromProtobuf, eventToProtobuf } from '../../../protocol/protobuf/calls.js';
import { callFromV1, printEventV1, type V1Call } from '../../../protocol/v1/calls.js';

/** The events of a stream: those of the core, and heartbeats, which native connections handle themselves. */
export type StreamEvent = ExecutorEvent | { readonly type: 'HEARTBEAT' };

export interface ExecutorCodec extends CallCodec<V1Call<ExecutorCall>> {
  /** The record of an event without its length prefix; a string is ASCII only. */
  encodeEvent(event: StreamEvent): Uint8Array | string;
}

export const JSON_CODEC: ExecutorCodec = {
  ...jsonCalls((json) => callFromV1('executor', json), MAX_VALUES.schedulerCall),
  encodeEvent: printEventV1,
};

const PROTOBUF_CODEC: ExecutorCodec = {
  contentType: PROTOBUF_TYPE,
  decodeCall: (body) => callFromProtobuf('executor', body),
  encodeEvent: (event) => eventToProtobuf('executor', event),
};

/** JSON is preferred if both are acceptable. */
export const EXECUTOR_CODECS: readonly ExecutorCodec[] = [JSON_CODEC, PROTOBUF_CODEC];
