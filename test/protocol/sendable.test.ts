/** Values of user jobs: sent values arrive unchanged, and values that cannot be sent are rejected with their path. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pack, unpack } from '../../src/protocol/codec/pack.js';
import { checkPrintable, sendable } from '../../src/protocol/codec/sendable.js';

const sent = (value: unknown): unknown => unpack(pack(sendable(value, 'result')));

/** An object with keys that a literal cannot define. */
const keyed = (json: string): Record<string, unknown> => JSON.parse(json) as Record<string, unknown>;

test('plain values, and keys with a special meaning in JavaScript, arrive unchanged', () => {
  const values: unknown[] = [
    null,
    undefined,
    [1, -2.5, NaN, Infinity, 2 ** 53, 'ü', true],
    [5n, 2n ** 70n],
    keyed('{"__proto__": 5, "__proto_": 6, "a": 1}'),
    keyed('{"toJSON": 3, "constructor": 1, "hasOwnProperty": 2, "valueOf": 4, "then": 5}'),
    [{ deep: new Map([['x', keyed('{"__proto__": {"toJSON": [1]}}')]]) }, 'after'],
    new Map<unknown, unknown>([
      [1, 'a'],
      ['__proto__', new Set([1, 'b'])],
    ]),
    new Date(5),
    /a/gi,
  ];
  for (const value of values) assert.deepEqual(sent(value), value);
  assert.deepEqual(sent(keyed('{"a": {"__proto__": 1}, "b": 2}')), keyed('{"a": {"__proto__": 1}, "b": 2}'));
  assert.equal(({} as { polluted?: number }).polluted, undefined);
  assert.deepEqual(sent(new Float64Array([1.5])), new Float64Array([1.5]));
});

test('copies only when necessary', () => {
  const value = { list: [1, NaN, { a: NaN }], map: new Map([['k', new Set([NaN])]]) };
  assert.equal(sendable(value, 'result'), value);
});

class Sum {
  count = 3;
  add(more: number): void {
    this.count += more;
  }
}

class Mean {
  sum = 1;
  get mean(): number {
    return this.sum / 2;
  }
}

class Hidden {
  readonly #count = 3;
  show(): number {
    return this.#count;
  }
}

class Money {
  cents = 5;
  toJSON(): string {
    return '0.05';
  }
}

test('instances are sent as their fields, subclasses of Map and Set as Map and Set', () => {
  assert.deepEqual(sent([new Sum()]), [{ count: 3 }]);
  class Counter extends Map<string, number> {}
  class Names extends Set<string> {}
  const value = { counter: new Counter([['a', 1]]), names: new Names(['b']) };
  assert.deepEqual(sent(value), { counter: new Map([['a', 1]]), names: new Set(['b']) });
});

test('values that would lose data are rejected with their path', () => {
  const loop: unknown[] = [];
  loop.push({ again: loop });
  const wrong: [unknown, RegExp][] = [
    [{ lines: Promise.resolve(1) }, /result\.lines "a Promise": it cannot be sent; await it/],
    [() => 42, /result "function \(anonymous\)": it cannot be sent; call it/],
    [{ a: [0, { 'b c': Math.max }] }, /result\.a\[1\]\["b c"\] "function max"/],
    [[Symbol('x')], /result\[0\] "Symbol\(x\)"/],
    [new Map([['k', new WeakMap()]]), /result\.k "an instance of WeakMap": .*its content would be lost/],
    [new Set([() => 1]), /result\[\(item\)\]/],
    [new Map([[() => 1, 1]]), /result\[\(key\)\]/],
    [{ mean: new Mean() }, /result\.mean "an instance of Mean": .*its accessor mean would be lost/],
    [new Hidden(), /result "an instance of Hidden": .*its content would be lost/],
    [{ price: new Money() }, /result\.price "an instance of Money"/],
    [[1].values(), /result "an instance of .*": it cannot be sent/],
    [loop, /result\[0\]\.again\[0\].*…? ?"a value": it is cyclic/],
  ];
  for (const [value, message] of wrong) {
    assert.throws(() => sendable(value, 'result'), { code: 'INVALID_ARGUMENT', message });
  }
});

test('values that JSON would omit cannot be printed; class instances print as in JSON', () => {
  for (const value of [{ a: new Sum(), b: new Mean(), c: new Money(), d: new URL('http://x') }, undefined, 5n]) {
    checkPrintable(value, 'result');
  }
  for (const value of [Promise.resolve(), { a: () => 1 }, [Symbol('x')], new WeakSet()]) {
    assert.throws(() => checkPrintable(value, 'result'), /it cannot be printed/);
  }
});
