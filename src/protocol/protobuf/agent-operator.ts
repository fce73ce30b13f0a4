/** The agents' operator API in protobuf: calls and responses, structured like operator.ts. */
import {
  AGENT_OPERATOR_CALLS,
  AGENT_OPERATOR_RESPONSES,
  type AgentOperatorRequest,
  type AgentOperatorResponseBody,
  type AgentOperatorResponseType,
  PROCESS_IO,
  type ProcessIo,
} from '../messages/agent-operator.js';
import {
  AGENT_OPERATOR_CALL_NUMBERS,
  AGENT_OPERATOR_RESPONSE_NUMBERS,
  AGENT_OPERATOR_SCHEMA_NUMBERS,
  PROCESS_IO_NUMBERS,
} from './agent-operator-numbers.js';
import { operatorEnvelope } from './envelope.js';
import { createLayouts } from './layout.js';
import { SCHEMA_NUMBERS } from './numbers.js';
import { OPERATOR_SCHEMA_NUMBERS } from './operator-numbers.js';

const layouts = createLayouts([...SCHEMA_NUMBERS, ...OPERATOR_SCHEMA_NUMBERS, ...AGENT_OPERATOR_SCHEMA_NUMBERS]);

export const CALLS = operatorEnvelope(layouts, 'Call', AGENT_OPERATOR_CALLS, AGENT_OPERATOR_CALL_NUMBERS);
export const RESPONSES = operatorEnvelope(
  layouts,
  'Response',
  AGENT_OPERATOR_RESPONSES,
  AGENT_OPERATOR_RESPONSE_NUMBERS,
);
export const IO = operatorEnvelope(layouts, 'ProcessIO', PROCESS_IO, PROCESS_IO_NUMBERS);

export function agentOperatorCallFromProtobuf(bytes: Uint8Array): AgentOperatorRequest {
  return CALLS.decode(bytes) as AgentOperatorRequest;
}

/** Encodes a response. */
export function agentResponseToProtobuf<T extends AgentOperatorResponseType>(
  type: T,
  body: AgentOperatorResponseBody<T>,
): Uint8Array {
  return RESPONSES.encode({ type, body });
}

/** Encodes a record of process output. */
export function processIoToProtobuf(record: ProcessIo): Uint8Array {
  return IO.encode(record);
}
