/** Our builders of schemas return what those of TypeBox do, so that its static types describe them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Type } from 'typebox';
import * as own from '../../src/protocol/schema/json-schema.js';
import { optional } from '../../src/protocol/schema/schema.js';

test('builds the same JSON as TypeBox', () => {
  const more = { description: 'd' };
  const text = Type.String();
  const pairs = [
    [own.makeString(more), Type.String(more)],
    [own.makeNumber(more), Type.Number(more)],
    [own.makeInteger(more), Type.Integer(more)],
    [own.makeBoolean(more), Type.Boolean(more)],
    [own.makeLiteral('A'), Type.Literal('A')],
    [own.makeEnum(['A', 'B'], more), Type.Enum(['A', 'B'], more)],
    [own.makeArray(text, more), Type.Array(text, more)],
    [own.makeRecord(text, more), Type.Record(text, text, more)],
    [own.makeObject({}, more), Type.Object({}, more)],
    [own.makeObject({ a: text, b: optional(text) }, more), Type.Object({ a: text, b: Type.Optional(text) }, more)],
  ];
  for (const [built, expected] of pairs) assert.equal(JSON.stringify(built), JSON.stringify(expected));
});
