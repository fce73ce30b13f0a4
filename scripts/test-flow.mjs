/** `npm run test:flow [-- SEEDS]`: checks the laws of the flow of offers in random plays; see test/sim/flow/run.ts. */
import { ensureModules } from './lib/modules.mjs';
import { ensureAddon } from './lib/native.mjs';
import { runTypeScript } from './lib/run-typescript.mjs';

await ensureModules();
ensureAddon();
await runTypeScript('test/sim/flow/run.ts', process.argv.slice(2));
