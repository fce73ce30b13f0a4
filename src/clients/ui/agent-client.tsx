/**
 * Requests to agents. The browser reads sandboxes and resource usage directly from an agent, unless the master relays
 * them. It authenticates with a token of the master. Without one the user enters credentials for an agent, which are
 * sent only to that agent.
 */
import { hostPort } from './format.js';
import type { AgentJson } from '../../protocol/master-responses.js';
import type { JSX } from 'preact';
import { usePageContext } from './context.js';
import { keepPassword, passwordFor } from './agent-passwords.js';
import { grantFor, renewGrant } from './agent-tokens.js';
import { requestJson, requestBytes, requestFile, RequestError } from './http-client.js';
import type { FileSource } from './file-source.js';
import { type Polled, usePoll } from './poll.js';
import { Login, ErrorNotice } from './error-notice.jsx';

type AgentRef = Pick<AgentJson, 'id' | 'hostname' | 'port' | 'pid'>;

interface AgentAddress {
  readonly address: string;
  /** Whether the agent ID at this address was verified: agents may share an address behind a gateway. */
  readonly isVerified: boolean;
}

/** How long a saved file stays available to the browser. */
const REVOKE_MS = 60_000;

/** Addresses at which agents responded, by key. */
const knownAddresses = new Map<string, AgentAddress>();

/** The key of an agent at an address: it may reregister with another one. */
function agentKey({ id, hostname, port }: AgentRef): string {
  return `${id} ${hostname}:${port}`;
}

/** Addresses to try: the hostname, then the IP address. */
function addressesOf(agent: AgentRef): string[] {
  const { hostname, port, pid } = agent;
  const known = knownAddresses.get(agentKey(agent))?.address;
  return known === undefined ? [...new Set([hostPort(hostname, port), pid.replace(/^.*@/, '')])] : [known];
}

function urlOf(address: string, path: string): string {
  return `${location.protocol}//${address}/slave(1)/${path}`;
}

/** Verifies that the agent at an address has the expected ID. Throws RequestError. */
async function verifyAgent(agent: AgentRef, address: string, headers: HeadersInit): Promise<void> {
  if (knownAddresses.get(agentKey(agent))?.isVerified === true) return;
  const response = await requestJson<{ id?: string }>(urlOf(address, 'state'), { headers });
  if (response.id !== agent.id) throw new RequestError('unreachable', 'Another agent uses this address.');
  knownAddresses.set(agentKey(agent), { address, isVerified: true });
}

/** Agents that have accepted a token or credentials. */
const authenticated = new Set<string>();

/** Sends a request with a token, with a new one if the agent refuses it, and else with credentials of the user. */
async function sendAuthorized<T>(
  agent: AgentRef,
  address: string,
  request: (headers: HeadersInit) => Promise<T>,
): Promise<T> {
  const entered = passwordFor(address);
  const tried = new Set<string | null>();
  let refusal: RequestError | null = null;
  for (const find of [grantFor, renewGrant, () => null]) {
    const authorization = (await find(agent.id))?.authorization ?? entered;
    if (tried.has(authorization)) continue;
    tried.add(authorization);
    try {
      const response = await request(authorization === null ? {} : { authorization });
      if (authorization === null) authenticated.delete(agent.id);
      else authenticated.add(agent.id);
      return response;
    } catch (error) {
      if (!(error instanceof RequestError) || error.kind !== 'unauthorized') throw error;
      refusal = error;
    }
  }
  // An agent that has restarted accepts tokens again as soon as it has reregistered.
  throw Object.assign(refusal!, { mayPass: entered === null && authenticated.has(agent.id) });
}

/** Agents that are read through the master. */
const relayed = new Set<string>();

function relayedUrlOf({ id }: AgentRef, path: string): string {
  return `agents/${encodeURIComponent(id)}/${path}`;
}

/** Sends a request through the master, or to the first reachable address of an agent. Throws RequestError. */
async function sendToAgent<T>(
  agent: AgentRef,
  path: string,
  request: (url: string, headers: HeadersInit) => Promise<T>,
): Promise<T> {
  if ((await grantFor(agent.id)).isRelayed) {
    relayed.add(agent.id);
    return request(relayedUrlOf(agent, path), {});
  }

  relayed.delete(agent.id);
  let lastError: unknown = null;
  for (const address of addressesOf(agent)) {
    try {
      return await sendAuthorized(agent, address, async (headers) => {
        await verifyAgent(agent, address, headers);
        return request(urlOf(address, path), headers);
      });
    } catch (error) {
      lastError = error;
      if (!(error instanceof RequestError) || error.kind !== 'unreachable') {
        if (!knownAddresses.has(agentKey(agent))) knownAddresses.set(agentKey(agent), { address, isVerified: false });
        break;
      }
      knownAddresses.delete(agentKey(agent));
    }
  }
  throw lastError;
}

function requestFromAgent<T>(agent: AgentRef, path: string): Promise<T> {
  return sendToAgent(agent, path, (url, headers) => requestJson<T>(url, { headers }));
}

/** Polls an endpoint of an agent. A journal has no agents, even if the recorded ones still run. */
export function useAgent<T>(agent: AgentRef | undefined, path: string, intervalMs?: number): Polled<T> {
  const { journal } = usePageContext().overview;
  const key = journal === undefined && agent !== undefined ? `${agentKey(agent)} ${path}` : null;
  return usePoll<T>(key, () => requestFromAgent<T>(agent!, path), intervalMs);
}

/** Throws RequestError. */
async function saveFile(agent: AgentRef, path: string): Promise<void> {
  const url = URL.createObjectURL(await sendToAgent(agent, path, requestFile));
  const name = new URLSearchParams(path.replace(/^.*\?/, '')).get('path')?.replace(/^.*\//s, '') ?? '';
  Object.assign(document.createElement('a'), { href: url, download: name }).click();
  // The browser has begun to read it by then.
  setTimeout(() => URL.revokeObjectURL(url), REVOKE_MS);
}

export function filesOf(agent: AgentRef): FileSource {
  return {
    key: agentKey(agent),
    requestJson: (path) => requestFromAgent(agent, path),
    requestBytes(path, from, to) {
      return sendToAgent(agent, path, (url, headers) => requestBytes(url, from, to, headers));
    },
    urlOf: (path) => (relayed.has(agent.id) ? relayedUrlOf(agent, path) : urlOf(addressesOf(agent)[0]!, path)),
    save: (path) => (authenticated.has(agent.id) && !relayed.has(agent.id) ? saveFile(agent, path) : null),
  };
}

interface AgentErrorNoticeProps {
  readonly agent: AgentRef;
  readonly of: Pick<Polled<unknown>, 'error' | 'again'>;
}

/** The notice for a failed request to an agent, with a login form if it requires authentication. */
export function AgentErrorNotice({ agent, of: { error, again } }: AgentErrorNoticeProps): JSX.Element | null {
  if (error === null || relayed.has(agent.id)) return <ErrorNotice error={error} />;
  const address = addressesOf(agent)[0]!;
  if (error.kind === 'unauthorized') {
    const logIn = (authorization: string): void => {
      keepPassword(address, authorization);
      again();
    };
    const isWrong = passwordFor(address) !== null;
    return <Login process={`The agent at ${address}`} isWrong={isWrong} onLogin={logIn} />;
  }
  if (error.kind !== 'unreachable') return <ErrorNotice error={error} />;
  return (
    <p class="notice" role="status">
      Your browser cannot reach the agent at {address}. Executors and sandboxes are read directly from the agent.
      Retrying…
    </p>
  );
}
