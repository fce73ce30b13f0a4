/**
 * What a certificate is for, stated as DNS names among its alternative names: `master.mete`, `agent.mete`, `user.mete`.
 * Every certificate authority can issue such names. The top-level domain `mete` does not exist.
 */
import type { PeerCertificate as ServerCertificate } from 'node:tls';
import { type PeerCertificate, purposeRefusal, PURPOSES, type Purpose } from '../../base/peer-certificate.js';

const DOMAIN = '.mete';

/** Code of errors for certificates with another purpose. */
export const WRONG_PURPOSE = 'ERR_METE_CERTIFICATE_PURPOSE';

/**
 * A master whose certificate has this name is accepted at any address, such as that of a tunnel or a NAT. An authority
 * that a master has made gives it to that master alone.
 */
export const ANYWHERE = `anywhere${DOMAIN}`;

export function isValidAnywhere({ subjectaltname }: Pick<ServerCertificate, 'subjectaltname'>): boolean {
  return dnsNamesIn(subjectaltname).includes(ANYWHERE);
}

/** Whether a host name would mean something to mete. */
export function isReservedName(host: string): boolean {
  return host.toLowerCase().endsWith(DOMAIN);
}

export function namesOfPurposes(purposes: readonly Purpose[]): string[] {
  return purposes.map((purpose) => `${purpose}${DOMAIN}`);
}

export function isNameOfPurpose(host: string): boolean {
  return namesOfPurposes(PURPOSES).includes(host.toLowerCase());
}

/** The purposes among the DNS names of a certificate. */
export function purposesIn(names: readonly string[]): Pick<PeerCertificate, 'purposes'> {
  const stated = new Set(names.map((name) => name.toLowerCase()));
  const purposes = PURPOSES.filter((purpose) => stated.has(`${purpose}${DOMAIN}`));
  return purposes.length === 0 ? {} : { purposes };
}

/** The DNS names in Node's text of alternative names. Names with special characters are quoted there. */
export function dnsNamesIn(alternativeNames = ''): string[] {
  const entries = alternativeNames.match(/(?:[^",]|"(?:[^"\\]|\\.)*")+/g) ?? [];
  return entries.flatMap((entry) => /^ ?DNS:([^"]+)$/.exec(entry)?.[1] ?? []);
}

export function noPurposeText(name: string): string {
  return `the certificate of ${JSON.stringify(name)} does not say what it is for (--tls-require-purpose)`;
}

/** Why a client rejects the certificate of a server; undefined if it accepts it. */
export function purposeFault(
  { subject, subjectaltname }: Pick<ServerCertificate, 'subject' | 'subjectaltname'>,
  wanted: Purpose,
  isRequired: boolean,
): Error | undefined {
  const name = [subject?.CN].flat().join(' ');
  const { purposes } = purposesIn(dnsNamesIn(subjectaltname));
  const reason =
    purposes === undefined && isRequired ? noPurposeText(name) : purposeRefusal({ name, purposes }, wanted);
  return reason === null ? undefined : Object.assign(new Error(reason), { code: WRONG_PURPOSE, wanted });
}
