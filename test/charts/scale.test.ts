/** Axes, units and downsampling: readable ticks, and no lost peaks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { linearScale, logScale } from '../../src/charts/scale.js';
import { downsample } from '../../src/charts/downsample.js';
import { valueText } from '../../src/charts/units.js';

const texts = (scale: { ticks: readonly { text: string }[] }): string[] => scale.ticks.map((tick) => tick.text);

test('linear axes have ticks in steps of the unit', () => {
  assert.deepEqual(texts(linearScale(0, 9, 'ms', 5, true)), ['0 ms', '2 ms', '4 ms', '6 ms', '8 ms', '10 ms']);
  assert.deepEqual(texts(linearScale(0, 120_000, 'ms', 5, true)), ['0 s', '30 s', '60 s', '90 s', '120 s']);
  assert.deepEqual(texts(linearScale(0, 86_400_000, 'ms', 5, true)), ['0 h', '6 h', '12 h', '18 h', '24 h']);
  assert.deepEqual(texts(linearScale(0, 1, 'share', 5, true)), ['0 %', '20 %', '40 %', '60 %', '80 %', '100 %']);
  assert.deepEqual(texts(linearScale(0, 14_000, 'tasks/s', 4, true)), ['0', '5,000', '10,000', '15,000 tasks/s']);
  assert.deepEqual(texts(linearScale(-1.5, 2.5e9, 'bytes', 3, false)), ['0 GB', '1 GB', '2 GB']);
});

test('an axis spans its range, also if all values are equal', () => {
  const free = linearScale(100, 350, 'ms', 5, false);
  assert.deepEqual([100, 225, 350, 400, 0].map(free.position), [0, 0.5, 1, 1, 0]);
  const rounded = linearScale(0, 350, 'ms', 5, true);
  assert.equal(rounded.position(400), 1);
  assert.ok(rounded.position(350) < 1);
  for (const value of [0, 7, -7]) assert.ok(Number.isFinite(linearScale(value, value, '', 5, true).position(value)));
});

test('logarithmic axes span whole decades; values not above zero are at the bottom', () => {
  const wide = logScale(0.5, 900, 'ms');
  assert.deepEqual(texts(wide), ['100 µs', '1 ms', '10 ms', '100 ms', '1 s']);
  const positions = [0.1, 10, 1000, 0, -3].map((value) => Number(wide.position(value).toFixed(12)));
  assert.deepEqual(positions, [0, 0.5, 1, 0, 0]);
  assert.deepEqual(texts(logScale(3, 8, '')), ['1', '2', '5', '10']);
  assert.deepEqual(texts(logScale(10, 10, '')), ['10', '20', '50', '100']);
});

test('downsampled lines keep first, last, and every peak of a column', () => {
  const spots = Array.from({ length: 100_000 }, (_, i) => ({ x: i / 1000, y: i % 2 }));
  spots[54_321] = { x: 54.321, y: 99 };
  spots[77_777] = { x: 77.777, y: -99 };
  const kept = downsample(spots);
  assert.ok(kept.length <= 4 * 100, `${kept.length} points`);
  assert.ok(kept.some((spot) => spot.y === 99) && kept.some((spot) => spot.y === -99));
  assert.deepEqual([kept[0], kept.at(-1)], [spots[0], spots.at(-1)]);
  assert.ok(
    kept.every((spot, i) => i === 0 || kept[i - 1]!.x <= spot.x),
    'in order',
  );
  const few = [
    { x: 0, y: 1 },
    { x: 3, y: 2 },
  ];
  assert.deepEqual(downsample(few), few);
});

test('values are shown in the most readable unit', () => {
  const times = [0, 0.0421, 1234, 7_200_000, NaN].map((value) => valueText(value, 'ms'));
  assert.deepEqual(times, ['0 ms', '42.1 µs', '1.23 s', '120 min', '–']);
  assert.deepEqual([valueText(1.25e9, 'bytes'), valueText(0.256, 'share')], ['1.25 GB', '25.6 %']);
  assert.deepEqual([valueText(1_234_567, 'tasks/s'), valueText(12, '')], ['1,234,567 tasks/s', '12']);
});
