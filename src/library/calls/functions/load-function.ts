/** Loads the bundle of a function in a worker thread, once. */
import { loadCode } from '../../../framework/modules/worker/load-code.js';
import type { ArchiveAddress, SentCode } from '../../../framework/modules/worker/sent-code.js';
import type { Failure } from '../leases/lease-wire.js';
import type { RemoteFunction } from './remote-function.js';

/** By SHA-256. A thread serves many leases. */
const loaded = new Map<string, RemoteFunction>();

export function loadedCodes(): string[] {
  return [...loaded.keys()];
}

/** Never rejects. */
export async function loadFunction(code: SentCode, archives: ArchiveAddress): Promise<RemoteFunction | Failure> {
  try {
    const found = loaded.get(code.sha256) ?? (await loadCode(code, archives));
    if (typeof found !== 'function') throw new Error('on the agent, the module does not export the function');
    loaded.set(code.sha256, found as RemoteFunction);
    return found as RemoteFunction;
  } catch (error) {
    return { code: 'IMPORT_FAILED', reason: String(error), cause: error instanceof Error ? error : undefined };
  }
}
