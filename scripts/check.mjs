/**
 * `npm run check [-- NAME…]`: static checks: lint, layout, types, structure, generated documents and C++ warnings.
 * Names select some of them; `npm run lint` and `npm run typecheck` do that. The checks run in parallel, one per
 * processor, and continue after a failure. The output of a check is printed only if it fails.
 */
import { availableParallelism } from 'node:os';
import { ensureModules } from './lib/modules.mjs';
import { compileWithoutWarnings } from './lib/native.mjs';
import { captureLater, say } from './lib/process.mjs';

/** @typedef {{ code: number, text: string }} Outcome */

const node = (/** @type {string[]} */ ...args) => captureLater(process.execPath, args);

/** Runs the tidy tests; returns only the summary of failures, if there is one. */
async function tidy() {
  const { code, text } = await node('scripts/test.mjs', 'test/tidy/');
  return { code, text: text.slice(Math.max(0, text.indexOf('failing tests:'))) };
}

/** Checks the types of the source. The web UI has its own configuration, because it runs in a browser. */
async function types() {
  const tsc = (/** @type {string} */ project) => node('node_modules/typescript-native/bin/tsc', '--project', project);
  const forNode = await tsc('tsconfig.json');
  const forBrowser = await tsc('tsconfig.ui.json');
  return { code: forNode.code || forBrowser.code, text: forNode.text + forBrowser.text };
}

/** Sorted by duration, longest first. @type {Readonly<Record<string, () => Promise<Outcome>>>} */
const CHECKS = {
  lint: () => node('--max-old-space-size=6144', 'node_modules/eslint/bin/eslint.js', '--max-warnings=0', '.'),
  format: () => node('scripts/format.mjs', '--check'),
  types,
  'c++': compileWithoutWarnings,
  tidy,
  protocol: () => node('scripts/protocol.mjs', '--check'),
  configuration: () => node('scripts/configuration.mjs', '--check'),
  api: () => node('scripts/api.mjs', '--check'),
  features: () => node('scripts/features.mjs', '--check'),
};

const names = process.argv.slice(2);
const unknown = names.find((name) => !Object.hasOwn(CHECKS, name));
if (unknown !== undefined) {
  say(`unknown check ${unknown}; the checks are: ${Object.keys(CHECKS).join(', ')}`);
  process.exit(64);
}

await ensureModules();
const waiting = Object.entries(CHECKS).filter(([name]) => names.length === 0 || names.includes(name));
let failed = 0;

async function work() {
  for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
    const [name, check] = next;
    const start = performance.now();
    const { code, text } = await check();

    if (code !== 0) failed += 1;
    const shown = code === 0 ? text.match(/^.*SKIPPED.*\n/gm)?.join('') : text;
    process.stdout.write(shown ?? '');
    say(`${code === 0 ? 'ok    ' : 'FAILED'} ${name} (${((performance.now() - start) / 1000).toFixed(1)} s)`);
  }
}

await Promise.all(Array.from({ length: availableParallelism() }, work));
process.exit(failed === 0 ? 0 : 1);
