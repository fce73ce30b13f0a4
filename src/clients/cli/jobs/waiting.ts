/** Prints what a job waits for: the first sentence of `mete why`. */
import type { Credential } from '../../../base/credential.js';
import type { OnWaiting } from '../../../framework/driver/shell/wait-notice.js';
import { type Masters, parseMasters } from '../../../framework/driver/shell/master-source.js';
import { findMaster } from '../../../platform/ha/master-watch.js';
import type { TlsIdentity } from '../../../platform/tls/tls.js';
import type { ExplanationJson } from '../../../protocol/master-responses.js';
import { clientAt, type MasterClient } from '../master-client.js';
import { printableCell } from '../table.js';

/** Apache Mesos and masters that do not authorize the request give no reason. */
const UNKNOWN = 'waiting for resources; mete agents shows what is free';
const TIMEOUT_MS = 5_000;

/** Reasons of `mete why` for what has got a task meanwhile. */
const OVER: ReadonlySet<string> = new Set(['running', 'suppressed', 'demand-met', 'completed']);

/** `about` is the query of /why. Null if it no longer waits. It never rejects. */
export async function reasonOfWaiting(request: MasterClient, about: Record<string, string>): Promise<string | null> {
  try {
    const query = new URLSearchParams(about).toString();
    const {
      summary,
      reasons: [first],
    } = (await request(`/why?${query}`)) as ExplanationJson;
    return first !== undefined && OVER.has(first.reason) ? null : printableCell(summary);
  } catch {
    return UNKNOWN;
  }
}

export function explainsWaiting(
  masters: Masters,
  credential: Credential | null,
  tls: TlsIdentity | null,
  print: (line: string) => void,
): OnWaiting {
  const request: MasterClient = async (path) =>
    clientAt(await findMaster(parseMasters(masters), tls), credential, TIMEOUT_MS, tls)(path);
  return (framework, task) => {
    void reasonOfWaiting(request, task === undefined ? { framework } : { framework, task }).then((reason) => {
      if (reason !== null) print(`mete: ${reason}`);
    });
  };
}
