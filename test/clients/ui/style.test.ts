/** The web UI and reports have separate style sheets, which must have the same colors. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ROOT } from '../../../scripts/lib/process.mjs';
import { STYLE } from '../../../src/sim/report/style.js';

/** Values of custom properties by name: light, then dark. */
function colorsOf(css: string): Map<string, string[]> {
  const colors = new Map<string, string[]>();
  for (const [, name, value] of css.matchAll(/(--[a-z]\w*):\s*(#[0-9a-f]{3,6})/g)) {
    colors.set(name!, [...(colors.get(name!) ?? []), value!]);
  }
  return colors;
}

/** The contrast ratio of WCAG between two colors. */
function contrast(...colors: readonly [string, string]): number {
  const [light, dark] = colors
    .map((color) => {
      const full = color.length === 4 ? color.replace(/[0-9a-f]/g, '$&$&') : color;
      const [r, g, b] = [1, 3, 5].map((at) => {
        const value = Number.parseInt(full.slice(at, at + 2), 16) / 255;
        return value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4;
      });
      return 0.2126 * r! + 0.7152 * g! + 0.0722 * b!;
    })
    .sort((a, b) => b - a);
  return (light! + 0.05) / (dark! + 0.05);
}

test('texts of the web UI have enough contrast, light and dark', () => {
  const colors = colorsOf(readFileSync(join(ROOT, 'src/clients/ui/style.css'), 'utf8'));
  for (const text of ['--ink', '--soft', '--bad', '--c0']) {
    for (const ground of ['--paper', '--raised']) {
      for (const mode of [0, 1]) {
        const ratio = contrast(colors.get(text)![mode]!, colors.get(ground)![mode]!);
        assert.ok(ratio >= 4.5, `${text} on ${ground}: ${ratio.toFixed(2)}`);
      }
    }
  }
});

test('the web UI has the colors of reports, light and dark', () => {
  const ofReports = colorsOf(STYLE);
  const { '--raised': raised, ...shared } = Object.fromEntries(
    colorsOf(readFileSync(join(ROOT, 'src/clients/ui/style.css'), 'utf8')),
  );
  assert.equal(raised?.length, 2);
  assert.ok(Object.keys(shared).length >= 8);
  for (const [name, values] of Object.entries(shared)) assert.deepEqual(values, ofReports.get(name), name);
});
