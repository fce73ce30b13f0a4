/**
 * `npm run check`: static checks: types, lint, structure, generated documents and C++ warnings. The steps run in
 * parallel, one per processor, and continue after a failure. The output of a step is printed only if it fails.
 * `--without-tidy` leaves out the tests of the structure, which are part of `npm run test:long`.
 */
import { availableParallelism } from 'node:os';
import { ensureModules } from './lib/modules.mjs';
import { compileWithoutWarnings, ensureAddon } from './lib/native.mjs';
import { captureLater, say } from './lib/process.mjs';

const node = (/** @type {string[]} */ ...args) => captureLater(process.execPath, args);

/** Runs the tidy tests; returns only the summary of failures, if there is one. */
async function tidy() {
  const { code, text } = await node('scripts/test.mjs', 'test/tidy/');
  return { code, text: text.slice(Math.max(0, text.indexOf('failing tests:'))) };
}

/**
 * Sorted by duration, longest first. @type {{ name: string, step: () => Promise<{ code: number, text: string }> }[]}
 */
const STEPS = [
  { name: 'lint', step: () => node('node_modules/eslint/bin/eslint.js', '--max-warnings=0', '.') },
  { name: 'C++ warnings', step: compileWithoutWarnings },
  { name: 'tidy', step: tidy },
  { name: 'types', step: () => node('node_modules/typescript/bin/tsc', '--noEmit') },
  { name: 'types of the web UI', step: () => node('node_modules/typescript/bin/tsc', '-p', 'tsconfig.ui.json') },
  { name: 'protocol', step: () => node('scripts/protocol.mjs', '--check') },
  { name: 'configuration', step: () => node('scripts/configuration.mjs', '--check') },
  { name: 'api', step: () => node('scripts/api.mjs', '--check') },
  { name: 'features', step: () => node('scripts/features.mjs', '--check') },
];

await ensureModules();
ensureAddon();
const waiting = STEPS.filter(({ name }) => name !== 'tidy' || !process.argv.includes('--without-tidy'));
let failed = 0;

async function work() {
  for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
    const start = performance.now();
    const { code, text } = await next.step();
    if (code !== 0) {
      failed += 1;
      process.stdout.write(text);
    }
    say(`${code === 0 ? 'ok    ' : 'FAILED'} ${next.name} (${((performance.now() - start) / 1000).toFixed(1)} s)`);
  }
}

await Promise.all(Array.from({ length: availableParallelism() }, work));
process.exit(failed === 0 ? 0 : 1);
