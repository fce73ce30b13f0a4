/** Page of all roles with weights, quotas and resources, sorted as a tree; page of a role with its frameworks. */
import type { FrameworkJson, OverviewJson, ResourceMap, RoleJson } from '../../protocol/master-responses.js';
import type { JSX } from 'preact';
import { ROLE_AMOUNTS, ROLE_COLUMNS, ROLE_LISTS, type RoleAmounts, type RoleRow } from '../columns/roles.js';
import { RoleActions } from './role-actions.jsx';
import { dominantShare, frameworkColumns } from './frameworks.jsx';
import { requestJson } from './http-client.js';
import { amount, amounts, kindName, percent } from './format.js';
import { FactList, Page } from './components.jsx';
import { usePageContext } from './context.js';
import { usePoll } from './poll.js';
import { link } from './route.js';
import { webColumns } from './shared-columns.jsx';
import { type Column, Table } from './table.jsx';
import { ErrorNotice, Pending } from './error-notice.jsx';
import { WhyPanel } from './why.jsx';

/** For unset values: an unset limit is not a limit of 0. */
const NONE = '–';

/** What cells show instead of an amount. */
const WITHOUT: Readonly<Partial<Record<RoleAmounts, string>>> = { guarantee: NONE, limit: NONE };

/** The resources of a role; each is a line in the cells of its row. */
function kindsOf(role: RoleRow): string[] {
  const all = Object.values(ROLE_AMOUNTS).flatMap((amountsOf) => Object.entries(amountsOf(role)));
  const kinds = all.filter(([, value]) => typeof value === 'number' && value > 0).map(([kind]) => kind);
  return [...new Set(['cpus', 'mem', ...kinds, ...Object.keys(ROLE_AMOUNTS.limit(role))])];
}

function Lines({ of: texts }: { readonly of: readonly string[] }): JSX.Element {
  return (
    <>
      {texts.map((text, i) => (
        <div key={i} class={text === NONE || text === '0' ? 'soft' : ''}>
          {text}
        </div>
      ))}
    </>
  );
}

function textOf(role: RoleRow, key: RoleAmounts, kind: string): string {
  const value: number | string | undefined = ROLE_AMOUNTS[key](role)[kind];
  return value === undefined ? (WITHOUT[key] ?? '0') : amount(Number(value), kind);
}

function amountsColumn(key: RoleAmounts): Column<RoleRow> {
  const { title, value } = ROLE_COLUMNS[key];
  const show = (role: RoleRow): JSX.Element => <Lines of={kindsOf(role).map((kind) => textOf(role, key, kind))} />;
  return { title, value, show, isNumber: true };
}

function ownName(name: string): JSX.Element {
  const own = name.lastIndexOf('/') + 1;
  return (
    <a href={link(['roles', name])}>
      <span class="soft">{name.slice(0, own)}</span>
      <b>{name.slice(own)}</b>
    </a>
  );
}

const COLUMNS: readonly Column<RoleJson>[] = [
  ...webColumns(ROLE_COLUMNS, ROLE_LISTS.web, {
    name: { show: ({ name }) => ownName(name) },
    weight: { show: ({ weight }) => String(weight), isNumber: true },
  }),
  { title: 'Resource', value: () => '', show: (role) => <Lines of={kindsOf(role).map(kindName)} /> },
  ...ROLE_LISTS.webAmounts.map(amountsColumn),
];

const WITH_USAGE: readonly Column<RoleJson>[] = [
  ...COLUMNS,
  ...webColumns(ROLE_COLUMNS, ['usage'], { usage: { show: ({ usage = 0 }) => percent(usage), isNumber: true } }),
];

/** Sorts each role before its children, and these before its next sibling. */
function inTree(roles: readonly RoleJson[]): RoleJson[] {
  const keyed = roles.map((role) => ({ role, key: role.name.replaceAll('/', '\0') }));
  return keyed.sort((a, b) => (a.key < b.key ? -1 : 1)).map(({ role }) => role);
}

/** The roles and what they hold; nothing unless there are several. */
export function RoleShares(): JSX.Element | null {
  const { data } = usePoll<{ roles: readonly RoleJson[] }>('roles', requestJson);
  if (data === null || data.roles.length < 2) return null;
  return <Table name="roles" title="Roles" rows={inTree(data.roles)} columns={COLUMNS} keyOf={({ name }) => name} />;
}

export function RolesPage(): JSX.Element {
  const { data, error } = usePoll<{ roles: readonly RoleJson[] }>('roles', requestJson);
  const hasUsage = data?.roles.some(({ usage }) => usage !== undefined) === true;
  return (
    <Page title="Roles" hasHeading={false}>
      <ErrorNotice error={error} />
      <Table
        title="Roles"
        rows={data === null ? null : inTree(data.roles)}
        error={error}
        columns={hasUsage ? WITH_USAGE : COLUMNS}
        keyOf={({ name }) => name}
        empty="No roles: there are no frameworks, weights, quotas or reservations."
      />
      <RoleActions />
    </Page>
  );
}

/** A framework may have several roles; only what it has in this one counts. */
function frameworksIn(role: string, overview: OverviewJson): readonly Column<FrameworkJson>[] {
  const usedBy = ({ used_by_role: byRole = {} }: FrameworkJson): ResourceMap =>
    new Map(Object.entries(byRole)).get(role) ?? {};
  const share = (framework: FrameworkJson): number => dominantShare(usedBy(framework), overview);
  return [
    ...frameworkColumns(['name', 'id']),
    { title: 'Allocated', value: (framework) => amounts(usedBy(framework)) },
    { title: 'Share', value: share, show: (framework) => percent(share(framework)), isNumber: true },
  ];
}

export function RolePage({ name }: { readonly name: string }): JSX.Element {
  const { overview, isFresh, masterError } = usePageContext();
  const { data, error } = usePoll<{ roles: readonly RoleJson[] }>('roles', requestJson);
  const role = data?.roles.find((one) => one.name === name);
  const frameworks = overview.frameworks.filter(({ id }) => role?.frameworks.includes(id) === true);
  return (
    <Page title={name} parents={[['Roles', link(['roles'])]]}>
      <ErrorNotice error={error} />
      {data === null ? <Pending error={error} /> : null}
      {data === null || role !== undefined ? null : (
        <p>Role not found. It has no frameworks, weight, quota or reservations.</p>
      )}
      {role === undefined ? null : (
        <>
          <FactList
            of={[
              { name: 'Weight', value: role.weight },
              ...(role.usage === undefined ? [] : [{ name: 'Past use', value: percent(role.usage) }]),
              ...ROLE_LISTS.webAmounts.map((key) => ({
                name: ROLE_COLUMNS[key].title,
                value: amounts(ROLE_AMOUNTS[key](role), key === 'limit'),
              })),
            ]}
          />
          <RoleActions role={role} />
          <WhyPanel of={{ role: name }} />
          <Table
            name="frameworks"
            title="Frameworks"
            rows={isFresh ? frameworks : null}
            error={masterError}
            columns={frameworksIn(name, overview)}
            keyOf={({ id }) => id}
            empty="None."
          />
        </>
      )}
    </Page>
  );
}
