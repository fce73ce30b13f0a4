/** The versions of a cluster's master and agents, for `mete version`. */
import { counted } from '../../base/counted.js';
import { MeteError } from '../../base/errors.js';
import { timeoutSignal } from '../../base/long-timer.js';
import { printableCell } from '../../base/printable.js';
import type { AgentListJson } from '../../protocol/master-responses.js';
import { releaseOf } from '../columns/agents.js';
import { type ClientFlags, clientOf, contextOf } from './client-flags.js';
import type { CommandContext } from './context.js';

/** Scripts call `mete version` also while their cluster is down, so a configured one gets little time. */
const CONFIGURED_TIMEOUT_MS = 1_000;
const NAMED_TIMEOUT_MS = 10_000;

/** Apache Mesos has no `mete_version`. */
interface MasterVersion {
  readonly version?: string;
  readonly mete_version?: string;
}

function masterLine({ version = 'unknown', mete_version: own }: MasterVersion): string {
  return `master: ${own === undefined ? `Mesos ${version}` : `mete ${own}`}`;
}

/** `agents: 0.2.0 (3 agents), 0.1.0 (1 agent)`, the most frequent first. */
function agentsLine({ slaves }: AgentListJson): string {
  const groups = [...Map.groupBy(slaves, releaseOf)].sort(([, a], [, b]) => b.length - a.length);
  const parts = groups.map(([release, agents]) => `${release} (${counted(agents.length, 'agent')})`);
  return `agents: ${parts.join(', ') || 'none'}`;
}

/** Prints nothing unless flags, METE_MASTER or a context name a cluster. A failure is only a note on stderr. */
export async function printClusterVersions(flags: ClientFlags, context: CommandContext): Promise<void> {
  const isNamed = (flags.master ?? flags.context) !== undefined;
  const timeoutMs = isNamed ? NAMED_TIMEOUT_MS : CONFIGURED_TIMEOUT_MS;
  let missing = 'master';

  try {
    if (!isNamed && !context.environment['METE_MASTER'] && contextOf(flags, context) === null) return;

    const first = clientOf(flags, context, '--master', timeoutSignal(timeoutMs));
    context.out(printableCell(masterLine((await first('/version')) ?? {})));

    // The master responds, and the list of a large cluster takes a while.
    missing = 'agents';
    const second = clientOf(flags, context, '--master', AbortSignal.timeout(NAMED_TIMEOUT_MS));
    context.out(printableCell(agentsLine((await second('/slaves')) as AgentListJson)));
  } catch (error) {
    context.err(`mete: the version of the ${missing} is unknown: ${printableCell(reasonOf(error))}`);
  }
}

function reasonOf(error: unknown): string {
  if (error instanceof MeteError) return error.reason;
  const isTimeout = error instanceof Error && error.name === 'TimeoutError';
  return isTimeout ? 'the request timed out' : 'the response is not that of a master';
}
