/** The commands of `mete slurm` on a real cluster give the answers that were recorded of Slurm. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openGround } from '../../e2e/ground.js';
import { FIRST_NUMBER, readCases, runCase } from './cases.js';
import { startForSlurm } from './cluster.js';

const skip = (process.platform !== 'linux' || process.getuid?.() !== 0) && 'the answers are those for root on Linux';

/** In the form of cases.txt. Slurm answers these in another way: messages, lists of fields and addresses. */
const UNRECORDED = `$ for name in 'a b' a//b -a; do sbatch --account="$name" --wrap true || echo refused; done
refused
refused
refused
$ submit -H --wrap true; scancel -s INT -t RUNNING $J 2>&1; scancel $J
scancel: error: job #001: nothing of it that is active matches the request
$ sbatch -QW -N2 -o out --wrap 'srun printenv SLURM_LAUNCH_NODE_IPADDR SLURM_SRUN_COMM_HOST'; uniq -c out | xargs
4 127.0.0.1
$ submit -H --wrap true; squeue -j $J -o %all | cut -d'|' -f1,5,12; scancel $J
JOBID|NAME|STATE
#002|wrap|PENDING
$ sacct -XP -j $J -o ALL | head -n 1 | tr '|' '\\n' | diff - <(sacct --helpformat)
$ sbatch -Q -J wide -N3 --cpu-freq=high --acctg-freq=task=60 --use-min-nodes --wrap true 2>&1; scancel -n wide
sbatch: warning: it needs 3 nodes, and the cluster has 2 that are suitable
$ TMPDIR=/missing sbatch -QW -o out --wrap 'srun echo task'; cat out
task
$ srun nosuch 2>&1 | head -n 1
srun: error: nosuch: command not found
$ sbatch -Q -J wide -N200 --wrap true 2>&1; scancel -n wide
sbatch: warning: it needs 200 nodes, and the cluster has fewer that are suitable
$ srun -N2 -n1 printenv SLURM_NNODES
1
$ seq 50000 > in0; echo b > in1; srun -N2 -i in0 wc -l; srun -N2 -l -i in%t head -n 1 | sort
50000
50000
0: 1
1: b
$ sbatch -QW -n2 -o out --wrap 'srun -i in0 tail -n 1; srun -i nosuch true || srun -i / true || echo no'; cut -c-20 out
50000
50000
srun: error: --input
srun: error: --input
no
$ submit -W -N2 -c2 --mem=100 --wrap true; sacct -nP -j $J -o AllocCPUS,NNodes,AllocTRES
4|2|cpu=4,mem=200M,node=2
2|1|cpu=2,mem=100M,node=1
$ printf '%s\\n' '#!/bin/bash' 'unset -f f' 'env -u a.b srun env' > odd; f() { :; }; g() { :; }; export -f f g
$ env a.b=1 c.d=2 sbatch -QW -N2 -o out odd; grep -oE '^(BASH_FUNC_[fg]%|a[.]b|c[.]d)' out | sort | uniq -c | xargs
2 BASH_FUNC_g% 2 c.d
$ sbatch -QW -o out --wrap 'srun --jobid $SLURM_JOBID echo own; srun --jobid 1 true'; cut -c-20 out
own
srun: error: --jobid
$ L=$(printf 'caf\\351'); { sbatch odd $L; sbatch --wrap "cat $L"; srun cat $L; } 2>&1 | grep -c 'it is not UTF-8'
3
$ V=$L sbatch -QW --wrap true 2>&1; V=$L srun -Q true 2>&1; V=$L sbatch -QW --export=NONE --wrap true 2>&1
sbatch: warning: $V is not UTF-8
srun: warning: $V is not UTF-8
$ sbatch -t 366-0 --wrap true 2>&1; sbatch -QW -o out --wrap 'srun -D /missing pwd'; head -n 1 out
sbatch: error: --time "366-0": write at most 365 days, or UNLIMITED
srun: error: cannot enter /missing
$ submit -W --wrap true; K=$J; submit -W --wrap true; sacct -nP -o JobName -j $K.batch,$J | xargs
batch wrap batch
$ sacct -nP -o JobName -j $K,$J.0 | xargs; sacct -XnP -o JobName -j $K.batch
wrap batch wrap
wrap
$ for value in user no exclusive; do SBATCH_EXCLUSIVE=$value sbatch --test-only --wrap true 2>&1 | cut -c-33; done
sbatch: error: --exclusive "user"
sbatch: the options are valid; no
sbatch: the options are valid; no
$ submit --wrap 'trap "echo saved > state; exit" TERM; echo $$ > pid; kill -s STOP $$; exec sleep 300'
$ until [ -s pid ] && grep -q '^State:.T' /proc/$(cat pid)/status; do sleep 0.1; done
$ scancel $J; await $J %T CANCELLED; cat state
saved
$ sbatch -W -H --parsable --wrap true > id 2> err & until [ -s id ]; do sleep 0.1; done
$ kill -s USR1 $!; scontrol release $(cat id); wait $!; echo $?; cat err
0
$ submit -a 1-200%1 -o log/%a --wrap '[ $SLURM_ARRAY_TASK_ID -lt 40 ] || { touch up; exec sleep 300; }'
$ until [ -e up ]; do sleep 0.1; done; await \${J}_40 %T RUNNING; scancel $J; await \${J}_40 %T CANCELLED; grep -l CANCELLED log/*
log/40
$ mete() { $(sed -n 's/^exec \\(.*\\) slurm sbatch.*/\\1/p' $(command -v sbatch) | tr -d "'") "$@"; }
$ mete run --duration 2secs --chdir . --stdout late -- sleep 300 2> /dev/null; grep -o 'DUE.*' late
DUE TO TIME LIMIT ***
$ sbatch -QW -N2 --wrap 'srun -K sh -c "[ \\$SLURM_PROCID = 1 ] && exec sleep 300"'
=> 143`;

const WITH_GPUS = `$ until [ -n "$(sinfo -h -n 127.0.0.3)" ]; do sleep 0.1; done
$ inside() { sbatch -QW -o out --exclusive -w 127.0.0.3 --wrap "$1"; xargs < out; }
$ inside 'printenv SLURM_JOB_GPUS SLURM_GPUS_ON_NODE; srun --gres=none printenv CUDA_VISIBLE_DEVICES'
0,1,2,3 4
$ inside 'srun -n2 -l --gpu-bind=map_gpu:3,1 printenv CUDA_VISIBLE_DEVICES | sort'
0: 3 1: 1
$ inside 'srun -n1 printenv SLURM_STEP_GPUS; srun -n2 --gpus-per-task=1 printenv SLURM_STEP_GPUS'
0,1,2,3 0,1 0,1
$ inside 'SLURM_STEP_GPUS=7 srun -n1 --gres=none printenv SLURM_STEP_GPUS 2> /dev/null || echo unset'
unset
$ inside 'unset SLURM_GPUS_ON_NODE SLURM_JOB_CPUS_PER_NODE; srun -n1 -c2 --gpus=+2 printenv CUDA_VISIBLE_DEVICES'
0,1
$ sbatch -QW -p gpu,nosuch --wrap true 2>&1
sbatch: warning: partition "nosuch" has no suitable node`;

test('the commands answer as Slurm does', { skip }, async (context) => {
  const ground = await openGround();
  try {
    const cluster = await startForSlurm(ground);
    const { env } = cluster;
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
    await context.test('an exclusive job and its steps know their GPUs', async () => {
      const flags = ['--resources', 'cpus:4;mem:8000;gpus:4', '--attributes', 'partition:gpu'];
      await cluster.addAgent(['--ip', '127.0.0.3', '--hostname', '127.0.0.3', ...flags]);
      const { text, errors } = await runCase({ title: '', text: WITH_GPUS }, ground.directory, env);
      assert.equal(text, WITH_GPUS, errors);
    });
  } finally {
    await ground.close();
  }
});
