/**
 * Detects the leading master for agents, frameworks and commands: a fixed address, or the result of a leader election.
 */
import type { LogFunction } from '../../base/core.js';
import { type EnsembleUrl, type MasterLocator, printEnsembleUrl, printServer } from '../../base/ensemble-url.js';
import { MeteError } from '../../base/errors.js';
import type { TlsIdentity } from '../tls/tls.js';

export interface MasterWatch {
  /** Calls the listener with `host:port` of the leader, or null, as soon as it is known and after every change. */
  watch(listener: (address: string | null) => void): void;
  close(): Promise<void>;
}

export function watchAddress(address: string): MasterWatch {
  return { watch: (listener) => listener(address), close: () => Promise.resolve() };
}

export async function watchElection(
  url: EnsembleUrl,
  sessionTimeoutMs: number,
  log: LogFunction,
  tls: TlsIdentity | null = null,
): Promise<MasterWatch> {
  // Loaded on demand: commands with a fixed address need none of it.
  const { openElection } = await import('./open-election.js');
  const { masterHostPort } = await import('../../protocol/stored/master-znode.js');
  const { election } = await openElection({ url, sessionTimeoutMs, log, tls });
  return {
    watch: (listener) =>
      void election.watch((leader) => listener(leader === null ? null : printServer(masterHostPort(leader)))),
    close: () => election.close(),
  };
}

/** Timeout of a command that waits for a leader; also the session timeout that it requests. */
const FIND_MS = 10_000;

/**
 * Returns `host:port` of the elected leader, or of the first address. Throws MeteError UNAVAILABLE, and the reason of
 * `signal` if that is aborted.
 */
export async function findMaster(
  locator: MasterLocator,
  tls: TlsIdentity | null = null,
  signal?: AbortSignal,
): Promise<string> {
  if (locator.type === 'addresses') return printServer(locator.addresses[0]!);
  let cause = '';
  const keepCause: LogFunction = (_level, _text, { error } = {}) => {
    if (typeof error === 'string') cause = `: ${error}`;
  };
  const watch = await watchElection(locator.url, FIND_MS, keepCause, tls);
  let timer: NodeJS.Timeout | undefined;
  let cancel = (): void => undefined;
  try {
    return await new Promise<string>((resolve, reject) => {
      let reason = `the election servers did not respond within ${FIND_MS / 1000} s`;
      timer = setTimeout(() => {
        const detail = { field: '--master', value: printEnsembleUrl(locator.url), reason: reason + cause };
        const hint =
          locator.url.isSecure === true
            ? 'check that they are running, and --tls-ca, --tls-cert, --tls-key'
            : 'check that they are running, or retry';
        reject(new MeteError('UNAVAILABLE', { ...detail, hint }));
      }, FIND_MS);
      cancel = () => reject(signal?.reason as Error);
      signal?.addEventListener('abort', cancel);
      if (signal?.aborted === true) cancel();
      watch.watch((address) => {
        if (address !== null) resolve(address);
        else reason = 'no master is elected';
      });
    });
  } finally {
    clearTimeout(timer);
    signal?.removeEventListener('abort', cancel);
    await watch.close();
  }
}
