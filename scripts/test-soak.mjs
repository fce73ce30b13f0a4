/** `npm run test:soak [-- MINUTES]`: runs the cluster of docs/operate/high-availability.md under jobs, and checks its memory. */
import { ensureDist } from './lib/dist.mjs';
import { ensureModules } from './lib/modules.mjs';
import { ensureAddon } from './lib/native.mjs';
import { runTypeScript } from './lib/run-typescript.mjs';

await ensureModules();
await ensureDist();
ensureAddon();
await runTypeScript('test/faults/soak.ts', process.argv.slice(2));
