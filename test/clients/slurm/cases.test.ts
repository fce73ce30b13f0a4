/** The commands of `mete slurm` on a real cluster give the answers that were recorded of Slurm. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openGround } from '../../e2e/ground.js';
import { FIRST_NUMBER, readCases, runCase } from './cases.js';
import { startForSlurm } from './cluster.js';

const skip = (process.platform !== 'linux' || process.getuid?.() !== 0) && 'the answers are those for root on Linux';

test('the commands answer as Slurm does', { skip }, async (context) => {
  const ground = await openGround();
  try {
    const { env } = await startForSlurm(ground);
    await ground.succeed(['slurm', 'sbatch', '--hold', `--array=1-${FIRST_NUMBER - 1}`, '--wrap=true'], { env });
    await ground.succeed(['slurm', 'scancel', '1'], { env });
    for (const given of readCases().cases) {
      await context.test(given.title, async (inner) => {
        const { text, errors } = await runCase(given, ground.directory, env);
        if (text !== given.text) inner.diagnostic(errors);
        assert.equal(text, given.text);
      });
    }
  } finally {
    await ground.close();
  }
});
