/** The entries of the stored registry: their schemas, and how each is written and read as JSON text. */
import type { Type } from 'typebox';
import { type ErrorCode, MeteError } from '../../base/errors.js';
import { agentInfo, masterInfo } from '../messages/framework.js';
import { drainInfo, machineId, maintenanceSchedule, quotaConfig } from '../messages/operator-shapes.js';
import { compileChecks } from '../schema/check-compiler.js';
import { findFault } from '../schema/refusal.js';
import {
  jobFrameworks,
  jobLeadership,
  jobNumbers,
  jobRestore,
  storedInstance,
  storedJob,
  storedVersion,
} from './jobs.js';
import { lateAgents } from './late-agents.js';
import { flag, integer, list, map, number, object, optional, text, timeMs } from '../schema/schema.js';
import { type Field, type Node, nodeOf } from '../schema/shape.js';
import { storedAdmission, storedMember } from './members.js';
import { cluster, revocations, roleUsages, storedPromises } from './registry.js';
import { agentIdentity } from './agent-identity.js';

const head = object(
  {
    form: integer('Format version of all entries.'),
    entries: integer('Number of the other entries.'),
    digest: text('Sum of their digests.'),
    minimumCapabilities: optional(list(text('A capability.'), 'Capabilities that a leading master needs.')),
  },
  'Summary of the other entries.',
);

const agentEntry = object(
  {
    order: integer('Place in the order of the changes.'),
    info: optional(agentInfo),
    principal: optional(text('The principal that registered the agent.')),
    unreachableTimeMs: optional(timeMs('Unreachable since.', 'timestamp')),
    unreachableInfo: optional(agentInfo),
    goneTimeMs: optional(timeMs('Gone since.', 'timestamp')),
    deactivated: optional(flag('Not offered.')),
    draining: optional(drainInfo),
    identity: optional(agentIdentity),
  },
  'The state of an agent.',
);

const weights = list(object({ role: text('Role.'), weight: number('Weight.') }, 'A weight.'), 'Weights.');
const quotas = list(quotaConfig, 'Quotas.');
const maintenance = object(
  { schedule: optional(maintenanceSchedule), downMachines: optional(list(machineId, 'Machines that are down.')) },
  'Maintenance of machines.',
);

const shared = object(
  {
    env: optional(map(text('Value.'), 'Variables.')),
    envPatterns: optional(map(text('Pattern.'), 'Variables with patterns.')),
    script: optional(text('Script.')),
  },
  'Fields that several jobs may have.',
);

const SCHEMAS = {
  head,
  leader: masterInfo,
  cluster,
  agent: agentEntry,
  weights,
  quotas,
  maintenance,
  usages: roleUsages,
  job: storedJob,
  instances: list(storedInstance, 'Instances.'),
  version: storedVersion,
  jobFrameworks,
  jobNumbers,
  jobLeadership,
  jobRestore,
  lateAgents,
  shared,
  revocations,
  member: storedMember,
  admission: storedAdmission,
  promises: storedPromises,
} as const;
export type Kind = keyof typeof SCHEMAS;
/** The contents of an entry. */
export type EntryOf<K extends Kind> = Type.Static<(typeof SCHEMAS)[K]>;

const KINDS = Object.keys(SCHEMAS) as Kind[];
const NODES = Object.fromEntries(KINDS.map((kind) => [kind, nodeOf(SCHEMAS[kind])])) as Readonly<Record<Kind, Node>>;
const compiled = compileChecks(KINDS.map((kind) => NODES[kind]));
const CHECKS = new Map(KINDS.map((kind, i) => [kind, compiled[i]!]));

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true });

/** Equal values have equal bytes. */
export function encodeEntry(kind: Kind, value: unknown): Uint8Array {
  return encoder.encode(JSON.stringify(ordered(NODES[kind], value)));
}

type Fields = Readonly<Record<string, unknown>>;

/** Orders the fields of all objects as in the schema. An object that is in order is not copied. */
function ordered(node: Node, value: unknown): unknown {
  if (node.kind === 'list') return (value as readonly unknown[]).map((item) => ordered(node.item, item));
  if (isInOrder(node, value)) return value;

  if (node.kind === 'map') {
    const items = value as Fields;
    const keys = Object.keys(items).sort();
    return Object.fromEntries(keys.map((key) => [key, ordered(node.value, items[key])]));
  }
  if (node.kind !== 'object') return value;

  // A job has few of its many fields, and looking up a missing one is slow.
  const record = value as Fields;
  const places = placesOf(node.fields);
  const present: number[] = [];
  for (const name in record) if (record[name] !== undefined && places.has(name)) present.push(places.get(name)!);

  const out: Record<string, unknown> = {};
  for (const place of present.sort((a, b) => a - b)) {
    const { name, node: field } = node.fields[place]!;
    out[name] = ordered(field, record[name]);
  }
  return out;
}

function isInOrder(node: Node, value: unknown): boolean {
  if (value === undefined) return true;
  if (node.kind === 'list') return (value as readonly unknown[]).every((item) => isInOrder(node.item, item));
  if (node.kind === 'map') return areKeysInOrder(node.value, value as Fields);

  return node.kind !== 'object' || areFieldsInOrder(node.fields, value as Fields);
}

function areKeysInOrder(item: Node, items: Fields): boolean {
  let last = '';
  for (const key in items) {
    if (key < last || !isInOrder(item, items[key])) return false;
    last = key;
  }
  return true;
}

function areFieldsInOrder(fields: readonly Field[], record: Fields): boolean {
  let at = 0;
  for (const name in record) {
    while (at < fields.length && fields[at]!.name !== name) at++;
    if (at === fields.length) return false;

    const value = record[name];
    if (typeof value === 'object' && !isInOrder(fields[at]!.node, value)) return false;
  }
  return true;
}

const PLACES = new Map<object, ReadonlyMap<string, number>>();

/** The position of each field, by its name. */
function placesOf(fields: readonly Field[]): ReadonlyMap<string, number> {
  if (!PLACES.has(fields)) PLACES.set(fields, new Map(fields.map(({ name }, place) => [name, place])));
  return PLACES.get(fields)!;
}

/** Reads the JSON of an entry, without a check. */
export function parseEntry(key: string, value: Uint8Array, location: string): unknown {
  try {
    return JSON.parse(decoder.decode(value));
  } catch (cause) {
    throw bad('REGISTRY_CORRUPT', location, key, 'this entry is not JSON', cause);
  }
}

/** Reads and checks an entry. Throws MeteError (REGISTRY_CORRUPT) with `location`. */
export function decodeEntry<K extends Kind>(kind: K, key: string, bytes: Uint8Array, location: string): EntryOf<K> {
  const value = parseEntry(key, bytes, location);
  if (CHECKS.get(kind)!(value)) return value as EntryOf<K>;
  const found = findFault(NODES[kind], value, key);
  const reason = `${found?.field ?? key}: ${found?.reason ?? 'it is malformed'}`;
  throw bad('REGISTRY_CORRUPT', location, found?.value, reason);
}

/** An error about stored data, with the usual hint. `value` null: it concerns the whole registry. */
export function bad(code: ErrorCode, location: string, value: unknown, reason: string, cause?: unknown): MeteError {
  const hint =
    code === 'REGISTRY_TOO_NEW'
      ? 'start the version of mete that wrote it, or a later one'
      : 'restore a backup with `mete registry restore`; `mete registry check` shows what can be read';
  const field = value === null ? 'registry' : `registry (${location})`;
  return new MeteError(code, { field, value: value ?? location, reason, hint, cause });
}
