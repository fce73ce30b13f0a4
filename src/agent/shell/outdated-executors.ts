/**
 * The refusal of an agent to take over executors that are older than the last release. It cannot talk to them, and would
 * kill them as unresponsive. So it stops before it has registered, while the last release can still read its checkpoint.
 */
import { printDuration } from '../../base/duration.js';
import { MeteError } from '../../base/errors.js';
import { versionRefusal } from '../../protocol/versions.js';
import { AGENT_DEFAULTS } from '../core/config.js';
import type { AgentOptions } from './agent-options.js';

/** Null if the agent can talk to executors of this protocol version, or is asked to kill them anyway. */
export function outdatedExecutors(version: number, options: AgentOptions): MeteError | null {
  const refusal = versionRefusal(version);
  if (refusal === null || options.recover === 'none' || options.recover === 'cleanup') return null;

  const { recoveryTimeoutMs = AGENT_DEFAULTS.recoveryTimeoutMs } = options.core;
  return new MeteError('NOT_AVAILABLE', {
    field: 'work directory',
    value: options.workDir,
    reason: `it has running executors of an earlier release, and ${refusal}`,
    hint: `start the former version of this agent now, since they end their tasks when --recovery-timeout \
(${printDuration(recoveryTimeoutMs)}) has passed without it; then restart these tasks under the last release, or drain \
the agent, and upgrade again; or kill them with --recover=cleanup`,
  });
}
