/**
 * Recorded schemas of the last release, and a check of the current ones against them. Objects with the same
 * structure are recorded once and referenced by number.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Type } from 'typebox';
import { CHECKPOINTS } from '../../src/protocol/stored/checkpoint.js';
import { MESSAGES, OPCODES } from '../../src/protocol/messages/messages.js';
import { type Field, type Node, nodeOf, sinceOf } from '../../src/protocol/schema/shape.js';
import { nodesAt, PROTOCOL_VERSION } from '../../src/protocol/versions.js';

const FOLDER = fileURLToPath(new URL('released/', import.meta.url));

/** A recorded node; `ref` is an index into `shapes`. */
type Form =
  | { readonly ref: number }
  | { readonly kind: string; readonly most?: number; readonly words?: readonly string[] }
  | { readonly kind: 'list' | 'map'; readonly most: number; readonly mostKey?: number; readonly of: Form }
  | { readonly kind: 'object'; readonly fields: Readonly<Record<string, Form>> };

type Forms = Readonly<Record<string, Form>>;

export interface Release {
  readonly protocolVersion: number;
  readonly opcodes: Readonly<Record<string, number>>;
  /** Optional fields end with a question mark. */
  readonly messages: Readonly<Record<string, Form>>;
  /** Records of agents' checkpoints. */
  readonly checkpoints: Readonly<Record<string, Form>>;
  readonly shapes: readonly Form[];
}

function fileOf(version: number): string {
  return `${FOLDER}${version}.json`;
}

export function releases(): Release[] {
  const files = readdirSync(FOLDER).filter((name) => name.endsWith('.json'));
  return files.map((name) => JSON.parse(readFileSync(FOLDER + name, 'utf8')) as Release);
}

/** Records the current schemas as those of `PROTOCOL_VERSION`; a record is never changed. */
export function recordRelease(): string {
  const path = fileOf(PROTOCOL_VERSION);
  if (existsSync(path)) throw new Error(`${path} is there: protocol version ${PROTOCOL_VERSION} is released already`);
  writeFileSync(path, `${print(describe())}\n`);
  return path;
}

/** Prints JSON with one line for each message and shape. */
function print(release: Release): string {
  const lines = (value: object): string => {
    const isList = Array.isArray(value);
    const items = Object.entries(value).map(([key, item]) => {
      return (isList ? '' : `"${key}": `) + JSON.stringify(item);
    });
    return `${isList ? '[' : '{'}\n  ${items.join(',\n  ')}\n ${isList ? ']' : '}'}`;
  };
  const { protocolVersion, opcodes, ...tables } = release;
  const parts = [`"protocolVersion": ${protocolVersion}`, `"opcodes": ${JSON.stringify(opcodes)}`];
  for (const [name, table] of Object.entries(tables)) parts.push(`"${name}": ${lines(table)}`);
  return `{\n ${parts.join(',\n ')}\n}`;
}

function describe(): Release {
  const shapes: Form[] = [];
  const known = new Map<string, Form>();
  const form = (node: Node): Form => {
    switch (node.kind) {
      case 'word':
        return { kind: node.kind, words: node.words };
      case 'list':
        return { kind: node.kind, most: node.maxLength, of: form(node.item) };
      case 'map':
        return { kind: node.kind, most: node.maxEntries, mostKey: node.maxKeyLength, of: form(node.value) };
      case 'object': {
        const named = ({ name, optional, node: inner }: Field) => [name + (optional ? '?' : ''), form(inner)] as const;
        return shared({ kind: node.kind, fields: Object.fromEntries(node.fields.map(named)) });
      }
      default:
        return { kind: node.kind, ...('maxLength' in node ? { most: node.maxLength } : {}) };
    }
  };
  const shared = (whole: Form): Form => {
    const text = JSON.stringify(whole);
    const ref = known.get(text) ?? { ref: shapes.push(whole) - 1 };
    known.set(text, ref);
    return ref;
  };
  const table = (schemas: Readonly<Record<string, Type.TSchema>>): Record<string, Form> => {
    return Object.fromEntries(Object.entries(schemas).map(([type, schema]) => [type, form(nodeOf(schema))]));
  };
  const [messages, checkpoints] = [table(MESSAGES), table(CHECKPOINTS)];
  return { protocolVersion: PROTOCOL_VERSION, opcodes: OPCODES, messages, checkpoints, shapes };
}

/** Incompatibilities of the current schemas with a release, and how to fix them; empty: none. */
export function breaksOf(release: Release): string[] {
  const { protocolVersion: version } = release;
  const breaks: string[] = [];
  for (const [type, opcode] of Object.entries(release.opcodes)) {
    const now = (OPCODES as Readonly<Record<string, number>>)[type];
    if (now !== opcode) breaks.push(`${type} has opcode ${now}, released as ${opcode}`);
  }
  const comparison = new Comparison(release, breaks);
  for (const [table, recorded] of [
    [MESSAGES, release.messages],
    [CHECKPOINTS, release.checkpoints],
  ] as const) {
    for (const [type, schema] of Object.entries<Type.TSchema>(table)) {
      const before = recorded[type];
      if (before !== undefined) comparison.compare(type, before, nodeOf(schema));
      else if (sinceOf(schema) <= version) breaks.push(`${type} is new: ${markOf(version, `message('${type}', …)`)}`);
    }
    for (const type of Object.keys(recorded)) if (!(type in table)) breaks.push(`${type} is gone: restore it`);
  }
  return breaks;
}

function markOf(released: number, what: string): string {
  const next = Math.max(PROTOCOL_VERSION, released + 1);
  const raise = PROTOCOL_VERSION > released ? '' : `raise PROTOCOL_VERSION to ${next}, and `;
  return `${raise}write since(${next}, ${what})`;
}

class Comparison {
  private readonly version: number;
  private readonly at: (node: Node) => Node;
  private readonly compared = new Map<Node, Set<number>>();

  constructor(
    private readonly release: Release,
    private readonly breaks: string[],
  ) {
    this.version = release.protocolVersion;
    this.at = nodesAt(this.version);
  }

  compare(path: string, recorded: Form, now: Node): void {
    if ('ref' in recorded) {
      const before = this.compared.get(now) ?? new Set();
      if (before.has(recorded.ref)) return;
      this.compared.set(now, before.add(recorded.ref));
      return this.compare(path, this.release.shapes[recorded.ref]!, now);
    }
    if (recorded.kind !== now.kind) return this.say(path, `is ${now.kind}, released as ${recorded.kind}: restore it`);
    this.compareLimits(path, recorded, now);
    if ('fields' in recorded && now.kind === 'object') this.compareFields(path, recorded.fields, now);
    if ('words' in recorded && now.kind === 'word') this.compareWords(path, recorded.words, now);
    if ('of' in recorded && now.kind === 'list') this.compare(`${path}[]`, recorded.of, now.item);
    if ('of' in recorded && now.kind === 'map') this.compare(`${path}{}`, recorded.of, now.value);
  }

  private say(path: string, text: string): void {
    this.breaks.push(`${path} ${text}`);
  }

  /** Messages of a released peer must be accepted, and it must not receive more than it accepts. */
  private compareLimits(path: string, recorded: Form, now: Node): void {
    for (const [name, limit] of [
      ['most', lengthOf(now)],
      ['mostKey', keyOf(now)],
    ] as const) {
      const released = (recorded as Readonly<Record<string, unknown>>)[name] as number | undefined;
      if (released === undefined || limit === undefined || limit === released) continue;
      this.say(path, `is limited to ${limit}, released with ${released}: restore it, or add a new field`);
    }
  }

  private compareFields(path: string, recorded: Forms, now: Node & { kind: 'object' }): void {
    const released = new Map(Object.entries(recorded).map(([name, form]) => [name.replace('?', ''), { name, form }]));
    for (const { name, optional, since, node } of now.fields) {
      const at = `${path}.${name}`;
      const before = released.get(name);
      released.delete(name);
      if (before === undefined) {
        if (since <= this.version) this.say(at, `is new: ${markOf(this.version, 'optional(…)')}`);
        if (!optional) this.say(at, 'is required, but released peers do not send it: make it optional');
        continue;
      }
      if (since > this.version) this.say(at, `is marked as newer than version ${this.version}, which has it`);
      if (optional !== before.name.endsWith('?')) {
        const change = optional ? 'optional, released as required' : 'required, released as optional';
        this.say(at, `is ${change}: restore it`);
      }
      this.compare(at, before.form, node);
    }
    for (const name of released.keys()) this.say(`${path}.${name}`, 'is gone, but released peers send it: restore it');
  }

  private compareWords(path: string, recorded: readonly string[], now: Node & { kind: 'word' }): void {
    const older = this.at(now) as typeof now;
    for (const word of recorded) if (!now.words.includes(word)) this.say(path, `lacks the released word ${word}`);
    for (const word of older.words) {
      if (!recorded.includes(word)) this.say(path, `has the new word ${word}: name it in the last argument of oneOf`);
    }
  }
}

function lengthOf(node: Node): number | undefined {
  if (node.kind === 'map') return node.maxEntries;
  return 'maxLength' in node ? node.maxLength : undefined;
}

function keyOf(node: Node): number | undefined {
  return node.kind === 'map' ? node.maxKeyLength : undefined;
}
