/** Lists, shows, sets, uses and removes contexts. Passwords in the URLs of masters are hidden. */
import { resolve } from 'node:path';
import { defined } from '../../../base/defined.js';
import { DEFAULT_MASTER } from '../../../base/mesos-defaults.js';
import { hidePassword } from '../../../base/url-passwords.js';
import { MASTERS } from '../../../daemon/settings/cluster-types.js';
import {
  changeContexts,
  contextNamed,
  contextsPath,
  readContexts,
  type SavedContext,
} from '../../../daemon/settings/saved-contexts.js';
import { credentialOfClient } from '../../../platform/settings/credentials.js';
import { tlsOfClient } from '../../../daemon/settings/tls-settings.js';
import { rejectValue } from '../../../platform/settings/setting.js';
import { PATH, TEXT } from '../../../platform/settings/value-types.js';
import { type ChangeFlags, reportChanges } from '../changes.js';
import { contextOf, type ShowFlags } from '../client-flags.js';
import type { CommandContext } from '../context.js';
import { factLines } from '../object-text.js';
import { printTable } from '../table.js';
import type { ChosenContext } from './choose-cluster.js';

export interface SetFlags extends ChangeFlags {
  readonly use?: boolean;
}

function shown(context: SavedContext): SavedContext {
  return { ...context, master: hidePassword(context.master) };
}

export function listContexts({ json }: ShowFlags, { environment, out, terminal }: CommandContext): void {
  const { current, contexts } = readContexts(environment);
  const list = [...contexts].map(([name, context]) => ({ name, current: name === current, ...shown(context) }));
  if (json === true) return out(JSON.stringify(list, null, 2));
  const rows = list.map(({ name, current: isCurrent, master, principal, secretFile, credential }) => {
    return [isCurrent ? '*' : '', name, master, principal ?? credential ?? secretFile ?? ''];
  });
  out(printTable(['CURRENT', 'NAME', 'MASTER', 'CREDENTIAL'], rows, terminal));
}

/** Without a name, the cluster of commands without `--master`, and what selects it. */
export function showContext(name: string | undefined, { json }: ShowFlags, context: CommandContext): void {
  const { environment, out, terminal } = context;
  const saved = readContexts(environment);
  const {
    name: found,
    selectedBy,
    ...fields
  }: Partial<ChosenContext> = name === undefined
    ? (contextOf({}, context) ?? withoutContext(environment))
    : { name, ...contextNamed(saved, name) };
  const master = hidePassword(fields.master ?? '');
  if (json === true) return out(JSON.stringify({ name: found, ...fields, master, selectedBy }, null, 2));
  out(
    factLines(
      [
        ['Context', found ?? 'none'],
        ['Master', master],
        ['Principal', fields.principal],
        ['Secret file', fields.secretFile],
        ['Credential', fields.credential],
        ['CA', fields.tlsCa],
        ['Certificate', fields.tlsCert],
        ['Selected by', selectedBy],
        ['File', contextsPath(environment) ?? ''],
      ],
      terminal,
    ),
  );
}

function withoutContext({ METE_MASTER: master = '' }: CommandContext['environment']): Partial<ChosenContext> {
  return master === '' ? { master: DEFAULT_MASTER, selectedBy: 'default' } : { master, selectedBy: 'METE_MASTER' };
}

/** Warns that a variable hides the context in use. */
function warnIfHidden({ environment, err }: CommandContext): void {
  const variable = ['METE_MASTER', 'METE_CONTEXT'].find((name) => (environment[name] ?? '') !== '');
  if (variable !== undefined) err(`mete: warning: ${variable} is set and takes precedence; unset ${variable}`);
}

export async function useContext(name: string, flags: ChangeFlags, context: CommandContext): Promise<void> {
  const { after } = await changeContexts(context.environment, (saved) => {
    contextNamed(saved, name);
    return { ...saved, current: name };
  });
  const { master } = shown(contextNamed(after, name));
  warnIfHidden(context);
  await reportChanges(flags, context, (report) => {
    report(`using context ${name}: ${master}`, { action: 'use', kind: 'context', name, master });
  });
}

/** The fields of a context from flags, with absolute paths. A new credential replaces the other form of it. */
function fieldsOf(name: string, before: SavedContext | undefined, flags: SetFlags): SavedContext {
  const path = (text: string | undefined, flag: string): string | undefined =>
    text === undefined ? undefined : resolve(PATH.read(text, flag));
  const master = flags.master ?? before?.master;
  if (master === undefined) {
    return rejectValue('--master', undefined, `context ${name} is new and has no master`, 'add --master HOST:PORT');
  }
  MASTERS.read(master, '--master');
  const credential = path(flags.credential, '--credential');
  const secretFile = path(flags.secretFile, '--secret-file');
  const principal = flags.principal === undefined ? undefined : TEXT.read(flags.principal, '--principal');
  const { principal: knownPrincipal, secretFile: knownFile, credential: knownCredential } = before ?? {};
  if (credential !== undefined && (secretFile ?? principal) !== undefined) {
    const hint = 'give either --credential, or --principal and --secret-file';
    return rejectValue('--credential', credential, 'another credential is given, too', hint);
  }
  const certificates = defined({
    tlsCa: path(flags.tlsCa, '--tls-ca') ?? before?.tlsCa,
    tlsCert: path(flags.tlsCert, '--tls-cert') ?? before?.tlsCert,
    tlsKey: path(flags.tlsKey, '--tls-key') ?? before?.tlsKey,
  });
  if (credential !== undefined) return { master, credential, ...certificates };
  const pair = { principal: principal ?? knownPrincipal, secretFile: secretFile ?? knownFile };
  const isPair = (principal ?? secretFile) !== undefined;
  return { master, ...defined({ ...pair, ...(isPair ? {} : { credential: knownCredential }) }), ...certificates };
}

/** Throws MeteError INVALID_ARGUMENT. */
export function checkContextName(name: string): void {
  if (!/^[\p{L}\p{N}][\p{L}\p{N}.:/@_-]*$/u.test(name)) {
    rejectValue('context', name, 'it is not a name', 'use letters, digits and . : / @ _ -');
  }
}

export async function setContext(name: string, flags: SetFlags, context: CommandContext): Promise<void> {
  const { environment, err } = context;
  checkContextName(name);
  const { before, after } = await changeContexts(environment, (saved) => {
    const fields = fieldsOf(name, saved.contexts.get(name), flags);
    // Rejects files that cannot be used.
    credentialOfClient(fields, (text) => err(`mete: ${text}`));
    tlsOfClient({ ...fields, master: MASTERS.read(fields.master, '--master') }, {}, (text) => err(`mete: ${text}`));
    const current = flags.use === true ? name : (saved.current ?? name);
    return { current, contexts: new Map(saved.contexts).set(name, fields) };
  });
  const isCurrent = after.current === name;
  const fields = shown(contextNamed(after, name));
  if (isCurrent) warnIfHidden(context);
  await reportChanges(flags, context, (report) => {
    const { master } = fields;
    const verb = before.contexts.has(name) ? 'changed' : 'saved';
    const change = { action: 'set', kind: 'context', name, ...fields, current: isCurrent };
    report(`${verb} context ${name}: ${master}${isCurrent ? ' (in use)' : ''}`, change);
  });
}

export async function removeContexts(
  names: readonly string[],
  flags: ChangeFlags,
  context: CommandContext,
): Promise<void> {
  const { before, after } = await changeContexts(context.environment, (saved) => {
    for (const name of names) contextNamed(saved, name);
    const contexts = new Map([...saved.contexts].filter(([name]) => !names.includes(name)));
    const isUsed = saved.current !== null && names.includes(saved.current);
    return { current: isUsed ? null : saved.current, contexts };
  });
  if (before.current !== after.current && after.contexts.size > 0) {
    context.err('mete: no context is in use now; choose one with mete context use');
  }
  await reportChanges(flags, context, (report) => {
    for (const name of names) report(`removed context ${name}`, { action: 'remove', kind: 'context', name });
  });
}
