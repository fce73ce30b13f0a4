/** The forms of Mesos' v1 APIs that only clients and tests need: mete itself reads these calls, and writes the rest. */
import type { ExecutorEvent, SchedulerEvent } from '../../src/protocol/messages/messages.js';
import * as agent from '../../src/protocol/protobuf/agent-operator.js';
import * as master from '../../src/protocol/protobuf/operator.js';
import { eventForm } from '../../src/protocol/v1/forms.js';
import { type Json, treeOf } from '../../src/protocol/v1/json.js';

export const operatorCallToProtobuf = master.CALLS.encode;
export const responseFromProtobuf = master.RESPONSES.decode;
export const operatorEventFromProtobuf = master.EVENTS.decode;
export const agentOperatorCallToProtobuf = agent.CALLS.encode;
export const agentResponseFromProtobuf = agent.RESPONSES.decode;

/** Converts an event to v1 JSON. */
export function eventToV1(message: SchedulerEvent | ExecutorEvent): Json {
  const { v1, key, body } = eventForm(message);
  return body.fields.length === 0 ? { type: v1 } : { type: v1, [key]: treeOf(body, message) };
}
