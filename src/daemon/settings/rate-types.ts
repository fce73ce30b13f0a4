/** Value types for rates: of lost agents, and of the requests of principals. */
import type { RateLimit, RateLimits } from '../../base/request-limit.js';
import { duration, json, number, TEXT } from '../../platform/settings/value-types.js';
import { type ValueType, rejectValue } from '../../platform/settings/setting.js';

/** A share: `50%`, or as a number from 0 to 1. */
export const SHARE: ValueType<number> = {
  form: '<0%-100%>',
  read(value, source) {
    const text = TEXT.read(typeof value === 'number' ? String(value) : value, source).trim();
    const match = /^(\d+(?:\.\d+)?|\.\d+)(%?)$/.exec(text);
    const share = match === null ? NaN : Number(match[1]) / (match[2] === '%' ? 100 : 1);
    if (share >= 0 && share <= 1) return share;
    return rejectValue(source, value, 'it is not a percentage', "write '50%'");
  },
  print: (value) => `${Math.round(value * 10_000) / 100}%`,
};

/** A count per time: `1/10mins`. */
export interface Rate {
  readonly count: number;
  readonly perMs: number;
}

const PERIOD = duration({ min: 1 });

export const RATE: ValueType<Rate> = {
  form: '<count/duration>',
  read(value, source) {
    const text = TEXT.read(value, source);
    const match = /^\s*(\d{1,9})\s*\/\s*(\S.*)$/.exec(text);
    const count = Number(match?.[1]);
    if (match === null || count === 0) {
      return rejectValue(source, text, "it is not 'count/duration'", "write '1/10mins'");
    }
    return { count, perMs: PERIOD.read(match[2]!.trim(), source) };
  },
  print: ({ count, perMs }) => `${count}/${PERIOD.print(perMs)}`,
};

const QPS = number({ min: 0.001 });
const CAPACITY = number({ min: 0 });

function readLimit(value: unknown, [qps, capacity]: readonly [string, string], source: string): RateLimit {
  const fields = value as Readonly<Record<string, unknown>>;
  const read = (name: string, type: typeof QPS): number | undefined =>
    (fields[name] ?? null) === null ? undefined : type.read(fields[name], `${source}.${name}`);
  return { qps: read(qps, QPS), capacity: read(capacity, CAPACITY) };
}

const OWN = ['qps', 'capacity'] as const;
const OTHERS = ['aggregate_default_qps', 'aggregate_default_capacity'] as const;
const LIMITS_FORM = '{"limits": [{"principal": "jobs", "qps": 100, "capacity": 1000}], "aggregate_default_qps": 10}';

function rejectUnknown(value: unknown, known: readonly string[], source: string): void {
  const isObject = typeof value === 'object' && value !== null && !Array.isArray(value);
  if (!isObject) rejectValue(source, value, 'it is not a JSON object', `write ${LIMITS_FORM}`);
  const unknown = Object.keys(value).find((name) => !known.includes(name));
  if (unknown !== undefined) rejectValue(source, unknown, 'unknown field', `use ${known.join(', ')}`);
}

/** Mesos' `RateLimits` as JSON. */
export const RATE_LIMITS: ValueType<RateLimits> = {
  ...json((value, source): RateLimits => {
    rejectUnknown(value, ['limits', ...OTHERS], source);
    const { limits = [] } = value as { readonly limits?: unknown };
    if (!Array.isArray(limits)) return rejectValue(source, limits, 'limits is not a list', `write ${LIMITS_FORM}`);
    const principals = new Map<string, RateLimit>();
    limits.forEach((limit: unknown, i) => {
      const place = `${source}.limits[${i}]`;
      rejectUnknown(limit, ['principal', ...OWN], place);
      const principal = TEXT.read((limit as { readonly principal?: unknown }).principal, `${place}.principal`);
      if (principals.has(principal)) rejectValue(place, principal, 'it has a limit already', 'remove one of them');
      principals.set(principal, readLimit(limit, OWN, place));
    });
    return { principals, others: readLimit(value, OTHERS, source) };
  }),
  print({ principals, others }) {
    const limits = [...principals].map(([principal, limit]) => ({ principal, ...limit }));
    const { qps: aggregate_default_qps, capacity: aggregate_default_capacity } = others;
    return JSON.stringify({ limits, aggregate_default_qps, aggregate_default_capacity });
  },
};
