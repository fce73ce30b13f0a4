/**
 * Builds JSON Schema objects with the static types of TypeBox. TypeBox' own builders return the same objects, but
 * loading their hundreds of modules would take longer than most commands run.
 */
import type { Type } from 'typebox';

/** Further keywords of a schema. */
type Keywords = Readonly<Record<string, unknown>>;

/** Gives a schema its static type. */
function typed<T extends Type.TSchema>(schema: Keywords): T {
  return schema as unknown as T;
}

export function makeString(keywords: Keywords): Type.TString {
  return typed({ type: 'string', ...keywords });
}

export function makeNumber(keywords: Keywords): Type.TNumber {
  return typed({ type: 'number', ...keywords });
}

export function makeInteger(keywords: Keywords): Type.TInteger {
  return typed({ type: 'integer', ...keywords });
}

export function makeBoolean(keywords: Keywords): Type.TBoolean {
  return typed({ type: 'boolean', ...keywords });
}

export function makeLiteral<T extends string>(word: T): Type.TLiteral<T> {
  return typed({ type: 'string', const: word });
}

export function makeEnum(words: readonly string[], keywords: Keywords): Type.TSchema {
  return typed({ enum: [...words], ...keywords });
}

export function makeArray<T extends Type.TSchema>(items: T, keywords: Keywords): Type.TArray<T> {
  return typed({ type: 'array', items, ...keywords });
}

/** Matches every key. TypeBox infers the key type `string` only from this exact pattern. */
const ANY_KEY = '^[\\s\\S]*$';

export type RecordOf<T extends Type.TSchema> = Type.TRecord<typeof ANY_KEY, T>;

export function makeRecord<T extends Type.TSchema>(value: T, keywords: Keywords): RecordOf<T> {
  return typed({ type: 'object', patternProperties: { [ANY_KEY]: value }, ...keywords });
}

/** A property is required unless it has TypeBox' mark `~optional`. */
export function makeObject<T extends Type.TProperties>(properties: T, keywords: Keywords): Type.TObject<T> {
  const required = Object.keys(properties).filter((name) => !('~optional' in properties[name]!));
  return typed({ type: 'object', ...(required.length === 0 ? {} : { required }), properties, ...keywords });
}
