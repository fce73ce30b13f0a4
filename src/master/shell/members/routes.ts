/** The routes by which operators invite, list and revoke members, and by which these join. */
import { createPublicKey, type KeyObject } from 'node:crypto';
import { isIP } from 'node:net';
import { invalid, MeteError } from '../../../base/errors.js';
import type { Exchange } from '../../../base/exchange.js';
import { type Fields, isObject } from '../../../base/fields.js';
import { orElse } from '../../../base/or-else.js';
import { type Access, authenticatePrincipal, REFUSED } from '../../../platform/http/access.js';
import { readJson } from '../../../platform/http/body.js';
import { respondJson, respondText } from '../../../platform/http/responses.js';
import type { Route } from '../../../platform/http/router.js';
import { isReservedName } from '../../../platform/tls/purposes.js';
import type { InvitationJson, JoinJson, MemberJson } from '../../../protocol/join.js';
import { MEMBER_KINDS } from '../../../protocol/stored/members.js';
import type { MasterState } from '../../core/state.js';
import { isLeading, type LeadershipStatus } from '../leadership-status.js';
import { AGENT_PREFIX, type Candidate, type Membership, TOKEN_MS } from './membership.js';

export interface MemberRouteOptions {
  /** Null: the master has no authority of its own. */
  readonly membership: Membership | null;
  /** The `host:port` at which other machines reach the master. */
  readonly address: string;
  readonly state: MasterState;
  readonly access: Access;
  readonly leadershipStatus: () => LeadershipStatus;
}

const MAX_BODY_BYTES = 32 * 1024;
const MAX_HOSTS = 200;
const MAX_TOKEN_MS = 366 * 24 * 3600 * 1000;

const NAME = /^[a-z\d][\w.@-]{0,63}$/i;
const HOST = /^[\w-][\w.-]{0,252}$/;

const NO_AUTHORITY = 'This master has certificates of its own or an election, so it makes no tokens; use mete certs';
const ONLY_OPERATORS = '403 Forbidden. Only operators manage members, on the master or with their own credential';
const NO_TOKEN = 'it takes a token to join';

async function fieldsOf(exchange: Exchange): Promise<Fields> {
  const body = await readJson(exchange, MAX_BODY_BYTES);
  return isObject(body) ? body : {};
}

function publicKeyOf(text: unknown): KeyObject {
  const key = typeof text === 'string' ? orElse(() => createPublicKey(text), null) : null;
  if (key?.asymmetricKeyDetails?.namedCurve === 'prime256v1') return key;
  throw invalid('public_key', undefined, 'it is not a key of the curve P-256', 'send one in PEM');
}

/**
 * Other programs than mete check only the name in a certificate. So an agent gets none of the master's names, unless it
 * runs on the master's machine.
 */
function candidateOf({ kind, public_key: key, hostname, hosts }: Fields, taken: readonly string[]): Candidate {
  const isHost = (host: unknown): host is string => typeof host === 'string' && (isIP(host) !== 0 || HOST.test(host));
  const isTaken = (host: string): boolean => taken.some((name) => name.toLowerCase() === host.toLowerCase());
  const wanted = (Array.isArray(hosts) ? hosts : []).filter(isHost).slice(0, MAX_HOSTS);
  return {
    kind: kind === 'agent' ? 'agent' : 'client',
    publicKey: publicKeyOf(key),
    hostname: isHost(hostname) ? hostname : '',
    hosts: wanted.filter((host) => !isReservedName(host) && !isTaken(host)),
  };
}

async function join(exchange: Exchange, membership: Membership, { access, state }: MemberRouteOptions): Promise<void> {
  const { certificate, local } = exchange.request;
  const fields = await fieldsOf(exchange);
  const candidate = candidateOf(fields, local === undefined ? membership.authority.hosts : []);
  const admit = (): Promise<JoinJson | string> | JoinJson | string => {
    if (typeof fields['secret'] === 'string') return membership.join(fields['secret'], candidate);
    if (certificate !== undefined) return membership.renew(certificate, candidate);
    return local?.isOperator === true && !state.settings.authenticateAgents
      ? membership.certifyAgent(candidate)
      : NO_TOKEN;
  };

  const joined = await admit();
  const outcome = typeof joined === 'string' ? { reason: joined } : { name: joined.name, kind: joined.kind };
  const details = { hostname: candidate.hostname, ...outcome };
  const isOfMember = fields['secret'] !== undefined || certificate !== undefined;
  if (isOfMember)
    access.audit.answered(exchange.request, 'name' in outcome ? 'ok' : 'denied', { action: 'JOIN', details });
  if (typeof joined === 'string') respondText(exchange, 401, joined);
  else respondJson(exchange, joined);
}

function nameIn({ name }: Fields): string {
  if (typeof name !== 'string' || !NAME.test(name)) {
    throw invalid('name', name, 'it is not a name', 'use up to 64 letters, digits and . _ @ -');
  }
  if (!name.startsWith(AGENT_PREFIX) && name !== 'master') return name;
  throw invalid('name', name, 'it is reserved for machines', 'choose another one; mete invite --agent admits machines');
}

async function invite(
  exchange: Exchange,
  membership: Membership,
  { access, address, state }: MemberRouteOptions,
): Promise<void> {
  const fields = await fieldsOf(exchange);
  const { ttl_seconds: seconds = TOKEN_MS / 1000 } = fields;
  const kind = MEMBER_KINDS.find((known) => known === (fields['kind'] ?? 'user'));
  if (kind === undefined) throw invalid('kind', fields['kind'], 'it is unknown', `use ${MEMBER_KINDS.join(', ')}`);
  if (typeof seconds !== 'number' || !(seconds > 0 && seconds * 1000 <= MAX_TOKEN_MS)) {
    throw invalid('ttl', seconds, 'a token lasts for at most a year', 'give a shorter time');
  }
  if (
    (kind === 'operator' || kind === 'reader') &&
    state.authorizer !== null &&
    state.authorizer.members === undefined
  ) {
    throw invalid(
      'kind',
      kind,
      'the ACL file says what each principal may do',
      'invite a user, and name it in the ACLs',
    );
  }

  const name = kind === 'agent' ? undefined : nameIn(fields);
  const token = await membership.invite(kind, name, seconds * 1000);
  access.audit.answered(exchange.request, 'ok', { action: 'INVITE', details: { kind, name } });
  const json: InvitationJson = { token, address, expires_time: Date.now() / 1000 + seconds };
  respondJson(exchange, json, 200, { 'cache-control': 'no-store' });
}

function list(exchange: Exchange, { members, invitations }: Membership): void {
  const joined = members.map(({ name, kind, hostname, joinedMs, barred }): MemberJson => {
    return { name, kind, state: barred === undefined ? 'admitted' : 'removed', hostname, time: joinedMs / 1000 };
  });
  const invited = invitations.map(({ name = '*', kind, expiresMs }): MemberJson => {
    return { name, kind, state: 'invited', hostname: null, time: expiresMs / 1000 };
  });
  respondJson(exchange, { members: [...joined, ...invited] });
}

async function revoke(
  exchange: Exchange,
  membership: Membership,
  { access }: MemberRouteOptions,
  name: string,
): Promise<void> {
  if (!(await membership.revoke(name))) {
    const detail = { reason: 'there is no such member', hint: 'mete members lists them' };
    throw new MeteError('NOT_FOUND', { field: 'name', value: name, ...detail });
  }
  access.audit.answered(exchange.request, 'ok', { action: 'REVOKE', details: { name } });
  respondJson(exchange, {});
}

/** A session or a job must not give itself lasting rights. Who has the master's socket could also read its authority. */
function mayManage(exchange: Exchange, { access, state }: MemberRouteOptions): boolean {
  const principal = authenticatePrincipal(access, exchange, 'readwrite');
  if (principal === REFUSED) return false;

  const { by } = access.identityOf(exchange.request);
  const { members, operators = members?.operators } = state.authorizer?.acls ?? {};
  const isOwn = by === 'password' || by === 'certificate';
  if (by === 'socket' || (isOwn && operators?.includes(principal ?? '') === true)) return true;
  access.audit.answered(exchange.request, 'denied', { action: 'MANAGE_MEMBERS' });
  respondText(exchange, 403, ONLY_OPERATORS);
  return false;
}

export function memberRoutes(options: MemberRouteOptions): Route[] {
  const { membership, leadershipStatus } = options;
  type Handle = (exchange: Exchange, membership: Membership, options: MemberRouteOptions, name: string) => unknown;
  const route = (method: string, path: string, handle: Handle): Route => ({
    method,
    path,
    async handle(exchange, { name = '' }) {
      if ((handle !== join && !mayManage(exchange, options)) || !isLeading(exchange, leadershipStatus())) return;
      if (membership === null) respondText(exchange, 404, NO_AUTHORITY);
      else await handle(exchange, membership, options, name);
    },
  });
  return [
    route('POST', '/join', join),
    route('POST', '/invitations', invite),
    route('GET', '/members', list),
    route('POST', '/members/:name/revoke', revoke),
  ];
}
