/** Slurm's jobs under `mete up`, whose agents share a hostname. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { openGround, PROGRAM, waitFor } from './ground.js';

test('each agent is a node, and a job can run a module on a cluster of its own', async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());
  const { output } = ground.start(['up', '--port', '0', '--agents', '2', '--resources', 'cpus:2;mem:2048']);
  const [master] = await waitFor(
    'the cluster',
    () => output.stdout.includes('try:') && /127\.0\.0\.1:\d+/.exec(output.stdout),
    () => output,
  );
  const env = { METE_MASTER: master };

  const mete = `${process.execPath} ${PROGRAM}`;
  const script = `${mete} slurm srun printenv SLURM_NODEID | sort; ${mete} run pi --local --cpus 1 --tasks 1 --points 100`;
  await ground.succeed(['slurm', 'sbatch', '--wait', '-N2', '-n4', '-o', 'out', '--wrap', script], { env });
  assert.match(readFileSync(join(ground.directory, 'out'), 'utf8'), /^0\n0\n1\n1\n[^]*π ≈/);

  const nodes = await ground.succeed(['slurm', 'srun', '-N2', 'printenv', 'SLURM_NODEID'], { env });
  assert.deepEqual(nodes.trim().split('\n').sort(), ['0', '1']);
});
