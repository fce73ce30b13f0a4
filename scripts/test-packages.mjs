/** `npm run test:packages`: runs popular packages that read files of their own on an agent that cannot see them. */
import { ensureDist } from './lib/dist.mjs';
import { ensureModules } from './lib/modules.mjs';
import { ensureAddon } from './lib/native.mjs';
import { runTypeScript } from './lib/run-typescript.mjs';

await ensureModules();
await ensureDist();
ensureAddon();
await runTypeScript('test/e2e/popular-packages.ts', process.argv.slice(2));
