/** Marks in the units of their data become shapes in pixels. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { markupOf } from '../../src/charts/markup.js';
import { type Mark, plot } from '../../src/charts/plot.js';
import { plainScale } from '../../src/charts/scale.js';

const POINTS = [1, 4, 4, 2].map((y, x) => ({ x, y }));

function drawn(mark: Mark): string {
  const svg = plot({ width: 30, height: 40, label: '', x: plainScale(0, 3), y: plainScale(0, 4), marks: [mark] });
  return svg.children.map(markupOf).join('');
}

test('an area without a base reaches down to zero', () => {
  assert.equal(
    drawn({ kind: 'area', class: 'a', points: POINTS }),
    '<path class="a" d="M0,30L10,0L20,0L30,20L30,40L0,40"/>',
  );
});

test('the texts of close rules stand in rows of their own', () => {
  const marks = [10, 12, 14, 90].map((at): Mark => ({ kind: 'rule', class: 'm', axis: 'x', at, text: 'an event' }));
  const svg = plot({ width: 500, height: 100, label: '', x: plainScale(0, 100), y: plainScale(0, 1), marks });

  const texts = svg.children.map(markupOf).filter((markup) => markup.startsWith('<text'));
  assert.deepEqual(
    texts.map((text) => /dy="(.*?)"/.exec(text)?.[1]),
    [undefined, '1.25em', '2.5em', undefined],
  );
});

test('in a stepped area each value lasts until the next one', () => {
  assert.match(
    drawn({ kind: 'area', class: 'a', points: POINTS, isStepped: true }),
    /"M0,30L10,30L10,0L20,0L20,0L30,0L30,20/,
  );
});

test('a rule crosses the plot, and its text stays inside', () => {
  const rule = (at: number): string => drawn({ kind: 'rule', class: 'r', axis: 'x', at, text: 'end' });

  assert.match(rule(1), /^<line class="r" x1="10" x2="10" y1="0" y2="40"\/><text x="15" y/);
  assert.match(rule(3), /<text x="25" text-anchor="end"/);
});
