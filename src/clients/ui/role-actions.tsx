/** The dialogs that set the weight and the quota of a role: the requests of `mete weight` and `mete quota`. */
import { Fragment, type JSX } from 'preact';
import type { ResourceMap, RoleJson } from '../../protocol/master-responses.js';
import { operate } from './actions.jsx';
import { ConfirmButton, Field, useInitial } from './confirm.jsx';
import { kindName } from './format.js';
import { requestJson } from './http-client.js';

const KINDS = ['cpus', 'mem', 'disk', 'gpus'];
const SIDES = ['guarantee', 'limit'] as const;
type Side = (typeof SIDES)[number];
type Quota = Readonly<Record<Side, ResourceMap>>;
const UNITS: Readonly<Record<string, string>> = { mem: ' (MB)', disk: ' (MB)' };

/** `quota` is absent if the dialog asks for the role. A hidden field keeps what each input showed at first. */
function QuotaFields(props: { readonly quota: Quota | undefined }): JSX.Element {
  const quota = useInitial(props.quota);
  const kinds = [...new Set([...KINDS, ...SIDES.flatMap((side) => Object.keys(quota?.[side] ?? {}))])];
  return (
    <div class="quota">
      <span />
      <span aria-hidden="true">Guarantee</span>
      <span aria-hidden="true">Limit</span>
      {kinds.map((kind) => (
        <Fragment key={kind}>
          <span>{`${kindName(kind)}${UNITS[kind] ?? ''}`}</span>
          {SIDES.map((side) => (
            <Fragment key={side}>
              <input
                name={`${side} ${kind}`}
                aria-label={`${kindName(kind)} ${side}`}
                type="number"
                min="0"
                step="any"
                placeholder={quota === undefined ? 'as is' : 'none'}
                defaultValue={String(quota?.[side][kind] ?? '')}
              />
              <input type="hidden" name={`shown ${side} ${kind}`} value={String(quota?.[side][kind] ?? '')} />
            </Fragment>
          ))}
        </Fragment>
      ))}
    </div>
  );
}

/** One side of the present quota with the amounts that the user has entered or cleared, as the operator API takes it. */
function changedAmounts(present: ResourceMap, fields: FormData, side: Side): Record<string, { value: number }> {
  const amounts = new Map(Object.entries(present));
  for (const [field, text] of fields) {
    if (!field.startsWith(`${side} `) || text === fields.get(`shown ${field}`)) continue;
    const kind = field.slice(side.length + 1);
    if (text === '') amounts.delete(kind);
    else amounts.set(kind, Number(text));
  }
  return Object.fromEntries([...amounts].map(([kind, value]) => [kind, { value: Number(value) }]));
}

/** The call replaces the whole quota, so the amounts that stay are read just before. Throws RequestError. */
async function setQuota(role: string, fields: FormData): Promise<void> {
  const { roles } = await requestJson<{ roles: readonly RoleJson[] }>('roles');
  const present = roles.find(({ name }) => name === role)?.quota;
  const [guarantees, limits] = SIDES.map((side) => changedAmounts(present?.[side] ?? {}, fields, side));
  await operate('UPDATE_QUOTA', { force: fields.has('force'), quota_configs: [{ role, guarantees, limits }] });
}

/** Weight and quota of a role; without one, of a role that the dialog asks for. */
export function RoleActions({ role }: { readonly role?: RoleJson }): JSX.Element {
  const of = role === undefined ? 'a role' : `role ${role.name}`;
  const nameIn = (fields: FormData): string => role?.name ?? (fields.get('role') as string).trim();
  const setWeight = (fields: FormData): Promise<void> =>
    operate('UPDATE_WEIGHTS', { weight_infos: [{ role: nameIn(fields), weight: Number(fields.get('weight')) }] });
  const roleField = role === undefined ? <Field label="Role" name="role" required /> : null;
  return (
    <p class="actions">
      <ConfirmButton name="Set weight" question={`Weight of ${of}`} run={setWeight}>
        {roleField}
        <label class="field">
          Weight
          <input name="weight" type="number" min="0" step="any" required defaultValue={String(role?.weight ?? 1)} />
        </label>
        <p>A role with weight 2 gets twice the share of a role with weight 1. Current offers are rescinded.</p>
      </ConfirmButton>
      <ConfirmButton name="Set quota" question={`Quota of ${of}`} run={(fields) => setQuota(nameIn(fields), fields)}>
        {roleField}
        <QuotaFields quota={role?.quota} />
        {role === undefined ? <p class="soft">To remove an amount, clear it on the page of its role.</p> : null}
        <label>
          <input name="force" type="checkbox" /> Force: accept guarantees above the capacity of the cluster, and limits
          below current consumption
        </label>
      </ConfirmButton>
    </p>
  );
}
