/** The encodings of the scheduler API: JSON and protobuf. */
import { MAX_VALUES } from '../../../base/parse-limits.js';
import { type CallCodec, jsonCalls, PROTOBUF_TYPE } from '../../../platform/http/v1-call.js';
import { callFromProtobuf, eventToProtobuf } from '../../../protocol/protobuf/calls.js';
import { callFromV1, printEventV1, type V1Call } from '../../../protocol/v1/calls.js';
import type { SchedulerCall, SchedulerEvent } from '../../../protocol/messages/messages.js';

export interface SchedulerCodec extends CallCodec<V1Call<SchedulerCall>> {
  /** Serializes an event, without the RecordIO length. Strings contain only ASCII characters. */
  encodeEvent(event: SchedulerEvent): Uint8Array | string;
}

export const JSON_CODEC: SchedulerCodec = {
  ...jsonCalls((json) => callFromV1('scheduler', json), MAX_VALUES.schedulerCall),
  encodeEvent: printEventV1,
};

const PROTOBUF_CODEC: SchedulerCodec = {
  contentType: PROTOBUF_TYPE,
  decodeCall: (body) => callFromProtobuf('scheduler', body),
  encodeEvent: (event) => eventToProtobuf('scheduler', event),
};

/** JSON first: it is preferred if both are acceptable. */
export const SCHEDULER_CODECS: readonly SchedulerCodec[] = [JSON_CODEC, PROTOBUF_CODEC];
