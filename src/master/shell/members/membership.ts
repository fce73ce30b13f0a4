/**
 * Admissions to a cluster whose master has its own authority. They live in the registry, and are answered only after it
 * has stored them.
 *
 * - A token for a person or program admits one name, once. One for agents admits any number of machines until it expires.
 * - An agent's name follows from its key. So it keeps its name, and with that its id, under a new authority.
 * - A client's certificate counts only while its member lists it. That of an agent counts unless the agent was removed,
 *   so that a master with a lost or outdated registry strands no tasks.
 * - A removed machine returns only with a token that was made after its removal.
 */
import { type KeyObject, X509Certificate } from 'node:crypto';
import { type Acls, aclsOfMembers } from '../../../authorizer/acls.js';
import { defined } from '../../../base/defined.js';
import { MeteError } from '../../../base/errors.js';
import type { PeerCertificate } from '../../../base/peer-certificate.js';
import type { Authority } from '../../../platform/tls/authority.js';
import { newJoinToken, printJoinToken, shortDigest } from '../../../platform/tls/join-token.js';
import { certificateId } from '../../../platform/tls/revocation.js';
import type { JoinJson, JoinRequest } from '../../../protocol/join.js';
import type { Admission, Invitation, InvitedKind, Member } from '../../../protocol/stored/members.js';
import { emptyRegistry, type Registry, type RegistryOperation } from '../../../protocol/stored/registry.js';
import type { MasterRegistrar } from '../drive-master.js';

export const TOKEN_MS = 24 * 3600 * 1000;
export const AGENT_PREFIX = 'agent-';

/** Agents renew their certificates. A client cannot, and the registry ends its admission instead. */
const AGENT_DAYS = 365;
const CLIENT_DAYS = 10 * 365;

/** One entry of the registry has them all. */
const MAX_INVITATIONS = 1000;

export interface Candidate {
  readonly kind: JoinRequest['kind'];
  readonly publicKey: KeyObject;
  readonly hostname: string;
  readonly hosts: readonly string[];
}

function nameOfAgent(publicKey: KeyObject): string {
  const digest = shortDigest(publicKey.export({ type: 'spki', format: 'der' }));
  return AGENT_PREFIX + Buffer.from(digest, 'base64url').toString('hex').slice(0, 20);
}

const isAdmitted = (member: Member | undefined): member is Member =>
  member !== undefined && member.barred === undefined;

export class Membership {
  private registrar: MasterRegistrar | null = null;
  private registry: Registry = emptyRegistry();
  private lastChange: Promise<unknown> = Promise.resolve();

  /** `onChange`: there are new revocations, operators or readers. */
  constructor(
    readonly authority: Authority,
    private readonly onChange: () => void,
  ) {}

  /** This master leads. Returns the registrar for its core, through which an agent that is marked gone is removed. */
  recover(registrar: MasterRegistrar): MasterRegistrar {
    this.authority.store();
    this.registrar = registrar;
    this.registry = registrar.registry;
    return {
      registry: registrar.registry,
      store: (operations, done) => registrar.store([...operations, ...operations.flatMap(this.removalAfter)], done),
      metrics: () => registrar.metrics?.() ?? {},
    };
  }

  get members(): readonly Member[] {
    return [...this.registry.members.values()];
  }

  get invitations(): readonly Invitation[] {
    return this.registry.admission?.invitations.filter(({ expiresMs }) => expiresMs > Date.now()) ?? [];
  }

  get hasRegistry(): boolean {
    return this.registrar !== null;
  }

  /** The rules of a cluster without an ACL file, with the admitted operators and readers. Other rules stay. */
  addTo(acls: Acls): Acls {
    if (acls.members === undefined) return acls;

    const namesOf = (wanted: InvitedKind): string[] =>
      this.members.filter((member) => member.kind === wanted && isAdmitted(member)).map(({ name }) => name);
    const { operators, readers } = acls.members;
    return aclsOfMembers({
      operators: [...operators, ...namesOf('operator')],
      readers: [...readers, ...namesOf('reader')],
    });
  }

  /** Why a certificate of the authority does not count; null if it does. Without the registry, no work is served. */
  readonly refusalOf = ({ name, purposes, id = '' }: PeerCertificate): string | null => {
    if (!this.hasRegistry) return null;
    const member = this.registry.members.get(name);
    if (member?.barred !== undefined) return `${name} was removed from the cluster; it needs a new token (mete invite)`;
    const isKnown = purposes?.includes('user') !== true || member?.certificates.includes(id) === true;
    return isKnown ? null : `the registry has no admission for this certificate of ${name}; ask for a new invitation`;
  };

  /** Returns a new token. It replaces an open one for the same name. Throws MeteError ALREADY_EXISTS. */
  invite(kind: InvitedKind, name: string | undefined, lifeMs = TOKEN_MS): Promise<string> {
    return this.inTurn(async () => {
      const member = this.registry.members.get(name ?? '');
      if (isAdmitted(member) && member.kind !== kind) {
        const detail = { reason: `it is a member as ${member.kind}`, hint: `run mete revoke ${member.name} first` };
        throw new MeteError('ALREADY_EXISTS', { field: 'name', value: name, ...detail });
      }

      const others = this.invitations.filter((open) => name === undefined || open.name !== name);
      const token = newJoinToken(this.authority.cert);
      const invitation = {
        digest: shortDigest(token.secret),
        kind,
        ...defined({ name }),
        expiresMs: Date.now() + lifeMs,
      };
      await this.store([this.withInvitations([...others, invitation].slice(-MAX_INVITATIONS))]);
      return printJoinToken(token);
    });
  }

  /** Admits the holder of a token; or returns why it does not. */
  join(secret: string, candidate: Candidate): Promise<JoinJson | string> {
    return this.inTurn(async () => {
      const digest = shortDigest(secret);
      const invitation = this.invitations.find((open) => open.digest === digest);
      if (invitation === undefined) return 'the token has expired, was used, or was revoked';
      if (invitation.kind !== 'agent') {
        return candidate.kind === 'agent'
          ? 'the token is for mete join, not for an agent'
          : this.admitClient(invitation, candidate);
      }

      if (candidate.kind !== 'agent') return 'the token is for mete agent --token';
      const isBarred = this.registry.members.get(nameOfAgent(candidate.publicKey))?.barred?.includes(digest) === true;
      return isBarred ? 'this machine was removed after the token was made' : this.admitAgent(candidate);
    });
  }

  /** Gives an agent a new certificate for the key of the one that it presents; or returns why it does not. */
  renew(certificate: PeerCertificate, candidate: Candidate): Promise<JoinJson | string> {
    return this.inTurn(async () => {
      if (certificate.name !== nameOfAgent(candidate.publicKey)) return 'the certificate is for another key';
      return this.refusalOf(certificate) ?? this.admitAgent(candidate);
    });
  }

  /** A certificate for an agent. One that its socket admits is no member, and gets another for each connection. */
  certifyAgent({ publicKey, hosts }: Candidate): JoinJson {
    const name = nameOfAgent(publicKey);
    const cert = this.authority.certify(publicKey, { name, hosts, purposes: ['agent'], days: AGENT_DAYS });
    return { name, kind: 'agent', cert, ca: this.authority.cert };
  }

  /**
   * Removes a member or its invitation; false if there is neither. A revoked machine may still have a token for agents,
   * with which it would return under a new key. So these tokens end with it.
   */
  revoke(name: string): Promise<boolean> {
    return this.inTurn(async () => {
      const member = this.registry.members.get(name);
      const isEnded = (open: Invitation): boolean =>
        (open.name ?? '*') === name || (member?.kind === 'agent' && open.kind === 'agent');
      if (member === undefined && !this.invitations.some(isEnded)) return false;

      const ids = member?.certificates ?? [];
      const removal =
        member === undefined ? [] : [this.removalOf(member), { type: 'REVOKE_CERTIFICATES', ids } as const];
      await this.store([...removal, this.withInvitations(this.invitations.filter((open) => !isEnded(open)))]);
      this.authority.tls.peers.revoke(ids);
      this.onChange();
      return true;
    });
  }

  /** Earlier certificates of the name stay valid, because a person may have several machines. */
  private async admitClient(
    { kind, name = '', digest }: Invitation,
    { publicKey, hostname }: Candidate,
  ): Promise<JoinJson> {
    const cert = this.authority.certify(publicKey, { name, purposes: ['user'], days: CLIENT_DAYS });
    const former = this.registry.members.get(name);
    const certificates = [...(isAdmitted(former) ? former.certificates : []), certificateId(new X509Certificate(cert))];
    const member = { name, kind, hostname, joinedMs: Date.now(), certificates };
    const rest = this.invitations.filter((open) => open.digest !== digest);
    await this.store([{ type: 'SET_MEMBER', member }, this.withInvitations(rest)]);
    if (kind !== 'user') this.onChange();
    return { name, kind, cert, ca: this.authority.cert };
  }

  private async admitAgent(candidate: Candidate): Promise<JoinJson> {
    const joined = this.certifyAgent(candidate);
    const { name, kind, cert } = joined;
    const former = this.registry.members.get(name)?.certificates.slice(-1) ?? [];
    const certificates = [...former, certificateId(new X509Certificate(cert))];
    const member = { name, kind, hostname: candidate.hostname, joinedMs: Date.now(), certificates };
    await this.store([{ type: 'SET_MEMBER', member }]);
    return joined;
  }

  /** The registry shows a change only once it is being written, so each change waits for the one before. */
  private inTurn<T>(change: () => Promise<T>): Promise<T> {
    const result = this.lastChange.then(change);
    this.lastChange = result.catch(() => undefined);
    return result;
  }

  /** The certificate of a gone agent is not revoked, because the agent must still connect to learn that it is gone. */
  private readonly removalAfter = (operation: RegistryOperation): RegistryOperation[] => {
    if (operation.type !== 'MARK_AGENT_GONE') return [];
    const { principals, members } = this.registry;
    const member = members.get(principals.get(operation.agentId) ?? '');
    if (member?.kind !== 'agent') return [];

    // A machine that has returned under a new id leaves its former one behind.
    const hasOtherId = [...principals].some(([id, name]) => name === member.name && id !== operation.agentId);
    return hasOtherId ? [] : [this.removalOf(member)];
  };

  private removalOf(member: Member): RegistryOperation {
    const barred = this.invitations.filter(({ kind }) => kind === 'agent' && member.kind === kind);
    return { type: 'SET_MEMBER', member: { ...member, barred: barred.map(({ digest }) => digest) } };
  }

  private withInvitations(invitations: Invitation[]): RegistryOperation {
    const admission: Admission = { wasClosed: this.registry.admission?.wasClosed ?? false, invitations };
    return { type: 'SET_ADMISSION', admission };
  }

  private store(operations: readonly RegistryOperation[]): Promise<void> {
    return new Promise((resolve) => this.registrar!.store(operations, () => resolve()));
  }
}
