/**
 * `npm run coverage [-- WORD…]`: runs `npm test` with these arguments under c8. It prints which share of `src` the tests
 * and their processes have run, and writes the lines to coverage/index.html.
 */
import { ensureDist } from './lib/dist.mjs';
import { ensureModules } from './lib/modules.mjs';
import { run, say } from './lib/process.mjs';

/** Tests run dist/src, whose source maps lead to src. The bundles in dist have no maps, so they are not counted. */
const FILES = ['--include=dist/src/**', '--include=src/**'];
const REPORTS = ['--reporter=text-summary', '--reporter=html', '--merge-async'];

await ensureModules();
await ensureDist();

const tests = [process.execPath, 'scripts/test.mjs', ...process.argv.slice(2)];
process.exitCode = await run(process.execPath, ['node_modules/c8/bin/c8.js', ...FILES, ...REPORTS, ...tests]);
say('the covered lines are in coverage/index.html');
