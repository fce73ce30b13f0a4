/** The modules in docs/examples run, and docs/run/modules.md shows the current one. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { runModule } from '../../src/framework/modules/shell/run-module.js';
import { startInProcessCluster } from './in-process-cluster.js';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const NOVEL = `${ROOT}data/anna-karenina.txt`;
const page = readFileSync(`${ROOT}docs/run/modules.md`, 'utf8');

test('docs/run/modules.md shows the current longest-line.js', () => {
  const at = page.indexOf('<!-- docs/examples/longest-line.js -->');
  const start = page.indexOf('\n', page.indexOf('```', at)) + 1;
  const source = readFileSync(`${ROOT}docs/examples/longest-line.js`, 'utf8');
  assert.ok(at > 0);
  assert.equal(page.slice(start, page.indexOf('```', start)), source.slice(source.indexOf('\nimport ') + 1));
});

test('a module in JavaScript runs: the longest line of the novel, twice', async () => {
  const cluster = await startInProcessCluster();
  const module = `${ROOT}docs/examples/longest-line.js`;
  const outcome = await runModule({ module, inputs: [NOVEL], copies: 2, masters: [cluster.address] });
  await cluster.close();
  assert.equal(outcome.status, 'finished');
  const lines = readFileSync(NOVEL, 'utf8').split(/\r?\n/);
  const longest = lines.reduce((a, b) => (b.length > a.length || (b.length === a.length && b < a) ? b : a));
  const printed = outcome.status === 'finished' ? [...outcome.print()].join('') : '';
  assert.equal(printed, `${longest.length} characters: ${longest}\n`);
  assert.ok(cluster.tasks.length > 2);
});

test('the longest line of empty inputs is empty', async () => {
  const module = `${ROOT}docs/examples/longest-line.js`;
  const outcome = await runModule({ module, inputs: [], masters: ['127.0.0.1:9'] });
  assert.equal(outcome.status === 'finished' && [...outcome.print()].join(''), '0 characters: \n');
});

test('a module in TypeScript runs, with an option from a command line; its result is shown as JSON', async () => {
  const cluster = await startInProcessCluster();
  const module = `${ROOT}docs/examples/primes.ts`;
  const outcome = await runModule({ module, options: { below: '100_000' }, masters: [cluster.address] });
  await cluster.close();
  assert.equal(outcome.status, 'finished');
  const printed = outcome.status === 'finished' ? [...outcome.print()].join('') : '';
  assert.deepEqual(JSON.parse(printed), { below: 100_000, primes: 9592 });
});
