/** A column of a list. Commands and the web UI show the same columns, each in its own format. */
import { ownValue } from '../../base/fields.js';

export interface SharedColumn<Row> {
  /** The heading in the web UI. */
  readonly title: string;
  /** The heading in tables of commands; default: the title in capitals. */
  readonly heading?: string;
  /** What the web UI sorts and searches by. */
  readonly value: (row: Row) => string | number;
  /** What commands print instead, since scripts and other commands need it: the id beside a name, all digits. */
  readonly exact?: (row: Row) => string;
  /** What terminals and the web UI show instead of a number with many digits. */
  readonly rounded?: (row: Row) => string;
  /** Times are in seconds, 0 for none; mem and disk are in MB. */
  readonly format?: 'id' | 'time' | 'count' | 'cpus' | 'mem' | 'disk' | 'gpus';
  /** The resource of which the value is the used amount, and its total. */
  readonly use?: { readonly kind: string; readonly total: (row: Row) => number };
}

/** Amounts by name, as in responses of the master. */
type Amounts = Readonly<Record<string, unknown>>;

export function amountOf(resources: Amounts, kind: string): number {
  return Number(ownValue(resources, kind) ?? 0);
}

/** `cpus:4; mem:4096`, without zero amounts; '' if a master omits them. */
export function resourceText(resources: Amounts = {}): string {
  const parts = Object.entries(resources).filter(([, amount]) => amount !== 0 && amount !== '');
  const text = (amount: unknown): string => (typeof amount === 'string' ? amount : JSON.stringify(amount));
  return parts.map(([name, amount]) => `${name}:${text(amount)}`).join('; ');
}
