/** Reads files of an agent, at its hostname or else its IP address. */
import type { Agent } from 'node:http';
import { errorMessage, MeteError } from '../../../base/errors.js';
import { hostPort } from '../../../base/host-port.js';
import {
  type AgentAccess,
  type AgentReader,
  agentReader,
  type AgentWay,
  tokenPath,
} from '../../../framework/task/shell/agent-reader.js';
import type { LogSource } from '../../../platform/http/log-reader.js';
import {
  readRemoteArchive,
  readRemoteFile,
  readRemoteLog,
  StatusError,
  type TakeData,
} from '../../../platform/http/read-remote-file.js';
import type { AgentStateJson, ShortOutputJson } from '../../../protocol/agent-responses.js';
import type { AgentJson, FileJson } from '../../../protocol/master-responses.js';
import { clusterPool, sendRequest } from '../../../platform/tls/fetch.js';
import { explainTls } from '../../../platform/tls/tls-errors.js';
import type { MasterClient } from '../master-client.js';
import { deadlineAfter, textOf } from '../response-deadline.js';

export interface FilePart {
  readonly from: number;
  /** Default: the end of the file. */
  readonly to?: number;
}

/** Methods throw MeteError: UNAVAILABLE, NOT_AUTHENTICATED, FORBIDDEN. */
export interface AgentFiles extends LogSource {
  /** The entries of a directory; null if the path does not exist. */
  list(path: string): Promise<readonly FileJson[] | null>;
  /** The size of a file; null if there is no file at the path. */
  size(path: string): Promise<number | null>;
  /** Passes on a part of a file. Throws NOT_FOUND. */
  read(path: string, part: FilePart, onData: TakeData): Promise<void>;
  /** Passes on a directory as a tar archive. Throws NOT_FOUND. */
  readArchive(path: string, onData: TakeData): Promise<void>;
}

export interface AgentOutputs {
  readState(): Promise<AgentStateJson | null>;
  /** The outputs in the directories of tasks; null for each that must be read as files. */
  readShort(directories: readonly string[]): Promise<readonly (ShortOutputJson | null)[]>;
}

const TIMEOUT_MS = 10_000;

/** The state only adds details, so an agent that cannot be reached must not delay a command for long. */
const STATE_TIMEOUT_MS = 1500;

async function requestJson(
  { server, authorization, tls, pool }: Source,
  path: string,
  body?: object,
  timeoutMs = TIMEOUT_MS,
): Promise<unknown> {
  const headers = authorization === undefined ? {} : { authorization };
  const url = `${tls === null ? 'http' : 'https'}://${server}${path}`;
  const post = body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) };
  const deadline = deadlineAfter(timeoutMs);
  deadline.start();
  try {
    const response = await sendRequest(tls, url, { ...post, headers, signal: deadline.signal, server: 'agent', pool });
    const text = await textOf(response, deadline);
    if (!response.ok) throw new StatusError(response.status, text);
    return JSON.parse(text);
  } finally {
    deadline.stop();
  }
}

const CODES: Readonly<Record<number, 'NOT_AUTHENTICATED' | 'FORBIDDEN' | 'NOT_FOUND'>> = {
  401: 'NOT_AUTHENTICATED',
  403: 'FORBIDDEN',
  404: 'NOT_FOUND',
};

function failure(server: string, error: unknown): MeteError {
  const code = error instanceof StatusError ? (CODES[error.status] ?? 'UNAVAILABLE') : 'UNAVAILABLE';
  const cause = error instanceof Error ? (error.cause ?? error) : error;
  const explained = cause instanceof Error ? explainTls(cause, 'server') : null;
  const isRefused = error instanceof StatusError && error.status === 400;
  return new MeteError(code, {
    field: 'agent',
    value: server,
    reason: explained?.reason ?? errorMessage(cause),
    hint:
      explained?.hint ??
      {
        NOT_AUTHENTICATED: 'set --principal and --secret-file, or --credential',
        FORBIDDEN:
          'the principal needs access_sandboxes for the user of the task, or read_jobs for the role of its job',
        NOT_FOUND: 'the sandbox may have been removed',
        UNAVAILABLE: isRefused
          ? 'give a path within the sandbox; a volume can be read only while its task runs'
          : 'files are read from the agent directly: check that its address can be reached from here',
      }[code],
    cause: error,
  });
}

function queryOf(path: string): string {
  return new URLSearchParams({ path }).toString();
}

/** The address in the `pid` of an agent: `host:port`. */
export function addressOf({ pid }: AgentJson): string {
  return pid.replace(/^.*@/, '');
}

export function readerOf(agent: AgentJson, access: AgentAccess, request: MasterClient): AgentReader {
  const ip = addressOf(agent).replace(/^\[|\]?:\d+$/g, '');
  return agentReader(access, ip, () => request(tokenPath(agent.id)));
}

type Source = AgentWay & { readonly server: string; readonly pool: Agent | undefined };

export function filesOfAgent(
  agent: AgentJson,
  reader: AgentReader,
  reusesConnections = false,
): AgentFiles & AgentOutputs {
  let servers = [...new Set([hostPort(agent.hostname, agent.port), addressOf(agent)])];
  const pools = new Map<AgentWay['tls'], Agent>();
  const poolFor = ({ tls }: AgentWay): Agent | undefined => {
    if (!reusesConnections) return undefined;
    if (!pools.has(tls)) pools.set(tls, clusterPool(tls, 'agent'));
    return pools.get(tls);
  };
  /** Runs a request at the first address that responds. */
  const send = async <T>(request: (source: Source) => Promise<T>): Promise<T> => {
    let last: MeteError | null = null;
    for (const server of servers) {
      try {
        const result = await reader((way) => request({ ...way, server, pool: poolFor(way) }));
        servers = [server];
        return result;
      } catch (error) {
        last = failure(server, error);
        if (error instanceof StatusError) break;
      }
    }
    throw last!;
  };
  /** Null if the agent responds with one of the statuses `missing`. */
  const json = async <T>(
    path: string,
    missing: readonly number[],
    body?: object,
    timeoutMs?: number,
  ): Promise<T | null> => {
    try {
      return (await send((source) => requestJson(source, path, body, timeoutMs))) as T;
    } catch (error) {
      if (error instanceof MeteError && error.cause instanceof StatusError && missing.includes(error.cause.status)) {
        return null;
      }
      throw error;
    }
  };
  return {
    list: (path) => json<FileJson[]>(`/files/browse?${queryOf(path)}`, [404]),
    async size(path) {
      // 400: a directory.
      const found = await json<{ offset: number }>(`/files/read?${queryOf(path)}&offset=-1`, [400, 404]);
      return found === null ? null : found.offset;
    },
    readState: () => json<AgentStateJson>('/state', [404], undefined, STATE_TIMEOUT_MS),
    async readShort(directories) {
      const found = await json<{ outputs: (ShortOutputJson | null)[] }>('/files/outputs', [], { directories });
      return found!.outputs;
    },
    read: (path, part, onData) => send((source) => readRemoteFile({ ...source, path, ...part, onData })),
    readArchive: (path, onData) => send((source) => readRemoteArchive({ ...source, path, onData })),
    readLog: (path, request, onData) => send((source) => readRemoteLog({ ...source, path }, request, onData)),
  };
}
