/** The commands with which operators manage members, and with which a member opens the web UI. */
import { invalid } from '../../../base/errors.js';
import { agentCommand, type InvitationJson, type MemberJson } from '../../../protocol/join.js';
import { type ChangeFlags, reportChanges } from '../changes.js';
import { type ClientFlags, clientOf, type ShowFlags } from '../client-flags.js';
import type { CommandContext } from '../context.js';
import type { MasterClient } from '../master-client.js';
import { printTable } from '../table.js';

export interface InviteFlags extends ShowFlags {
  readonly agent?: boolean;
  readonly operator?: boolean;
  readonly reader?: boolean;
  readonly ttl?: number;
}

const printTime = (seconds: number): string => new Date(seconds * 1000).toISOString().replace(/:\d\d\.\d+/, '');

export async function invite(name: string | undefined, flags: InviteFlags, context: CommandContext): Promise<void> {
  const kind = (['agent', 'operator', 'reader'] as const).find((flag) => flags[flag] === true) ?? 'user';
  if ((kind === 'agent') !== (name === undefined)) {
    const reason = name === undefined ? 'it is missing' : 'a token for agents has no name';
    throw invalid('name', name, reason, 'run mete invite NAME, or mete invite --agent');
  }

  const body = { kind, name, ttl_seconds: flags.ttl === undefined ? undefined : flags.ttl / 1000 };
  const invitation = (await clientOf(flags, context)('/invitations', body)) as InvitationJson;
  if (flags.json === true) return context.out(JSON.stringify(invitation, null, 2));

  const { address, token, expires_time: end } = invitation;
  context.err(
    name === undefined
      ? `Run this on each machine, before ${printTime(end)}:`
      : `${name} runs this once, before ${printTime(end)}:`,
  );
  context.out(name === undefined ? agentCommand(address, token) : `mete join ${address} ${token}`);
}

async function readMembers(request: MasterClient): Promise<readonly MemberJson[]> {
  return ((await request('/members')) as { readonly members: readonly MemberJson[] }).members;
}

export async function listMembers(flags: ShowFlags, context: CommandContext): Promise<void> {
  const members = await readMembers(clientOf(flags, context));
  if (flags.json === true) return context.out(JSON.stringify(members, null, 2));

  const rows = members.map(({ name, kind, state, hostname, time }) => [
    name,
    kind,
    state,
    hostname ?? '',
    printTime(time),
  ]);
  context.out(printTable(['NAME', 'KIND', 'STATE', 'MACHINE', 'JOINED/EXPIRES'], rows, context.terminal));
}

export async function revoke(texts: readonly string[], flags: ChangeFlags, context: CommandContext): Promise<void> {
  const request = clientOf(flags, context);
  const members = await readMembers(request);
  const namesOf = (text: string): string[] => {
    const agents = members.filter(
      ({ kind, state, hostname }) => kind === 'agent' && state === 'admitted' && hostname === text,
    );
    if (members.some(({ name }) => name === text) || agents.length === 0) return [text];
    if (agents.length === 1) return [agents[0]!.name];
    throw invalid('name', text, `${agents.length} agents have this hostname`, 'give their names from mete members');
  };

  await reportChanges(flags, context, async (report) => {
    for (const name of texts.flatMap(namesOf)) {
      await request(`/members/${encodeURIComponent(name)}/revoke`, {});
      const isAgent = members.some((member) => member.name === name && member.kind === 'agent');
      const rest = isAgent ? 'all tokens for agents have ended' : 'their jobs start no more instances';
      report(`revoked ${name}; ${rest}`, { action: 'revoke', kind: 'member', name });
    }
  });
}

export async function printSignInLink(flags: ClientFlags, context: CommandContext): Promise<void> {
  const { url } = (await clientOf(flags, context)('/session/links', {})) as { readonly url: string };
  context.err('Open this link within 5 minutes. It works once:');
  context.out(url);
}
