/** `npm run test:packages [-- NAME…]`: popular packages do on an agent that cannot see them what they do under Node. */
import { ensureDist } from './lib/dist.mjs';
import { ensureModules } from './lib/modules.mjs';
import { ensureAddon } from './lib/native.mjs';
import { run } from './lib/process.mjs';

await ensureModules();
await ensureDist();
ensureAddon();

const names = process.argv.slice(2);
const programs = ['test/e2e/node-reference/real-packages.ts'];
if (names.length === 0) programs.push('test/e2e/popular-packages.ts');

for (const program of programs) {
  const code = await run(process.execPath, ['--import', 'tsx', program, ...names]);
  if (code !== 0) process.exitCode = code;
}
