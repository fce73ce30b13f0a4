/** Value types for clusters: resources, attributes, quantities, weights, addresses, fault domains. */
import { MAX_PRIORITY } from '../../allocator/demand/demand-checks.js';
import { setOwn } from '../../base/fields.js';
import { DEFAULT_MASTER_PORT } from '../../base/mesos-defaults.js';
import { type Attribute, attributesFromJson, parseAttributes } from '../../resources/attributes.js';
import { parseResourcesJson } from '../../resources/parse-json.js';
import { parseResources } from '../../resources/parse-text.js';
import { printRanges } from '../../resources/print-text.js';
import { type Quantities, quantitiesFromRecord, quantitiesToRecord } from '../../resources/quantities.js';
import type { Resources } from '../../resources/resources.js';
import { roleRefusal } from '../../resources/role-name.js';
import {
  type EnsembleUrl,
  isEnsembleUrl,
  type MasterLocator,
  parseEnsembleUrl,
  printEnsembleUrl,
  printServer,
} from '../../base/ensemble-url.js';
import { integer, json, TEXT, textOrFile } from '../../platform/settings/value-types.js';
import { parseSizedAmount } from '../../base/size.js';
import { type ValueType, rejectValue } from '../../platform/settings/setting.js';
import { parseJson } from '../../platform/settings/text-file.js';

function isJson(text: string): boolean {
  return /^\s*\[\s*[{\]]/.test(text);
}

/** A priority within a role. */
export const PRIORITY = integer({ min: -MAX_PRIORITY, max: MAX_PRIORITY });

/** Resources as text (`cpus:4;mem(ads):512`), as a JSON array of Mesos v1 Resource objects, or a file of either. */
export const RESOURCES: ValueType<Resources> = {
  form: '<resources|json|file://path>',
  read(value, source) {
    const options = { field: source };
    if (typeof value !== 'string') return parseResourcesJson(value, options);
    const text = textOrFile(TEXT.read(value, source), source);
    return isJson(text) ? parseResourcesJson(parseJson(text, source), options) : parseResources(text.trim(), options);
  },
  print: String,
};

/** Resources as above with all their names, including those with amount 0 (`cpus:0`). */
export const NAMED_RESOURCES: ValueType<{ readonly value: Resources; readonly names: ReadonlySet<string> }> = {
  form: RESOURCES.form,
  read(given, source) {
    const value = RESOURCES.read(given, source);
    const text = typeof given === 'string' ? textOrFile(given, source) : undefined;
    const list = text === undefined ? given : isJson(text) ? parseJson(text, source) : null;
    const names = Array.isArray(list) ? (list as { name: string }[]).map(({ name }) => name) : namesIn(text ?? '');
    return { value, names: new Set(names) };
  },
  print: ({ value }) => String(value),
};

/** The resource names in a string. */
function namesIn(text: string): string[] {
  const names = text.split(';').map((part) => /^\s*([^:(]+?)\s*[:(]/.exec(part)?.[1]);
  return names.filter((name) => name !== undefined);
}

/** Attributes as text (`rack:r1;cores:4`), as a JSON array of Mesos v1 Attribute objects, or a file of either. */
export const ATTRIBUTES: ValueType<readonly Attribute[]> = {
  form: '<attributes|json|file://path>',
  read(value, source) {
    if (typeof value !== 'string') return attributesFromJson(value, source);
    const text = textOrFile(value, source);
    return isJson(text) ? attributesFromJson(parseJson(text, source), source) : parseAttributes(text, source);
  },
  print: (value) => value.map(printAttribute).join(';'),
};

function printAttribute(attribute: Attribute): string {
  if (attribute.type === 'TEXT') return `${attribute.name}:${attribute.text}`;
  const value = attribute.type === 'SCALAR' ? String(attribute.value) : printRanges(attribute.ranges);
  return `${attribute.name}:${value}`;
}

/** Alternatives of quantities: `cpus:0.01|mem:32`, each `name:amount;…`. */
export const QUANTITY_SETS: ValueType<readonly Quantities[]> = {
  form: '<quantities|…>',
  read(value, source) {
    const sets = TEXT.read(value, source)
      .split('|')
      .filter((part) => part.trim() !== '');
    return sets.map((part) => quantitiesFromRecord(quantitiesOf(part, source), source));
  },
  print: (value) =>
    value
      .map((set) =>
        Object.entries(quantitiesToRecord(set))
          .map(([name, amount]) => `${name}:${amount}`)
          .join(';'),
      )
      .join('|'),
};

function quantitiesOf(text: string, source: string): Record<string, number> {
  const out: Record<string, number> = {};
  for (const token of text.split(';')) {
    if (token.trim() === '') continue;
    const [, name = '', value = ''] = /^\s*([^:\s]+)\s*:\s*([^:]*?)\s*$/.exec(token) ?? [];
    const amount = /^(?:\d+\.?\d*|\.\d+)$/.test(value) ? Number(value) : parseSizedAmount(name, value);
    if (Number.isNaN(amount)) return rejectValue(source, token, 'it is not name:amount', "write 'cpus:0.01;mem:32'");
    if (Object.hasOwn(out, name)) return rejectValue(source, token, 'duplicate name', 'name it once');
    setOwn(out, name, amount);
  }
  return out;
}

/** Amounts by resource name, also zero: `cpus:4;mem:0`; `none` for no amounts. */
export const AMOUNTS: ValueType<Readonly<Record<string, number>>> = {
  form: '<name:amount;…|none>',
  read(value, source) {
    const text = TEXT.read(value, source).trim();
    return text === 'none' ? {} : quantitiesOf(text, source);
  },
  print: (value) =>
    Object.entries(value)
      .map(([name, amount]) => `${name}:${amount}`)
      .join(';') || 'none',
};

export interface RoleWeight {
  readonly role: string;
  readonly weight: number;
}

/** Weights of roles: `ads=2,web=0.5`. */
export const WEIGHTS: ValueType<readonly RoleWeight[]> = {
  form: '<role=weight,…>',
  read(value, source) {
    const tokens = TEXT.read(value, source)
      .split(',')
      .filter((token) => token.trim() !== '');
    return tokens.map((token) => weightOf(token, source));
  },
  print: (value) => value.map(({ role, weight }) => `${role}=${weight}`).join(','),
};

function weightOf(token: string, source: string): RoleWeight {
  const [role = '', text = '', ...rest] = token.split('=').map((part) => part.trim());
  const weight = text === '' ? NaN : Number(text);
  const refusal = rest.length > 0 ? "it is not 'role=weight'" : roleRefusal(role);
  if (refusal !== null) return rejectValue(source, token, refusal, "write 'role=weight', joined by commas");
  if (weight > 0 && Number.isFinite(weight)) return { role, weight };
  return rejectValue(source, token, 'the weight is not a positive number', "write 'role=weight', as ads=2.5");
}

/** An address `host:port`; IPv6 addresses are in brackets. */
export interface HostPort {
  readonly host: string;
  readonly port: number;
}

/**
 * Location of the masters: `host:port` (default port 5050), with `https://` for TLS, several separated by commas;
 * `zk://…/path` or `etcd://…/path` of the servers that elect the leader; or a file (`file:///path`) with one of these.
 */
export const MASTERS: ValueType<MasterLocator> = {
  form: '<host:port,…|zk://…|etcd://…|file://path>',
  read(value, source) {
    const text = textOrFile(TEXT.read(value, source), source).trim();
    if (isEnsembleUrl(text)) return { type: 'election', url: parseEnsembleUrl(text, source) };
    const tokens = text
      .split(',')
      .map((token) => token.trim())
      .filter((token) => token !== '');
    if (tokens.length === 0) return rejectValue(source, text, 'it names no master', 'write host:port');
    const addresses = tokens.map((token) => hostPortOf(token.replace(/^https?:\/\/|\/+$/gi, ''), source));
    const isSecure = tokens.some((token) => /^https:/i.test(token));
    return { type: 'addresses', addresses, ...(isSecure ? { isSecure } : {}) };
  },
  print: (value) => {
    if (value.type === 'election') return printEnsembleUrl(value.url);
    const scheme = value.isSecure === true ? 'https://' : '';
    return value.addresses.map((server) => scheme + printHostPort(server)).join(',');
  },
};

/** Election servers: `zk://…/path` or `etcd://…/path`, or a file (`file:///path`) with one of these. */
export const ENSEMBLE: ValueType<EnsembleUrl> = {
  form: '<zk://…|etcd://…|file://path>',
  read: (value, source) => parseEnsembleUrl(textOrFile(TEXT.read(value, source), source), source),
  print: printEnsembleUrl,
};

export const printHostPort = printServer;

function hostPortOf(token: string, source: string): HostPort {
  const hint = 'write host:port';
  if (/^[a-z]+:\/\//i.test(token)) return rejectValue(source, token, 'unknown URL scheme', hint);
  // Mesos' PIDs, `master@ip:port`, are accepted as well.
  const address = token.replace(/^[a-z]+@/, '');
  const match = /^(?:\[([0-9a-f:.]+)\]|([^:\s[\]]+))(?::(\d+))?$/i.exec(address);
  if (match === null) return rejectValue(source, token, 'it is not an address', hint);
  const port = match[3] === undefined ? DEFAULT_MASTER_PORT : Number(match[3]);
  if (port < 1 || port > 65_535) return rejectValue(source, token, 'the port is not from 1 to 65535', hint);
  return { host: match[1] ?? match[2]!, port };
}

/** Region and zone of a machine. */
export interface FaultDomain {
  readonly region: string;
  readonly zone: string;
}

/** A fault domain in Mesos' JSON: `{"fault_domain": {"region": {"name": …}, "zone": {"name": …}}}`. */
export const DOMAIN: ValueType<FaultDomain> = {
  ...json((value, source) => {
    const fault = field(value, 'fault_domain');
    const region = field(field(fault, 'region'), 'name');
    const zone = field(field(fault, 'zone'), 'name');
    if (typeof region === 'string' && typeof zone === 'string') return { region, zone };
    const hint = 'give {"fault_domain": {"region": {"name": "…"}, "zone": {"name": "…"}}}';
    return rejectValue(source, value, 'it has no region or no zone', hint);
  }),
  print: ({ region, zone }) => JSON.stringify({ fault_domain: { region: { name: region }, zone: { name: zone } } }),
};

function field(value: unknown, name: string): unknown {
  return typeof value === 'object' && value !== null ? (value as Readonly<Record<string, unknown>>)[name] : undefined;
}
