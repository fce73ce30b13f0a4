/** Random resources with every sort of lot, for the tests of the ledger. */
import assert from 'node:assert/strict';
import fc from '../../property.js';
import { type Extras, type Lot, ranges, scalar, set } from '../../../src/resources/lot.js';
import { Resources } from '../../../src/resources/resources.js';

export const NAMES = ['cpus', 'cpu', 'mem', 'disk', 'ports', 'zones'];

const RESERVED: Extras = { reservations: [{ type: 'DYNAMIC', role: 'a' }] };
const REFINED: Extras = { reservations: ['a', 'a/b'].map((role) => ({ type: 'DYNAMIC', role })) };

/** A role that may use all reservations. */
export const ROLE = 'a/b';

const extras = fc.constantFrom<Extras>({}, {}, {}, RESERVED, REFINED, { revocable: true });

/** Near both ends of the safe integers, so that ranges often touch and overlap. */
const item = fc.oneof(
  fc.nat(12),
  fc.nat(6).map((below) => Number.MAX_SAFE_INTEGER - below),
);
const pair = fc.tuple(item, item).map(([a, b]) => [Math.min(a, b), Math.max(a, b)] as const);

const scalars = fc
  .tuple(fc.constantFrom('cpus', 'cpu', 'mem', 'disk'), fc.constantFrom(0.001, 0.5, 1, 2, 3, 2 ** 30), extras)
  .map((parts) => scalar(...parts));
const ports = fc.tuple(fc.array(pair, { minLength: 1, maxLength: 3 }), extras).map((p) => ranges('ports', ...p));
const zones = fc.tuple(fc.shuffledSubarray([...'uvwxyz'], { minLength: 1 }), extras).map((p) => set('zones', ...p));
const mounts = fc.constantFrom(9, 10).map((size) => scalar('disk', size, { disk: { source: { type: 'MOUNT' } } }));

/** The path of a volume is a detail that arithmetic ignores. */
const volumes = fc.tuple(fc.boolean(), fc.constantFrom('here', 'there')).map(([shared, path]) => {
  const disk = {
    persistence: { id: shared ? 'common' : 'own' },
    volume: { mode: 'RW', container_path: path },
  } as const;
  return scalar('disk', 64, { ...RESERVED, disk, shared });
});

const lot: fc.Arbitrary<Lot> = fc.oneof(scalars, scalars, ports, ports, zones, mounts, volumes);

export const resources = fc.array(lot, { maxLength: 8 }).map((lots) => Resources.of(lots));

/** Stricter than `equals`: the order of lots and the details of volumes count. */
export function assertSame(actual: Resources, expected: Resources): void {
  assert.deepEqual(actual.toJSON(), expected.toJSON());
  assert.equal(actual.equals(expected), true);
}
