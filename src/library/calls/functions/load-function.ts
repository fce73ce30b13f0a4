/** Loads the bundle of a function in a worker thread, once. */
import { types } from 'node:util';
import { type CodeOrigin, loadCode } from '../../../framework/modules/worker/load-code.js';
import { type GuardOwner, takeFault } from '../../../framework/modules/worker/project-guard.js';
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

export interface SentFunction extends SentCode, CodeOrigin {
  readonly member: Member;
}

/** The latest load of each bundle, by SHA-256. A thread serves many leases. */
const loads = new Map<string, Promise<unknown>>();
const loaded = new Set<string>();
/** By SHA-256, the bundles that have needed a file which was not sent, also if they caught the error. */
const faults = new Map<string, string>();
/** Bundles load in turn, so that a fault is that of one. */
let lastLoad: Promise<unknown> = Promise.resolve();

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

async function loadInTurn(code: SentFunction, owner: GuardOwner, warn: (text: string) => void): Promise<unknown> {
  await Promise.allSettled([lastLoad]);
  try {
    return await loadCode(code, code, owner, warn);
  } finally {
    // Node loads a package outside of the bundles only once, so its fault is that of all later ones.
    const fault = takeFault() ?? (code.packages.imports.length > 0 ? [...faults.values()][0] : undefined);
    if (fault !== undefined) faults.set(code.sha256, fault);
  }
}

/** Never rejects. */
export async function loadFunction(
  code: SentFunction,
  owner: GuardOwner,
  warn: (text: string) => void,
): Promise<RemoteFunction | Failure> {
  const { sha256, bytes, member } = code;
  if (bytes !== null && !loaded.has(sha256)) loads.set(sha256, (lastLoad = loadInTurn(code, owner, warn)));

  let found: RemoteFunction | Failure;
  try {
    const exported = await loads.get(sha256);
    loaded.add(sha256);
    found = await functionIn(exported, member);
  } catch (error) {
    found = { code: 'IMPORT_FAILED', reason: String(error), cause: error instanceof Error ? error : undefined };
  }

  const reason = faults.get(sha256);
  return reason === undefined ? found : { code: 'FILE_NOT_SENT', reason };
}
