/** The tables and charts of the manual are generated from the stored results. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { MEASUREMENTS } from '../../bench/figures/measurements.js';
import { generatedFiles } from '../../bench/figures/pages.js';

test('the tables and charts of the manual show the stored results', () => {
  for (const [path, content] of generatedFiles()) {
    assert.equal(readFileSync(path, 'utf8'), content, `${path} differs; run npm run figures -- --redraw`);
    assert.doesNotMatch(content, /NaN|undefined/, path);
  }
});

test('the page on performance names the command of each measurement', () => {
  const lines = readFileSync('docs/performance.md', 'utf8').split('\n');
  const commands = lines.map((line) => line.replace(/ --svg \S+$/, ''));
  for (const { command } of Object.values(MEASUREMENTS)) assert.ok(commands.includes(`mete ${command}`), command);
});
