/**
 * Opens thousands of connections to a master with limited concurrency, and retries failed ones. The first connection
 * uses the published port and learns the address of the native port from it; later ones connect there directly. With
 * TLS the transport does this.
 */
import { MeteError } from '../../base/errors.js';
import type { Link, LinkHandlers } from '../../base/link.js';
import type { PrincipalSecret } from '../../platform/settings/credentials.js';
import { connectWith } from '../../platform/transport/credentialed-transport.js';
import type { TlsIdentity } from '../../platform/tls/tls.js';
import { connectWithTls } from '../../platform/transport/transport.js';
import { wsTransport } from '../../platform/transport/ws-transport.js';
import { ReconnectBackoff } from './backoff.js';

export interface DialerOptions {
  /** `host:port` of the leading master. */
  readonly master: () => string;
  /** Local source addresses, used in turn, for when the ports of one address do not suffice. Empty: any. */
  readonly sources: readonly string[];
  /** Used to authenticate every connection; null: no authentication. */
  readonly credential: PrincipalSecret | null;
  /** Absent or null: clear text. */
  readonly tls?: TlsIdentity | null;
  readonly onFault: (error: unknown) => void;
  /** As in a WorkerContext. */
  readonly setRefusal: (refusal: string | null) => void;
}

/** Source address of a connection. */
interface Source {
  readonly localAddress?: string;
}

type Peer = 'agent' | 'framework';

export interface Dialer {
  /**
   * Queues a connection; `opened` is called before any data arrives on it. Frameworks go first: real ones have their own
   * processes, so they do not wait until thousands of agents have dialed.
   */
  readonly dial: (handlers: LinkHandlers, opened: (link: Link) => void, peer?: Peer) => void;
  readonly nextSource: () => Source;
  readonly close: () => void;
}

/** Concurrent connection attempts: fewer than the accept backlog of a listener. */
const MAX_CONCURRENT = 100;

/** Delay after a failed attempt. */
const RETRY_DELAY_MS = 50;

/** Connections may be idle for as long as the workload is. */
const LIMITS = { idleTimeoutMs: 600_000, handshakeTimeoutMs: 30_000 };

interface PendingConnection {
  readonly handlers: LinkHandlers;
  readonly opened: (link: Link) => void;
  readonly peer: Peer;
}

export function createDialer({ master, sources, credential, tls = null, onFault, setRefusal }: DialerOptions): Dialer {
  const open = connectWithTls(wsTransport, tls);
  const connect = credential === null ? open : connectWith(open, credential);
  const pending: Record<Peer, PendingConnection[]> = { agent: [], framework: [] };
  let native: string | null = null;
  let isAvailable = false;
  let connecting = 0;
  let sourcesUsed = 0;
  let isDelayed = false;
  let isClosed = false;
  const backoff = new ReconnectBackoff(setRefusal);
  const nextSource = (): Source => {
    const localAddress = sources[sourcesUsed++ % Math.max(1, sources.length)];
    return localAddress === undefined ? {} : { localAddress };
  };
  const next = (): void => {
    const limit = isAvailable ? MAX_CONCURRENT : 1;
    while (!isClosed && !isDelayed && connecting < limit) {
      const call = pending.framework.pop() ?? pending.agent.pop();
      if (call === undefined) return;
      void connectNext(call);
    }
  };
  const delayNext = (): void => {
    if (isDelayed) return;
    isDelayed = true;
    setTimeout(() => {
      isDelayed = false;
      next();
    }, RETRY_DELAY_MS);
  };
  const connectNext = async (call: PendingConnection): Promise<void> => {
    connecting++;
    const { handlers, opened } = call;
    try {
      const url = `ws://${native ?? master()}/link`;
      const link = await connect({ url, handlers, limits: LIMITS, ...nextSource(), onFault });
      // With TLS the native port accepts only clients that the published port sends.
      if (tls === null) native ??= link.remote;
      isAvailable = true;
      backoff.succeeded();
      if (isClosed) link.close('the load test has ended');
      else opened(link);
    } catch (error) {
      // An unavailable master may return; rejected credentials stay rejected.
      if (error instanceof MeteError && error.code === 'NOT_AUTHENTICATED') {
        onFault(error);
        backoff.failed(error.reason);
      }
      native = null; // another master may lead by now
      isAvailable = false;
      pending[call.peer].push(call);
      delayNext();
    }
    connecting--;
    next();
  };
  return {
    dial(handlers, opened, peer = 'agent') {
      pending[peer].push({ handlers, opened, peer });
      next();
    },
    nextSource,
    close() {
      isClosed = true;
    },
  };
}
