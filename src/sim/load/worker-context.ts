/** State shared by everything that one worker simulates. */
import type { PrincipalSecret } from '../../platform/settings/credentials.js';
import type { TlsIdentity } from '../../platform/tls/tls.js';
import type { TimerWheel } from './timer-wheel.js';
import type { Dialer } from './dialer.js';
import type { MessageBatcher } from './message-batcher.js';
import type { Measures } from './measures.js';

/** The API that frameworks use. */
export type Api = 'native' | 'json' | 'protobuf';

export interface WorkerSettings {
  /** Index of this worker: it has every `workers`th agent and framework, starting at `worker`. */
  readonly worker: number;
  readonly workers: number;
  readonly seed: number;
  readonly api: Api;
  /** Over HTTP, a framework sends a call only when it has the response to the one before. */
  readonly awaitsResponses?: boolean;
  /** Credentials of agents and frameworks; null: no authentication. */
  readonly credential: PrincipalSecret | null;
  /**
   * Suffix of the names of this test's frameworks, because other frameworks on the same master may have the same names.
   */
  readonly nameSuffix: string;
  /** An error that does not end the test. */
  readonly onFault: (error: unknown) => void;
}

export interface WorkerContext extends WorkerSettings {
  /** `host:port` of the leading master. */
  readonly master: () => string;
  /** Certificates for connections to the master; absent or null: clear text. */
  readonly tls?: TlsIdentity | null;
  /** The workload gives its tasks labels. */
  readonly hasLabels?: boolean;
  readonly timers: TimerWheel;
  readonly dialer: Dialer;
  readonly batcher: MessageBatcher;
  readonly measures: Measures;
  /** Milliseconds since 1970, with fractions; monotonic. */
  readonly nowMs: () => number;
  /** The master persistently rejects agents or frameworks: its reason; null: it accepts them again. */
  readonly setRefusal: (refusal: string | null) => void;
}

export function countReceived({ measures: { counts } }: WorkerContext, messages: number, bytes: number): void {
  counts.messagesIn += messages;
  counts.bytesIn += bytes;
}

/** Counts a message that is sent, and returns it. */
export function countSent({ measures: { counts } }: WorkerContext, message: Uint8Array): Uint8Array {
  counts.messagesOut++;
  counts.bytesOut += message.length;
  return message;
}
