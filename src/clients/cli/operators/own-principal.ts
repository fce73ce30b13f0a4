/** Reservations and volumes must name the principal that makes them. */
import { X509Certificate } from 'node:crypto';
import { principalIn } from '../../../platform/settings/credentials.js';
import { peerOf } from '../../../platform/tls/certificates.js';
import { accessOf, type ClientFlags } from '../client-flags.js';
import type { CommandContext } from '../context.js';

/** The principal that the master will see: that of the password, else of the certificate. Throws MeteError. */
export function principalOf(flags: ClientFlags, context: CommandContext): string | undefined {
  const { credential, tls } = accessOf(flags, context);
  const cert = tls?.material.identity?.cert;
  return principalIn(credential) ?? (cert === undefined ? undefined : peerOf(new X509Certificate(cert))?.name);
}
