/** The compiled readers of v1 JSON and protobuf agree with interpreters, on valid and on corrupted input. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../property.js';
import { MeteError } from '../../src/base/errors.js';
import { OPERATOR_CALLS } from '../../src/protocol/messages/operator.js';
import { CALL_NUMBERS, EVENT_NUMBERS } from '../../src/protocol/protobuf/call-numbers.js';
import { createLayouts, type MessageLayout } from '../../src/protocol/protobuf/layout.js';
import { SCHEMA_NUMBERS } from '../../src/protocol/protobuf/numbers.js';
import { OPERATOR_CALL_NUMBERS, OPERATOR_SCHEMA_NUMBERS } from '../../src/protocol/protobuf/operator-numbers.js';
import { Unreadable } from '../../src/protocol/protobuf/protobuf-reader.js';
import { readProtobuf } from '../../src/protocol/protobuf/read.js';
import { compileProtobufWrites } from '../../src/protocol/protobuf/write.js';
import { nodeOf } from '../../src/protocol/schema/shape.js';
import type { ObjectNode } from '../../src/protocol/v1/fields.js';
import { TABLES } from '../../src/protocol/v1/forms.js';
import { treeOf } from '../../src/protocol/v1/json.js';
import { interpretV1, readerOf } from '../../src/protocol/v1/read.js';
import { valuesOf } from './arbitraries.js';
import { interpretProtobuf } from './protobuf-interpreter.js';

const layouts = createLayouts([...SCHEMA_NUMBERS, ...OPERATOR_SCHEMA_NUMBERS]);

/** The bodies of all calls and events of schedulers and executors, and of the calls of operators. */
const BODIES: { node: ObjectNode; layout: MessageLayout }[] = [];
for (const api of ['scheduler', 'executor'] as const) {
  for (const [table, numbers] of [
    [TABLES[api].calls, CALL_NUMBERS[api]],
    [TABLES[api].events, EVENT_NUMBERS[api]],
  ] as const) {
    for (const { ours, body } of table.byV1.values()) {
      if (body.fields.length > 0) BODIES.push({ node: body, layout: layouts.layoutOf(body, numbers[ours].body) });
    }
  }
}
for (const [type, { body }] of Object.entries(OPERATOR_CALLS)) {
  const node = body === null ? null : (nodeOf(body) as ObjectNode);
  if (node !== null) BODIES.push({ node, layout: layouts.layoutOf(node, OPERATOR_CALL_NUMBERS[type]) });
}

const RUNS = 25;
const INVALID = Symbol('invalid');

/** Mesos accepts some of them in place of a value, and rejects others. */
const REPLACEMENTS: readonly ((value: unknown) => unknown)[] = [
  ...[undefined, null, true, 'false', 7.5, '12', '-Infinity', 'NO_SUCH_WORD', '?', [], [null], [[]], {}].map(
    (other) => () => structuredClone(other),
  ),
  (value) => [value],
  (value) => (Array.isArray(value) ? value[0] : String(value)),
  (value) => ({ ...(value as object), unknown_field: 1 }),
  () => JSON.parse('{"__proto__":1}'),
];

/** Each value in a tree, as its parent and key. */
function placesIn(tree: object): [Record<string, unknown>, string][] {
  return Object.entries(tree).flatMap(([key, value]) => [
    [tree, key],
    ...(typeof value === 'object' && value !== null ? placesIn(value) : []),
  ]);
}

function interpreted(node: ObjectNode, json: unknown): unknown {
  const reading = { missing: [] };
  try {
    const value = interpretV1(node, json, '', reading);
    return reading.missing.length > 0 ? INVALID : value;
  } catch (error) {
    if (error instanceof MeteError) return INVALID;
    throw error;
  }
}

function compiled(node: ObjectNode, json: unknown): unknown {
  const read = readerOf(node);
  try {
    return read(json);
  } catch {
    return INVALID;
  }
}

test('the compiled reader of v1 JSON accepts what the interpreter accepts, with the same result', async () => {
  const outcomes = { valid: 0, invalid: 0 };
  const changes = fc.array(fc.tuple(fc.nat(), fc.constantFrom(...REPLACEMENTS)), { minLength: 12, maxLength: 12 });
  for (const { node } of BODIES) {
    const property = fc.property(valuesOf(node), changes, (value, changed) => {
      const json = treeOf(node, value) as object;
      assert.notEqual(compiled(node, json), INVALID);
      assert.deepEqual(compiled(node, json), interpreted(node, json));

      for (const [at, replace] of changed) {
        const places = placesIn(json);
        if (places.length === 0) return;

        const [parent, key] = places[at % places.length]!;
        const before = parent[key];
        parent[key] = replace(before);
        const expected = interpreted(node, json);
        assert.deepEqual(compiled(node, json), expected);

        // Accepted changes add up.
        if (expected === INVALID) parent[key] = before;
        outcomes[expected === INVALID ? 'invalid' : 'valid']++;
      }
    });
    await fc.assert(property, { numRuns: RUNS });
  }
  assert.ok(outcomes.valid > 1000 && outcomes.invalid > 1000, JSON.stringify(outcomes));
});

/** The decoded value, or the reason of the error. */
function outcomeOf(read: typeof readProtobuf, layout: MessageLayout, bytes: Uint8Array): unknown {
  try {
    return read(layout, bytes);
  } catch (error) {
    if (error instanceof Unreadable) return error.message;
    throw error;
  }
}

test('the compiled protobuf decoder returns the values and errors of the interpreter', async () => {
  const reasons = new Set<unknown>();
  let decoded = 0;
  const changes = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 6, maxLength: 6 });
  for (const { node, layout } of BODIES) {
    const [write] = compileProtobufWrites([layout]);
    const compare = (bytes: Uint8Array): void => {
      const expected = outcomeOf(interpretProtobuf, layout, bytes);
      assert.deepEqual(outcomeOf(readProtobuf, layout, bytes), expected);
      if (typeof expected === 'string') reasons.add(expected);
      else decoded++;
    };

    const property = fc.property(valuesOf(node), valuesOf(node), changes, (first, second, changed) => {
      compare(write(first));

      // Two messages in a row are merged.
      const bytes = Buffer.concat([write(first), write(second)]);
      compare(bytes);

      for (const [place, byte] of changed) {
        const at = place % bytes.length;
        compare(bytes.subarray(0, at));
        compare(bytes.map((old, i) => (i === at ? byte : old)));
        // In a tag, this changes the wire type; in a number, its value.
        compare(bytes.map((old, i) => (i === at ? old ^ 2 : old)));
      }
    });
    await fc.assert(property, { numRuns: RUNS });
  }

  assert.ok(decoded > 1000, `only ${decoded} inputs were decoded`);
  for (const reason of ['groups are not supported', 'a field has the number 0', 'a required value is missing']) {
    assert.ok(reasons.has(reason), reason);
  }
});
