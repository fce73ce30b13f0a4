/** The transport of masters and agents. */
import type { LogFunction } from '../base/core.js';
import type { TlsIdentity } from '../platform/tls/tls.js';
import { chooseTransport, type TransportChoice } from '../platform/transport/choose-transport.js';
import { type Transport, withTls } from '../platform/transport/transport.js';

/** With TLS, uWebSockets.js is not loaded (docs/adr/0013). Throws like `chooseTransport`. */
export async function openTransport(
  wanted: TransportChoice,
  tls: TlsIdentity | null,
  log: LogFunction,
): Promise<Transport> {
  const { transport, reasons } = await chooseTransport(tls === null ? wanted : 'ws');
  if (reasons.length > 0) log('info', `uWebSockets.js not available (${reasons.join('; ')}); using ws`);
  return withTls(transport, tls);
}
