/**
 * `npm run figures [-- WORD]` measures the figures of docs/performance.md, and writes them there (bench/figures).
 */
import { ensureDist } from './lib/dist.mjs';
import { ensureModules } from './lib/modules.mjs';
import { ensureAddon } from './lib/native.mjs';
import { run, withholdExtraCertificates } from './lib/process.mjs';

await ensureModules();
await ensureDist();
ensureAddon();
withholdExtraCertificates();
process.exit(await run(process.execPath, ['dist/bench/figures/write.js', ...process.argv.slice(2)]));
