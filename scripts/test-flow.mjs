/** `npm run test:flow [-- SEEDS]`: checks the laws of the flow of offers in random plays; see test/sim/flow/run.ts. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { ensureDist } from './lib/dist.mjs';
import { ensureModules } from './lib/modules.mjs';
import { ensureAddon } from './lib/native.mjs';
import { ROOT, run } from './lib/process.mjs';
import { translateTests } from './lib/test-files.mjs';

/** The tests as JavaScript, which runs the plays much faster than tsx. */
const TREE = `build-tests-${process.pid}`;

/** Nearly all objects of a play die young. */
const V8_FLAGS = ['--min-semi-space-size=64', '--max-semi-space-size=64', '--single-threaded-gc'];

await ensureModules();
await ensureDist();
ensureAddon();

try {
  await translateTests(TREE);
  const program = join(TREE, 'test/sim/flow/run.js');
  process.exitCode = await run(process.execPath, [...V8_FLAGS, program, ...process.argv.slice(2)]);
} finally {
  rmSync(join(ROOT, TREE), { recursive: true, force: true });
}
