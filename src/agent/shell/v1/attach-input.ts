/**
 * ATTACH_CONTAINER_INPUT: a request whose body is a stream of calls. The first names the container, the others have
 * input for its process or a new size of its terminal. The response follows when the process or the stream has ended.
 */
import { MeteError } from '../../../base/errors.js';
import type { Exchange } from '../../../base/exchange.js';
import { parseJsonBody } from '../../../platform/http/json-body.js';
import { createRecordReader } from '../../../platform/http/record-io.js';
import { respondText } from '../../../platform/http/responses.js';
import { JSON_TYPE } from '../../../platform/http/v1-call.js';
import type { AgentOperatorCallBody, AgentOperatorRequest } from '../../../protocol/messages/agent-operator.js';
import { agentOperatorCallFromProtobuf } from '../../../protocol/protobuf/agent-operator.js';
import { agentOperatorCallFromV1 } from '../../../protocol/v1/operator-json.js';
import type { ContainerName, Sessions } from './sessions.js';

type Input = AgentOperatorCallBody<'ATTACH_CONTAINER_INPUT'>;

/** Status and text of a response without a message. */
export type PlainResponse = readonly [status: number, text: string, headers?: Readonly<Record<string, string>>];

const MAX_RECORD_BYTES = 2 ** 20;

function inputOf(request: AgentOperatorRequest): Input {
  if (request.type === 'ATTACH_CONTAINER_INPUT') return request.body;
  throw new MeteError('INVALID_MESSAGE', {
    field: 'type',
    value: request.type,
    reason: 'Expecting only ATTACH_CONTAINER_INPUT calls in a streaming request',
    hint: 'send other calls in a request of their own',
  });
}

export interface AttachInputOptions {
  readonly sessions: Pick<Sessions, 'input' | 'wait'>;
  /** The Content-Type of the records. */
  readonly messageType: string;
  /** Why the input may not be attached; null: it may. */
  readonly refuse: (name: ContainerName) => PlainResponse | null;
}

/** Reads the stream and responds at its end. */
export function attachInput(exchange: Exchange, { sessions, messageType, refuse }: AttachInputOptions): void {
  const reader = createRecordReader(MAX_RECORD_BYTES);
  const decode =
    messageType === JSON_TYPE
      ? (record: Uint8Array) => agentOperatorCallFromV1(parseJsonBody(record))
      : agentOperatorCallFromProtobuf;
  let name: ContainerName | null = null;
  let hasAnswered = false;
  const answer = (status: number, text = '', headers: PlainResponse[2] = {}): void => {
    if (hasAnswered) return;
    hasAnswered = true;
    respondText(exchange, status, text, headers);
  };
  const take = async (record: Uint8Array): Promise<void> => {
    const input = inputOf(decode(record));
    if (name !== null) {
      if (!(await sessions.input(name, input))) answer(200);
      return;
    }
    if (input.type !== 'CONTAINER_ID' || input.containerId === undefined) {
      return answer(400, "Expecting 'attach_container_input.type' to be CONTAINER_ID");
    }
    const refused = refuse(input.containerId);
    if (refused !== null) return answer(...refused);
    name = input.containerId;
    void sessions.wait(name)?.then(() => answer(200));
  };
  let last: Promise<void> = Promise.resolve();
  exchange.onAborted(() => void (hasAnswered = true));
  exchange.onBody((chunk, isLast) => {
    let records: readonly Uint8Array[];
    try {
      // The bytes are valid only during this call; records are copies.
      records = reader.read(chunk);
    } catch (error) {
      answer(400, (error as Error).message);
      return true;
    }
    exchange.pauseBody();
    last = last
      .then(async () => {
        for (const record of records) if (!hasAnswered) await take(record);
        if (isLast) answer(200);
      })
      .catch((error: Error) => answer(400, error instanceof MeteError ? error.reason : error.message))
      .finally(() => exchange.resumeBody());
    return true;
  }, true);
}
