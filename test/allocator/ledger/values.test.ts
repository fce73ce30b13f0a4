/** Packed values are the `Resources` that they stand for, and have the same arithmetic. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../property.js';
import { TypeScriptEngine } from '../../../src/allocator/engine/typescript-engine.js';
import { Encoding } from '../../../src/allocator/program/encoding.js';
import { EngineProgram } from '../../../src/allocator/program/program.js';
import { valueEnd } from '../../../src/allocator/program/value-codec.js';
import type { Resources } from '../../../src/resources/resources.js';
import { seedCount } from '../../seeds.js';
import { lot, res } from '../fixtures.js';
import { assertSame, NAMES, resources } from './resources.js';

const SORTERS = { randomRoles: false, randomFrameworks: false, hierarchicalRoles: false };
const RUNS = { numRuns: seedCount(1000) };

/** A codec, and the store of the engine that learns its descriptors. */
function start() {
  const engine = new TypeScriptEngine({ kinds: NAMES.length, seed: 1, incremental: true, ...SORTERS });
  const program = new EngineProgram(engine);
  const encoding = new Encoding(program);
  for (const name of NAMES) encoding.kind(name);

  const { codec } = encoding;
  const { values } = engine['tables'];
  const pack = (value: Resources): Float64Array => {
    const numbers = codec.pack(value)!;
    program.flush();
    return numbers.slice(0, valueEnd(numbers, 0));
  };
  const make = (value: Resources): number => {
    const numbers = pack(value);
    return values.make(numbers, 1, numbers.length);
  };

  /** Takes the reference. */
  const consume = (value: number): Resources => {
    const numbers = Float64Array.of(
      values.length(value),
      ...values.cells.slice(values.begin(value), values.end(value)),
    );
    values.drop(value);
    return codec.unpack(numbers, 0);
  };
  return { codec, values, pack, make, consume };
}

test('a codec unpacks what it has packed, also after it has learnt other values', async () => {
  const roundTrips = (list: Resources[]): void => {
    const { codec, pack } = start();
    const packed = list.map(pack);
    list.forEach((value, at) => assertSame(codec.unpack(Float64Array.of(7, ...packed[at]!), 1), value));
  };
  await fc.assert(fc.property(fc.array(resources), roundTrips), { numRuns: seedCount(200) });
});

test('values that share their lots are those that were packed, also at the limits of the keys', async () => {
  const limits = [2 ** 21 - 1, 2 ** 21].flatMap((end) => [0, 1, end].map((begin) => res(`ports:[${begin}-${end}]`)));
  const amounts = [-1, 0, 1].map((more) => res(`mem:${(2 ** 42 + more) / 1000}`));
  const roundTrips = (list: Resources[]): void => {
    const { codec, pack } = start();
    const all = [...list, ...limits, ...amounts, res('ports:[0-0]'), res('ports:[1-1]')];
    for (const value of [...all, ...all]) assertSame(codec.unpackOneOfMany(pack(value), 0), value);
  };
  await fc.assert(fc.property(fc.array(resources), roundTrips), { numRuns: seedCount(200) });
});

test('a codec packs a value with a port as their sum', async () => {
  const packsSum = (value: Resources, port: number): void => {
    const { codec } = start();
    assertSame(codec.unpack(codec.pack(value, port)!, 0), value.plus(res(`ports:[${port}-${port}]`)));
  };
  await fc.assert(fc.property(resources, fc.nat(20), packsSum), { numRuns: seedCount(200) });
});

test('a codec packs no unknown name, and no packed value contains one', () => {
  const { codec, pack } = start();
  const known = res('cpus:1');
  const packed = pack(known);
  assert.equal(codec.pack(res('cpus:2;gpus:1')), null);
  assert.equal(codec.contains(packed, 0, res('gpus:1')), false);
  assert.deepEqual(pack(known), packed);
});

test('sums and differences are those of Resources, and leave no value behind', async () => {
  const compute = (a: Resources, b: Resources): void => {
    const { values, make, consume } = start();
    const [left, right] = [make(a), make(b)];
    assert.equal(consume(values.plus(left, right)).equals(a.plus(b)), true);
    assertSame(consume(values.minus(left, right)), a.minus(b));
    assertSame(consume(values.nonShared(left)), a.nonShared());

    assertSame(consume(left), a);
    assertSame(consume(right), b);
    assert.equal(values.count, 0);
  };
  await fc.assert(fc.property(resources, resources, compute), RUNS);
});

test('a sum of two variants of a volume has the details that Resources gives it', () => {
  const { values, make, consume } = start();
  const mountedAt = (path: string): Resources => {
    const disk = { persistence: { id: 'data' }, volume: { mode: 'RW', container_path: path } } as const;
    return lot('disk', 64, { reservations: [{ type: 'DYNAMIC', role: 'a' }], disk, shared: true });
  };

  for (const a of [mountedAt('here').plus(res('mem:1')), mountedAt('here')]) {
    for (const b of [mountedAt('there'), mountedAt('there').plus(res('cpus:1'))]) {
      assertSame(consume(values.plus(make(a), make(b))), a.plus(b));
    }
  }
});

test('a value contains what its Resources contain, in the store and in the codec', async () => {
  const { codec, values, pack, make } = start();
  const compare = (a: Resources, b: Resources): void => {
    const related = [a, b, a.plus(b), a.minus(b)];
    for (const whole of related) {
      for (const part of related) {
        assert.equal(values.contains(make(whole), make(part)), whole.contains(part));
        assert.equal(codec.contains(pack(whole), 0, part), whole.contains(part));
      }
    }
  };
  await fc.assert(fc.property(resources, resources, compare), RUNS);
});
