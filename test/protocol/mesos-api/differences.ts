/** Compares the layouts of our v1 messages with those of Mesos, which record.mjs has recorded. */
import { readFileSync } from 'node:fs';
import type { FieldLayout, MessageLayout, ValueLayout, WordLayout } from '../../../src/protocol/protobuf/layout.js';

/** A field of a message; a value of an enumeration has no rule and no type. */
interface Member {
  readonly number: number;
  readonly rule: string | undefined;
  readonly type: string | undefined;
}

export function linesOf(file: string): string[] {
  const lines = readFileSync(new URL(file, import.meta.url), 'utf8').split('\n');
  return lines.filter((line) => line !== '' && !line.startsWith('#'));
}

function parseMember(text: string): [string, Member] {
  const [name, number, rule, type] = text.split(':');
  return [name!, { number: Number(number), rule, type }];
}

/** Mesos' messages and enumerations, by name. */
const MESOS = new Map(
  linesOf('mesos-1.11.txt').map((line) => {
    const [name, ...members] = line.split(' ');
    return [name!, new Map(members.map(parseMember))];
  }),
);

const SCALARS = { text: 'string', double: 'double', flag: 'bool', bytes: 'bytes', nanoseconds: 'int64' };

/** Lines such as `extra TaskStatus.exit_code`; differences.txt explains the first words. */
export function differencesOf(layouts: Readonly<Record<string, MessageLayout>>): string[] {
  const all = Object.entries(layouts).flatMap(([type, layout]) => [...compareFields(layout.fields, type)]);
  return [...new Set(all)].sort();
}

function* compareNumbers(ours: ReadonlyMap<string, number>, type: string): Generator<string> {
  const theirs = MESOS.get(type)!;
  for (const name of theirs.keys()) if (!ours.has(name)) yield `absent ${type}.${name}`;

  for (const [name, number] of ours) {
    const member = theirs.get(name);
    const isTaken = [...theirs.values()].some((other) => other.number === number);
    if (member === undefined && !isTaken) yield `extra ${type}.${name}`;
    else if (member?.number !== number) yield `wrong ${type}.${name}: number ${number}`;
  }
}

function* compareFields(fields: readonly FieldLayout[], type: string): Generator<string> {
  yield* compareNumbers(new Map(fields.map(({ key, number }) => [key, number])), type);

  for (const field of fields) {
    const member = MESOS.get(type)!.get(field.key);
    if (member === undefined) continue;

    const place = `${type}.${field.key}`;
    const rule = ruleOf(field);
    const isSingle = field.form === 'one' && ['optional', 'required'].includes(member.rule!);
    if (rule !== member.rule) yield isSingle ? `${rule} ${place}` : `wrong ${place}: ${rule}`;
    yield* compareValue(field.value, member.type!, place);
  }
}

function ruleOf({ form, optional, value }: FieldLayout): string {
  if (form !== 'one') return form === 'list' ? 'repeated' : 'map';
  return optional || (value.kind === 'word' && value.fallback !== null) ? 'optional' : 'required';
}

function* compareValue(value: ValueLayout, type: string, place: string): Generator<string> {
  const ours = value.kind === 'integer' ? value.integer : SCALARS[value.kind as keyof typeof SCALARS];
  if (ours !== undefined || !MESOS.has(type)) {
    if (ours !== type) yield `wrong ${place}: ${ours ?? value.kind} instead of ${type}`;
  } else if (value.kind === 'message') {
    yield* compareFields(value.fields, type);
  } else if (value.kind === 'wrap') {
    yield* compareFields([{ ...value.field, optional: false }], type);
  } else if (value.kind === 'presence') {
    yield* compareFields([], type);
  } else {
    yield* compareNumbers((value as WordLayout).numberOf, type);
  }
}

/** The fields and enum values in JSON that a parser with Mesos' schema refuses. */
export function unknownIn(type: string, json: unknown): string[] {
  const members = MESOS.get(type);
  if (members === undefined) return [];
  if (typeof json === 'string') return members.has(json) ? [] : [`${type}.${json}`];

  return Object.entries(json as Record<string, unknown>).flatMap(([name, value]) => {
    const member = members.get(name);
    if (member === undefined) return [`${type}.${name}`];

    const items: unknown[] = ['map', 'repeated'].includes(member.rule!) ? Object.values(value as object) : [value];
    return items.flatMap((item) => unknownIn(member.type!, item));
  });
}
