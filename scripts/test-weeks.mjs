/** `npm run test:weeks [-- OPTION… STEP…]`: plays a team's weeks on real clusters; see test/weeks/README.md. */
import { ensureDist } from './lib/dist.mjs';
import { ensureModules } from './lib/modules.mjs';
import { ensureAddon } from './lib/native.mjs';
import { runTypeScript } from './lib/run-typescript.mjs';

await ensureModules();
await ensureDist();
ensureAddon();
await runTypeScript('test/weeks/run.ts', process.argv.slice(2));
