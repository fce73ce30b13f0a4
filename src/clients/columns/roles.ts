/** The columns of roles, and which of them `mete roles` and the web UI show. */
import type { ResourceMap, RoleJson } from '../../protocol/master-responses.js';
import { amountOf, resourceText, type SharedColumn } from './column.js';

/** Apache Mesos omits the other fields, at least in some versions. */
export type RoleRow = Pick<RoleJson, 'name' | 'weight'> & Partial<RoleJson>;

/** What a role has of each resource. */
export const ROLE_AMOUNTS = {
  guarantee: ({ quota }) => quota?.guarantee ?? {},
  limit: ({ quota }) => quota?.limit ?? {},
  consumed: ({ quota }) => quota?.consumed ?? {},
  allocated: ({ allocated = {} }) => allocated,
  offered: ({ offered = {} }) => offered,
  reserved: ({ reserved = {} }) => reserved,
} satisfies Readonly<Record<string, (role: RoleRow) => ResourceMap>>;

export type RoleAmounts = keyof typeof ROLE_AMOUNTS;

function amountsIn(key: RoleAmounts, title: string): SharedColumn<RoleRow> {
  const amounts: (role: RoleRow) => ResourceMap = ROLE_AMOUNTS[key];
  return { title, value: (role) => amountOf(amounts(role), 'cpus'), exact: (role) => resourceText(amounts(role)) };
}

const COLUMNS = {
  name: { title: 'Role', value: ({ name }) => name },
  weight: { title: 'Weight', value: ({ weight }) => weight },
  frameworks: { title: 'Frameworks', value: ({ frameworks = [] }) => frameworks.length, format: 'count' },
  guarantee: amountsIn('guarantee', 'Guarantee'),
  limit: amountsIn('limit', 'Limit'),
  consumed: amountsIn('consumed', 'Consumed'),
  /** Commands count offered resources, too, as Apache Mesos does. */
  allocated: { ...amountsIn('allocated', 'Allocated'), exact: ({ resources = {} }) => resourceText(resources) },
  offered: amountsIn('offered', 'Offered'),
  reserved: amountsIn('reserved', 'Reserved'),
  usage: {
    title: 'Past use',
    value: ({ usage = 0 }) => usage,
    exact: ({ usage }) => (usage === undefined ? '' : `${(usage * 100).toFixed(1)} %`),
  },
} satisfies Readonly<Record<string, SharedColumn<RoleRow>>>;

export type RoleColumn = keyof typeof COLUMNS;

export const ROLE_COLUMNS: Readonly<Record<RoleColumn, SharedColumn<RoleRow>>> = COLUMNS;

/** Scripts rely on the order. The heading of `usage` is shown only if the master has the role sorter `usage`. */
export const ROLE_LISTS = {
  script: ['name', 'weight', 'frameworks', 'allocated', 'guarantee', 'limit', 'usage'],
  web: ['name', 'weight', 'frameworks'],
  /** After the names of the resources, each of which is a line. */
  webAmounts: ['guarantee', 'limit', 'consumed', 'allocated', 'offered', 'reserved'],
} as const satisfies Readonly<Record<string, readonly RoleColumn[]>>;
