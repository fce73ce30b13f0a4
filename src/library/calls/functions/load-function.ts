/** Loads the bundle of a function in a worker thread, once. */
import { types } from 'node:util';
import type { ClientAddress } from '../../../framework/modules/worker/client-address.js';
import { loadCode } from '../../../framework/modules/worker/load-code.js';
import type { SentCode } from '../../../framework/modules/worker/sent-code.js';
import type { Failure } from '../leases/lease-wire.js';
import type { RemoteFunction } from './remote-function.js';

/** Which function of a bundle is meant. */
export interface Member {
  /** They lead from the default export to the function, through promises, too. */
  readonly keys: readonly string[];
  /** Its name in the program, if the module may export another function on an agent; else ''. */
  readonly name: string;
}

export interface SentFunction extends SentCode {
  readonly member: Member;
  /** Where the thread fetches on demand. */
  readonly source: ClientAddress | undefined;
}

/** The latest load of each bundle, by SHA-256. A thread serves many leases. */
const loads = new Map<string, Promise<unknown>>();
const loaded = new Set<string>();

export function loadedCodes(): string[] {
  return [...loaded];
}

async function functionIn(exported: unknown, { keys, name }: Member): Promise<RemoteFunction> {
  let found = exported;
  for (const key of keys) {
    found = (found as Record<string, unknown> | undefined)?.[key];
    if (types.isPromise(found)) found = await found;
  }
  if (typeof found !== 'function') throw new Error('on the agent, the module does not export the function');

  // The bundler adds a number to a name that is taken.
  const [wanted, own] = [name, found.name].map((one) => one.replace(/\d+$/, ''));
  if (wanted === '' || own === '' || own === wanted) return found as RemoteFunction;
  throw new Error(`the export is ${name} in the program, but another function on the agent`);
}

/** Never rejects. */
export async function loadFunction(
  code: SentFunction,
  warn: (text: string) => void,
): Promise<RemoteFunction | Failure> {
  const { sha256, bytes, member } = code;
  try {
    if (bytes !== null && !loaded.has(sha256)) loads.set(sha256, loadCode(code, code.source, warn));

    const exported = await loads.get(sha256);
    loaded.add(sha256);
    return await functionIn(exported, member);
  } catch (error) {
    return { code: 'IMPORT_FAILED', reason: String(error), cause: error instanceof Error ? error : undefined };
  }
}
