/**
 * The cluster of a command: the master in flags, else in environment variables, else in a context, else that of the
 * job which runs the command, else the default one. The credential of a context is sent only to the master of that context.
 */
import { accessSync, constants } from 'node:fs';
import { MeteError } from '../../../base/errors.js';
import { orElse } from '../../../base/or-else.js';
import { MASTERS } from '../../../daemon/settings/cluster-types.js';
import type { MasterLocator } from '../../../base/ensemble-url.js';
import { isTaskAuthority, masterOfJob } from '../../../daemon/settings/job-access.js';
import {
  contextNamed,
  contextsPath,
  readContexts,
  type SavedContext,
} from '../../../daemon/settings/saved-contexts.js';

type Environment = Readonly<Record<string, string | undefined>>;

export interface ClusterFlags {
  readonly master?: unknown;
  readonly context?: unknown;
}

/** A context and where its name comes from. */
export interface ChosenContext extends SavedContext {
  readonly name: string;
  /** The flag, variable or command that selects it. */
  readonly selectedBy: string;
}

/** A job inherits the variables of its submitter, whose contexts may be on another machine, or of another account. */
function lacksContexts(environment: Environment): boolean {
  const read = (): void => accessSync(contextsPath(environment) ?? '', constants.R_OK);
  return masterOfJob(environment) !== undefined && orElse(read, null) === null;
}

/**
 * The context that applies; null if the master is given in another way, or there is no context. `hasMaster`: whether
 * a variable, or a file of settings, names the master. Throws MeteError.
 */
export function chooseContext(flags: ClusterFlags, environment: Environment, hasMaster: boolean): ChosenContext | null {
  const { context } = flags;
  if (flags.master !== undefined) {
    if (context === undefined) return null;
    const detail = { field: '--context', value: context, reason: '--master names another cluster' };
    throw new MeteError('INVALID_ARGUMENT', { ...detail, hint: 'use only one of these flags' });
  }
  if (context === undefined && (hasMaster || lacksContexts(environment))) return null;
  const saved = readContexts(environment);
  const variable = environment['METE_CONTEXT'] ?? '';
  const [name, selectedBy] =
    typeof context === 'string'
      ? [context, '--context']
      : variable === ''
        ? [saved.current, 'mete context use']
        : [variable, 'METE_CONTEXT'];
  return name === null ? null : { name, selectedBy, ...contextNamed(saved, name, selectedBy) };
}

interface ClusterSettings extends Certificates {
  readonly master?: MasterLocator | undefined;
  readonly principal?: string | undefined;
  readonly secretFile?: string | undefined;
  readonly credential?: string | undefined;
}

/** Whether a flag, variable or file of settings names a part of a credential. A context adds no parts to it. */
export function hasCredential({ principal, secretFile, credential }: Omit<ClusterSettings, 'master'>): boolean {
  return (principal ?? secretFile ?? credential) !== undefined;
}

interface Certificates {
  readonly tlsCa?: string | undefined;
  readonly tlsCert?: string | undefined;
  readonly tlsKey?: string | undefined;
}

/** Settings with the certificates of a context, unless the user names some. `--tls-verify` applies to both. */
export function withCertificates<C extends Certificates>(
  config: C,
  context: Certificates,
  environment: Environment,
): C {
  const { tlsCa = config.tlsCa, tlsCert, tlsKey } = context;
  const ownCa = isTaskAuthority(config.tlsCa, environment) ? undefined : config.tlsCa;
  const hasOwn = (ownCa ?? config.tlsCert ?? config.tlsKey) !== undefined;
  return hasOwn ? config : { ...config, tlsCa, tlsCert, tlsKey };
}

/** Settings with the master and credential of the context that applies. Throws MeteError. */
export function inContext<C extends ClusterSettings>(config: C, flags: ClusterFlags, environment: Environment): C {
  const chosen = chooseContext(flags, environment, config.master !== undefined);
  if (chosen === null) {
    const ofJob = config.master === undefined ? masterOfJob(environment) : undefined;
    return ofJob === undefined ? config : { ...config, master: MASTERS.read(ofJob, 'METE_LEADER') };
  }

  const { name, master, principal, secretFile, credential } = chosen;
  const own = hasCredential(config) ? {} : { principal, secretFile, credential };
  return { ...withCertificates(config, chosen, environment), ...own, master: MASTERS.read(master, `context ${name}`) };
}
