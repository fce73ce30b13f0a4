/** `mete quota` and `mete weight`: shares of roles. Amounts of mem and disk are in MB. */
import { invalid, MeteError } from '../../../base/errors.js';
import { resourceText } from '../../columns/column.js';
import type { RoleJson } from '../../../protocol/master-responses.js';
import { type ChangeFlags, reportChanges } from '../changes.js';
import { clientOf, type ShowFlags } from '../client-flags.js';
import type { CommandContext } from '../context.js';
import { findObject } from '../lookup/find-object.js';
import { readAgents, readRoles } from '../lookup/list-objects.js';
import type { MasterClient } from '../master-client.js';
import { operatorCall } from '../operator-call.js';
import { printableCell, printTable } from '../table.js';

type Amounts = Readonly<Record<string, number>>;

export interface QuotaFlags extends ChangeFlags {
  readonly guarantee?: Amounts;
  readonly limit?: Amounts;
  readonly force?: boolean;
}

interface Quota {
  readonly guarantee: Amounts;
  readonly limit: Amounts;
}

const NO_QUOTA: Quota = { guarantee: {}, limit: {} };

/** `cpus:0` is a limit, so zero amounts are printed. */
function amountText(amounts: Readonly<Record<string, unknown>>): string {
  return (
    Object.entries(amounts)
      .map(([name, amount]) => `${name}:${String(amount)}`)
      .join('; ') || 'none'
  );
}

function quotaText({ guarantee, limit }: Quota): string {
  return `guarantee ${amountText(guarantee)}, limit ${amountText(limit)}`;
}

/** The roles with a quota, or one role. */
export async function showQuota(text: string | undefined, flags: ShowFlags, context: CommandContext): Promise<void> {
  const request = clientOf(flags, context);
  const hasQuota = ({ quota }: RoleJson): boolean =>
    Object.keys(quota.guarantee).length + Object.keys(quota.limit).length > 0;
  const roles =
    text === undefined
      ? (await readRoles(request)).filter(hasQuota)
      : [(await findObject(request, ['role'], text)).record];
  if (flags.json === true) {
    const quotas = roles.map(({ name, quota }) => ({ role: name, ...quota }));
    return context.out(JSON.stringify(quotas, null, 2));
  }
  const rows = roles.map(({ name, quota }) => {
    return [name, amountText(quota.guarantee), amountText(quota.limit), resourceText(quota.consumed)];
  });
  context.out(printTable(['ROLE', 'GUARANTEE', 'LIMIT', 'CONSUMED'], rows, context.terminal));
}

async function updateQuota(
  request: MasterClient,
  role: string,
  { guarantee, limit }: Quota,
  force: boolean,
): Promise<void> {
  const wrapped = (amounts: Amounts): Record<string, { readonly value: number }> =>
    Object.fromEntries(Object.entries(amounts).map(([name, value]) => [name, { value }]));
  const config = { role, guarantees: wrapped(guarantee), limits: wrapped(limit) };
  await operatorCall(request, 'UPDATE_QUOTA', { force, quota_configs: [config] });
}

/** The resources that every cluster may have. */
const USUAL: ReadonlySet<string> = new Set(['cpus', 'gpus', 'mem', 'disk']);

/** Rejects a resource that no agent has, such as `cpu`: its quota would have no effect. */
async function checkNames(request: MasterClient, { guarantee = {}, limit = {} }: QuotaFlags): Promise<void> {
  const names = Object.keys({ ...guarantee, ...limit }).filter((name) => !USUAL.has(name));
  if (names.length === 0) return;
  const agents = await readAgents(request);
  const known = new Set([...USUAL, ...agents.flatMap(({ resources }) => Object.keys(resources))]);
  const unknown = names.find((name) => !known.has(name));
  if (unknown === undefined) return;
  const reason = 'no agent has this resource';
  throw invalid('resource', unknown, reason, `use one of ${[...known].join(', ')}, or add --force`);
}

/** Sets guarantee, limit or both; the other one stays. The role may be new. */
export async function setQuota(role: string, flags: QuotaFlags, context: CommandContext): Promise<void> {
  if (flags.guarantee === undefined && flags.limit === undefined) {
    throw invalid('quota', role, 'it has no amounts', "add --guarantee 'cpus:4;mem:2048', --limit, or both");
  }
  const request = clientOf(flags, context);
  if (flags.force !== true) await checkNames(request, flags);
  const known = (await readRoles(request)).find(({ name }) => name === role);
  const before = (known?.quota ?? NO_QUOTA) as Quota;
  const after: Quota = { guarantee: flags.guarantee ?? before.guarantee, limit: flags.limit ?? before.limit };
  const change = printableCell(`quota of role ${role}: ${quotaText(after)} (before: ${quotaText(before)})`);
  if (known === undefined) context.err(`mete: role ${printableCell(role)} has no frameworks, weight or quota yet`);
  await reportChanges(flags, context, async (report) => {
    if (flags.dryRun !== true) await updateQuota(request, role, after, flags.force === true);
    const verb = flags.dryRun === true ? 'would set' : 'set';
    report(`${verb} the ${change}`, { action: 'set', kind: 'quota', role, ...after });
  });
}

/** The role must be named in full: a part of a name could select the quota of another role. */
export async function removeQuota(role: string, flags: ChangeFlags, context: CommandContext): Promise<void> {
  const request = clientOf(flags, context);
  const known = (await readRoles(request)).find(({ name }) => name === role);
  if (known === undefined) {
    const detail = { field: 'role', value: role, reason: 'there is no such role', hint: 'mete quota lists the quotas' };
    throw new MeteError('NOT_FOUND', detail);
  }
  const change = printableCell(`quota of role ${role} (${quotaText(known.quota as Quota)})`);
  await reportChanges(flags, context, async (report) => {
    if (flags.dryRun !== true) await updateQuota(request, role, NO_QUOTA, false);
    const verb = flags.dryRun === true ? 'would remove' : 'removed';
    report(`${verb} the ${change}`, { action: 'remove', kind: 'quota', role });
  });
}

/** The weights of all roles, or of one. */
export async function showWeights(text: string | undefined, flags: ShowFlags, context: CommandContext): Promise<void> {
  const request = clientOf(flags, context);
  const found = text === undefined ? await readRoles(request) : [(await findObject(request, ['role'], text)).record];
  const roles = found.map(({ name, weight }) => ({ role: name, weight }));
  if (flags.json === true) return context.out(JSON.stringify(roles, null, 2));
  const rows = roles.map(({ role, weight }) => [role, String(weight)]);
  context.out(printTable(['ROLE', 'WEIGHT'], rows, context.terminal));
}

export async function setWeight(
  role: string,
  weight: number,
  flags: ChangeFlags,
  context: CommandContext,
): Promise<void> {
  const request = clientOf(flags, context);
  const before = (await readRoles(request)).find(({ name }) => name === role)?.weight ?? 1;
  const change = printableCell(`weight of role ${role}: ${weight} (before: ${before})`);
  await reportChanges(flags, context, async (report) => {
    if (flags.dryRun !== true) await operatorCall(request, 'UPDATE_WEIGHTS', { weight_infos: [{ role, weight }] });
    const verb = flags.dryRun === true ? 'would set' : 'set';
    report(`${verb} the ${change}`, { action: 'set', kind: 'weight', role, weight });
  });
}
