/** `npm run test:differential`: compares the allocator with a release; see test/compat/differential/run.ts. */
import { ensureModules } from './lib/modules.mjs';
import { ensureAddon } from './lib/native.mjs';
import { run } from './lib/process.mjs';

await ensureModules();
ensureAddon();

const program = 'test/compat/differential/run.ts';
process.exitCode = await run(process.execPath, ['--import', 'tsx', program, ...process.argv.slice(2)]);
