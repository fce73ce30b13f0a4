/** The commands of `mete slurm` on a real cluster give the answers that were recorded of Slurm. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openGround } from '../../e2e/ground.js';
import { FIRST_NUMBER, readCases, runCase } from './cases.js';
import { startForSlurm } from './cluster.js';

const skip = (process.platform !== 'linux' || process.getuid?.() !== 0) && 'the answers are those for root on Linux';

/** In the form of cases.txt. The refusals are mete's own, and the rest follows Slurm's manual. */
const UNRECORDED = `$ for name in 'a b' a//b -a; do sbatch --account="$name" --wrap true || echo refused; done
refused
refused
refused
$ submit --wrap true; await $J %T COMPLETED; sacct -nP -o JobID -j $J.batch
#001.batch
$ submit -b 2099-01-02T03:04:05 --wrap true; squeue -h --start -j $J -o %S
2099-01-02T03:04:05
$ scancel -s INT -t RUNNING $J 2>&1; scancel $J
scancel: error: job #002: nothing of it that is active matches the request
$ submit -a 1-3%1 --wrap 'exec sleep 300'; scancel $J"_3"; scontrol show job $J"_2" | grep -c 'by a user'; scancel $J
0
$ sbatch -QW -N2 -o out --wrap 'srun printenv SLURM_LAUNCH_NODE_IPADDR SLURM_SRUN_COMM_HOST'; uniq -c out | xargs
4 127.0.0.1
$ submit -H --wrap true; squeue -j $J -o %all | cut -d'|' -f1,5,12; scancel $J
JOBID|NAME|STATE
#003|wrap|PENDING
$ sacct -XP -j $J -o ALL | head -n 1 | tr '|' '\\n' | diff - <(sacct --helpformat)
$ sinfo -R | xargs
REASON USER TIMESTAMP NODELIST
$ sbatch -Q -J wide -N3 --cpu-freq=high --acctg-freq=task=60 --use-min-nodes --wrap true 2>&1; scancel -n wide
sbatch: warning: it needs 3 nodes, and the cluster has 2 that are suitable
$ srun -o 'as\\%j' echo text; cat as%j
text
$ inside() { sbatch -QW -N2 -o out --wrap "$1"; uniq -c out | xargs; }
$ inside 'env; srun env' | grep -cE ' (RANK|LOCAL_RANK|WORLD_SIZE|MASTER_PORT|PET_NNODES)='
0
=> 1
$ inside 'export MASTER_PORT=1234 WORLD_SIZE=8; srun sh -c "echo \\$MASTER_PORT \\$WORLD_SIZE"'
2 1234 8
$ A=1 B=2 inside 'unset A; srun sh -c "echo a\\$A b\\$B"; srun --export=NONE sh -c "echo b\\$B"'
2 a b2 2 b
$ echo 'echo startup' > .bashrc; HOME=$PWD inside 'srun echo task'
2 task
$ srun nosuch 2>&1 | head -n 1
srun: error: nosuch: command not found
$ submit -H -t 10-2 --wrap true; squeue -h -j $J -o '%.9l %5L'; scancel $J
10-02:00:00 10-02:00:00`;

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
    await context.test('answers that were not recorded', async () => {
      const { text, errors } = await runCase({ title: '', text: UNRECORDED }, ground.directory, env);
      assert.equal(text, UNRECORDED, errors);
    });
  } finally {
    await ground.close();
  }
});
