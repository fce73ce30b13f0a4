/**
 * A command in the container of a task, over the operator API of its agent: one request starts it and streams its
 * output, another streams its input, and a third waits for its exit status.
 */
import { randomUUID } from 'node:crypto';
import type { ClientRequest, IncomingMessage } from 'node:http';
import { text as readText } from 'node:stream/consumers';
import { defined } from '../../../base/defined.js';
import { type ErrorCode, MeteError } from '../../../base/errors.js';
import { PROGRAM_HEADER } from '../../../base/exchange.js';
import { hostPort } from '../../../base/host-port.js';
import { withExitCode } from '../../../base/start-error.js';
import type { AgentReader, AgentWay } from '../../../framework/task/shell/agent-reader.js';
import { StatusError } from '../../../platform/http/read-remote-file.js';
import { createRecordReader, frameRecord } from '../../../platform/http/record-io.js';
import { factsOfResponse } from '../../../protocol/error-header.js';
import type { AgentJson } from '../../../protocol/master-responses.js';
import { openRequest } from '../../../platform/tls/http-request.js';
import { explainTls } from '../../../platform/tls/tls-errors.js';
import { clientOptions } from '../../../platform/tls/tls.js';
import { EXIT_CODE_HEADER } from '../../../protocol/messages/command-exit.js';
import { addressOf } from './agent-files.js';

export interface SessionCommand {
  readonly value: string;
  readonly shell: false;
  readonly arguments: readonly string[];
  readonly user?: string;
  readonly environment: { readonly variables: readonly { readonly name: string; readonly value: string }[] };
}

export interface WindowSize {
  readonly rows: number;
  readonly columns: number;
}

export interface SessionOptions {
  readonly agent: AgentJson;
  readonly reader: AgentReader;
  /** The container of the task's executor. */
  readonly parent: string;
  readonly command: SessionCommand;
  /** Null: no terminal. */
  readonly size: WindowSize | null;
  /** A promise delays further output. */
  readonly onOutput: (type: 'STDOUT' | 'STDERR', data: Uint8Array) => void | Promise<void>;
  /** The agent takes no more input: the command has ended, or that connection has broken. */
  readonly onInputClosed?: () => void;
}

export interface Session {
  /** Sends input; returns false when the buffer is full, until `onDrain`. */
  write(data: Uint8Array): boolean;
  onDrain(callback: () => void): void;
  endInput(): void;
  resize(size: WindowSize): void;
  /** Disconnects, so that the agent kills the command. */
  close(): void;
  /** Resolves to the wait status when all output was received; null if it is unknown. */
  readonly ended: Promise<number | null>;
}

const JSON_TYPE = 'application/json';
const RECORD_TYPE = 'application/recordio';

interface OutputRecord {
  readonly type: string;
  readonly data?: { readonly type: 'STDOUT' | 'STDERR'; readonly data?: string };
}

const CODES: Readonly<Record<number, ErrorCode>> = { 401: 'NOT_AUTHENTICATED', 403: 'FORBIDDEN', 404: 'NOT_FOUND' };

const HINTS: Readonly<Record<number, string>> = {
  401: "use a certificate, or a principal in the agent's --http-credentials (--principal, --secret-file)",
  404: 'the task may have ended',
};

/** Connects to the agent at its hostname, or else its IP address, with the credential only if it is required. */
class AgentClient {
  private servers: string[];
  /** That of the last call. */
  private way: AgentWay = { tls: null };

  constructor(
    agent: AgentJson,
    private readonly reader: AgentReader,
  ) {
    this.servers = [...new Set([hostPort(agent.hostname, agent.port), addressOf(agent)])];
  }

  /** Sends a call. Rejects with MeteError, also for error statuses. */
  async call(type: string, body: object, headers: Readonly<Record<string, string>> = {}): Promise<IncomingMessage> {
    const text = JSON.stringify({ type, [type.toLowerCase()]: body });
    const response = await this.send(text, headers);
    if (response.statusCode === 200) return response;
    throw await this.failureOf(response, 'launch_nested_container_sessions_…');
  }

  /** The error of a response; `acl` is the permission that the call needs. */
  async failureOf(response: IncomingMessage, acl: string): Promise<MeteError> {
    const { statusCode = 0 } = response;
    const reason = (await readText(response)).trim() || `status ${statusCode}`;
    const code = CODES[statusCode] ?? 'NOT_AVAILABLE';
    const facts = factsOfResponse(response.headers);
    // The reason of such a denial names the permission.
    const permission = facts.kind === 'ACL_DENIED' ? 'this permission' : acl;
    const missing = `the principal needs ${permission} in the ACLs of the master or agent`;
    const hint = statusCode === 403 ? missing : HINTS[statusCode];
    const detail = { field: 'agent', value: this.servers[0], reason, hint: hint ?? 'see its log', facts };
    const error = new MeteError(code, detail);
    const header = response.headers[EXIT_CODE_HEADER];
    return withExitCode(error, header === undefined ? undefined : Number(header));
  }

  /** Opens a request with a streamed body. */
  open(headers: Readonly<Record<string, string>>): ClientRequest {
    const { tls, authorization } = this.way;
    const own = { accept: JSON_TYPE, [PROGRAM_HEADER]: '1' };
    const options = { method: 'POST', agent: false, headers: { ...own, ...defined({ authorization }), ...headers } };
    const address = `${this.servers[0]}/api/v1`;
    if (tls === null) return openRequest(`http://${address}`, options);
    return openRequest(`https://${address}`, { ...clientOptions(tls, 'agent'), ...options });
  }

  private async send(text: string, headers: Readonly<Record<string, string>>): Promise<IncomingMessage> {
    const sendBy = async (way: AgentWay): Promise<IncomingMessage> => {
      this.way = way;
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        const sent = this.open({ 'content-type': JSON_TYPE, ...headers });
        sent.once('response', resolve).once('error', reject).end(text);
      });
      if (response.statusCode === 401) throw new StatusError(401, await readText(response));
      return response;
    };
    for (;;) {
      try {
        return await this.reader(sendBy);
      } catch (error) {
        const [server, ...others] = this.servers;
        if (error instanceof StatusError) {
          throw new MeteError('NOT_AUTHENTICATED', {
            field: 'agent',
            value: server,
            reason: error.message,
            hint: HINTS[401]!,
          });
        }
        const { reason, hint } = explainTls(error as Error, 'server') ?? {
          reason: (error as Error).message,
          hint: 'commands are sent to the agent directly: check that its address can be reached from here',
        };
        if (others.length === 0) throw new MeteError('UNAVAILABLE', { field: 'agent', value: server, reason, hint });
        this.servers = others;
      }
    }
  }
}

function encode(input: object): Uint8Array {
  const record = { type: 'ATTACH_CONTAINER_INPUT', attach_container_input: input };
  return frameRecord(Buffer.from(JSON.stringify(record)));
}

const dataRecord = (data: Uint8Array): Uint8Array =>
  encode({
    type: 'PROCESS_IO',
    process_io: { type: 'DATA', data: { type: 'STDIN', data: Buffer.from(data).toString('base64') } },
  });

async function readOutput(response: IncomingMessage, { agent, onOutput }: SessionOptions): Promise<void> {
  const reader = createRecordReader();
  try {
    for await (const chunk of response) {
      for (const record of reader.read(chunk as Uint8Array)) {
        const { data } = JSON.parse(Buffer.from(record).toString()) as OutputRecord;
        if (data !== undefined) await onOutput(data.type, Buffer.from(data.data ?? '', 'base64'));
      }
    }
  } catch (error) {
    if (error !== response.errored || error instanceof MeteError) throw error;
    const reason = `the connection was lost (${(error as Error).message})`;
    const hint = 'run the command again when it responds';
    throw new MeteError('UNAVAILABLE', { field: 'agent', value: agent.hostname, reason, hint, cause: error });
  }
}

/** Starts the command. Rejects with MeteError. */
export async function openSession(options: SessionOptions): Promise<Session> {
  const { agent, reader, parent, command, size } = options;
  const client = new AgentClient(agent, reader);
  const containerId = { value: randomUUID(), parent: { value: parent } };
  const container = size === null ? {} : { container: { type: 'MESOS', tty_info: { window_size: size } } };
  const accept = { accept: RECORD_TYPE, 'message-accept': JSON_TYPE };
  const launch = { container_id: containerId, command, ...container };
  const output = await client.call('LAUNCH_NESTED_CONTAINER_SESSION', launch, accept);
  const input = client.open({ 'content-type': RECORD_TYPE, 'message-content-type': JSON_TYPE });
  // A command that reads no input needs no permission for it, so the session fails only once there is some.
  let hasInput = false;
  let refusal: MeteError | null = null;
  const endIfRefused = (): void => {
    if (hasInput && refusal !== null) output.destroy(refusal);
  };
  input.on('response', (response) => {
    if (response.statusCode === 200) {
      response.resume();
      return options.onInputClosed?.();
    }
    const failure = client.failureOf(response, 'attach_containers_input');
    failure.then((error) => (refusal = error)).then(endIfRefused, () => undefined);
  });
  // The agent closes the connection after the end of the command.
  input.on('error', () => options.onInputClosed?.());
  input.write(encode({ type: 'CONTAINER_ID', container_id: containerId }));
  const ended = readOutput(output, options).then(async () => {
    const response = await client.call('WAIT_NESTED_CONTAINER', { container_id: containerId });
    const { wait_nested_container: end = {} } = JSON.parse(await readText(response)) as {
      wait_nested_container?: { exit_status?: number };
    };
    input.destroy();
    return end.exit_status ?? null;
  });
  return {
    ended,
    write(data) {
      hasInput = true;
      endIfRefused();
      return input.write(dataRecord(data));
    },
    close() {
      input.destroy();
      output.destroy(new Error('it was closed'));
    },
    onDrain: (callback) => void input.once('drain', callback),
    endInput: () => input.end(dataRecord(new Uint8Array())),
    resize: (windowSize) => {
      const control = { type: 'TTY_INFO', tty_info: { window_size: windowSize } };
      input.write(encode({ type: 'PROCESS_IO', process_io: { type: 'CONTROL', control } }));
    },
  };
}
