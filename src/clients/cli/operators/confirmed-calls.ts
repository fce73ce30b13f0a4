/**
 * Calls that the master answers once an agent has confirmed them. Masters until 0.7.0 cannot ask the agent, so their
 * acceptance counts as a confirmation.
 */
import { MeteError } from '../../../base/errors.js';
import { type MasterClient, unlessNotFound } from '../master-client.js';

function isConfirmed(response: unknown): boolean {
  return (response as { readonly confirmed?: boolean } | null)?.confirmed !== false;
}

/** Whether the agent responds now, and has stored all earlier operations. */
export async function probeAgent(request: MasterClient, slaveId: string): Promise<boolean> {
  return isConfirmed(await unlessNotFound(request('/slaves/probe', new URLSearchParams({ slaveId }))));
}

/** Destroys volumes, which are resources in v1 JSON. Returns whether their agent has stored the destruction. */
export async function destroyOnAgent(request: MasterClient, slaveId: string, volumes: unknown): Promise<boolean> {
  const form = new URLSearchParams({ slaveId, volumes: JSON.stringify(volumes), confirm: 'true' });
  return isConfirmed(await request('/destroy-volumes', form));
}

export function unconfirmed(ids: readonly string[], host: string): MeteError {
  const reason = `its agent ${host} has not confirmed the destruction, so the data may still exist`;
  const hint = 'repeat the command when the agent responds';
  return new MeteError('NOT_AVAILABLE', { field: 'volume', value: ids.join(', '), reason, hint });
}
