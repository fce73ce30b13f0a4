/** The flags with which a command finds the master and authenticates. */
import type { Command } from 'commander';
import { DEFAULT_MASTER } from '../../base/mesos-defaults.js';
import { CLIENT_ACCESS } from '../../daemon/settings/access-settings.js';
import type { MasterLocator } from '../../base/ensemble-url.js';
import { MASTERS } from '../../daemon/settings/cluster-types.js';
import { loadConfig } from '../../daemon/settings/config.js';
import { jobCredential, masterOfJob } from '../../daemon/settings/job-access.js';
import type { SavedContext } from '../../daemon/settings/saved-contexts.js';
import type { AgentAccess } from '../../framework/task/shell/agent-reader.js';
import { credentialOfClient, type PrincipalSecret } from '../../platform/settings/credentials.js';
import { TLS_SETTINGS, tlsOfClient } from '../../daemon/settings/tls-settings.js';
import type { TlsIdentity } from '../../platform/tls/tls.js';
import type { CommandContext } from './context.js';
import { type ChosenContext, chooseContext, hasCredential, withCertificates } from './contexts/choose-cluster.js';
import { clientFor, type MasterClient } from './master-client.js';
import { configOf } from './settings-flags.js';

export interface ClientFlags extends Partial<SavedContext> {
  readonly context?: string;
  readonly tlsVerify?: string;
}

/** Of commands that print data of a cluster. */
export interface ShowFlags extends ClientFlags {
  readonly json?: boolean;
}

/** `--context NAME`, for commands with `--master`. */
export const CONTEXT_FLAG = [
  '--context <name>',
  'cluster saved with mete context set (default: $METE_CONTEXT, or the current one)',
] as const;

export function withClientFlags(command: Command): Command {
  const found = command
    .option(
      '--master <host:port|https://…|zk://…|etcd://…>',
      `address of the master or its election servers (default: $METE_MASTER, the context, or ${DEFAULT_MASTER})`,
    )
    .option(...CONTEXT_FLAG);
  return withAccessFlags(found);
}

/** The flags with which a command authenticates and connects with TLS. */
export function withAccessFlags(command: Command): Command {
  const named = command
    .option('--principal <name>', 'principal to authenticate as ($METE_PRINCIPAL)')
    .option('--secret-file <path>', 'file with the secret of the principal ($METE_SECRET_FILE)')
    .option('--credential <path>', 'file with principal and secret ($METE_CREDENTIAL)');
  return withTlsFlags(named);
}

/** The flags with which a command connects with TLS. */
export function withTlsFlags(command: Command): Command {
  return command
    .option('--tls-ca <path>', 'connect with TLS and trust these certificate authorities ($METE_TLS_CA)')
    .option('--tls-cert <path>', 'client certificate ($METE_TLS_CERT)')
    .option('--tls-key <path>', 'private key of the client certificate ($METE_TLS_KEY)')
    .option('--tls-verify <server|none>', 'none: accept every certificate, which is insecure ($METE_TLS_VERIFY)');
}

/** Warnings that commands have printed. They read the same files for the master and for its agents. */
const printed = new WeakMap<CommandContext, Set<string>>();

function warnOnce(context: CommandContext, text: string): void {
  const texts = printed.get(context) ?? new Set<string>();
  if (!texts.has(text)) context.err(`mete: ${text}`);
  printed.set(context, texts.add(text));
}

/** The context that applies to a command; null without one. Throws MeteError. */
export function contextOf(flags: ClientFlags, { environment }: CommandContext): ChosenContext | null {
  return chooseContext(flags, environment, (environment['METE_MASTER'] ?? '') !== '');
}

/** The credential in flags, environment or context; null: none. Throws MeteError INVALID_ARGUMENT. */
export function credentialOf(flags: ClientFlags, context: CommandContext): PrincipalSecret | null {
  const { principal, secretFile, credential } = flags;
  const given = configOf(CLIENT_ACCESS, { principal, secretFile, credential }, context);
  const config = hasCredential(given) ? given : (contextOf(flags, context) ?? given);
  return credentialOfClient(config, (text) => warnOnce(context, text));
}

/** The masters in flags, environment or context. `flagName`: the flag with their address. Throws MeteError. */
function placeOf(flags: ClientFlags, context: CommandContext, flagName = '--master'): MasterLocator {
  const { environment } = context;
  const chosen = contextOf(flags, context);
  const given = chosen?.master ?? flags.master;
  const source = given === undefined ? 'METE_MASTER' : chosen === null ? flagName : `context ${chosen.name}`;
  return MASTERS.read((given ?? environment['METE_MASTER']) || (masterOfJob(environment) ?? DEFAULT_MASTER), source);
}

/** The certificates in flags, environment or context for a master; null: clear text. Throws MeteError. */
export function tlsOf(flags: ClientFlags, context: CommandContext, master?: MasterLocator): TlsIdentity | null {
  const { tlsCa, tlsCert, tlsKey, tlsVerify } = flags;
  const given = loadConfig(TLS_SETTINGS, { tlsCa, tlsCert, tlsKey, tlsVerify }, context.environment, undefined);
  const chosen = contextOf(flags, context);
  const config = chosen === null ? given : withCertificates(given, chosen, context.environment);
  const place = master ?? placeOf(flags, context);
  return tlsOfClient({ ...config, master: place }, context.environment, (text) => warnOnce(context, text));
}

/** How a command authenticates with the master and its agents. Throws MeteError INVALID_ARGUMENT. */
export function accessOf(flags: ClientFlags, context: CommandContext, place = placeOf(flags, context)): AgentAccess {
  const password = credentialOf(flags, context);
  const tls = tlsOf(flags, context, place);
  return { credential: password ?? jobCredential(place, tls, context.environment), tls };
}

/**
 * A client of the master in flags, environment or context. `flagName`: the flag with its address, for errors. Aborting
 * `cancel` ends its requests. Throws MeteError INVALID_ARGUMENT.
 */
export function clientOf(
  flags: ClientFlags,
  context: CommandContext,
  flagName = '--master',
  cancel?: AbortSignal,
  timeoutMs?: number,
): MasterClient {
  const chosen = contextOf(flags, context);
  const name = chosen === null ? flagName : `context ${chosen.name}`;
  const place = placeOf(flags, context, flagName);
  const { credential, tls } = accessOf(flags, context, place);
  return clientFor(place, credential, tls, name, cancel, timeoutMs);
}
