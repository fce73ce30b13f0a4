/** What a verified certificate says about a peer. */

/** What certificates are for. One of a master is good for everything, because masters control the cluster. */
export const PURPOSES = ['master', 'agent', 'user'] as const;
export type Purpose = (typeof PURPOSES)[number];

export interface PeerCertificate {
  /** Common name: the principal of a client. */
  readonly name: string;
  /** Absent: the certificate does not state its purpose, and is accepted for all of them. */
  readonly purposes?: readonly Purpose[] | undefined;
  /** Its issuer and serial number, by which it may be revoked later. Only certificates of clients have it. */
  readonly id?: string | undefined;
}

export const ARTICLES: Readonly<Record<Purpose, string>> = { master: 'a master', agent: 'an agent', user: 'a user' };

/** Why a certificate is not accepted for a purpose; null if it is. */
export function purposeRefusal({ name, purposes }: PeerCertificate, wanted: Purpose): string | null {
  if (purposes === undefined || purposes.includes(wanted) || purposes.includes('master')) return null;
  const stated = purposes.map((purpose) => ARTICLES[purpose]).join(' and ');
  return `the certificate of ${JSON.stringify(name)} is for ${stated}, not for ${ARTICLES[wanted]}`;
}
