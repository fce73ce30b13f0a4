/** Calls of Mesos' operator API (`/api/v1`). */
import type { OperatorCallType } from '../../protocol/messages/operator.js';
import type { MasterClient } from './master-client.js';

/**
 * Sends a call with its body in v1 JSON, and returns the body of the response; {} if it has none. Throws the errors of
 * the client.
 */
export async function operatorCall(
  request: MasterClient,
  type: OperatorCallType,
  body?: Readonly<Record<string, unknown>>,
): Promise<unknown> {
  const field = type.toLowerCase();
  const response = await request('/api/v1', body === undefined ? { type } : { type, [field]: body });
  return (response as Readonly<Record<string, unknown>> | null)?.[field] ?? {};
}
