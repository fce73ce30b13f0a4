/** The columns of offers, and which of them `mete offers` and the web UI show. */
import { hostPort } from '../../base/host-port.js';
import type { OfferJson } from '../../protocol/master-responses.js';
import { amountOf, resourceText, type SharedColumn } from './column.js';

function amountIn(kind: 'cpus' | 'mem' | 'disk' | 'gpus', title: string): SharedColumn<OfferJson> {
  return { title, value: ({ resources }) => amountOf(resources, kind), format: kind };
}

const COLUMNS = {
  id: { title: 'Offer', heading: 'ID', value: ({ id }) => id, format: 'id' },
  framework: {
    title: 'Framework',
    value: ({ framework_name: name }) => name,
    exact: ({ framework_id: id }) => id,
    format: 'id',
  },
  agent: {
    title: 'Agent',
    value: ({ hostname, port }) => hostPort(hostname, port),
    exact: ({ slave_id: id }) => id,
    format: 'id',
  },
  role: { title: 'Role', value: ({ allocation_info: allocation }) => allocation?.role ?? '' },
  resources: { title: 'Resources', value: ({ resources }) => resourceText(resources) },
  cpus: amountIn('cpus', 'CPUs'),
  mem: amountIn('mem', 'Memory'),
  disk: amountIn('disk', 'Disk'),
  gpus: amountIn('gpus', 'GPUs'),
  created: { title: 'Created', value: ({ made_time: at }) => at, format: 'time' },
} satisfies Readonly<Record<string, SharedColumn<OfferJson>>>;

export type OfferColumn = keyof typeof COLUMNS;

export const OFFER_COLUMNS: Readonly<Record<OfferColumn, SharedColumn<OfferJson>>> = COLUMNS;

/** Scripts rely on the order: new columns come last. */
export const OFFER_LISTS = {
  script: ['id', 'framework', 'agent', 'role', 'resources'],
  web: ['id', 'framework', 'role', 'agent', 'cpus', 'mem', 'disk', 'gpus', 'created'],
} as const satisfies Readonly<Record<string, readonly OfferColumn[]>>;
