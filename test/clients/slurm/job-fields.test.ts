/** What the commands show of jobs that wait, change or never start, and which nodes and resources steps may name. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openGround } from '../../e2e/ground.js';
import { runCase } from './cases.js';
import { startForSlurm } from './cluster.js';

const skip = (process.platform !== 'linux' || process.getuid?.() !== 0) && 'the answers are those for root on Linux';

/** In the form of cases.txt. */
const CASES = {
  'a step gets only the kinds of resources that its job has': `$ inside() { sbatch -QW -o out $1 --wrap "$2"; cat out; }
$ inside -n1 'srun --gres fpga:1 echo task || echo refused'
srun: error: --gres "fpga:1": the job has fpga:0 on a node
refused
$ inside --gres=fpga:1 'srun --gres fpga:1 echo task; srun --gres fpga:2 echo task || echo refused'
task
srun: error: --gres "fpga:2": the job has fpga:1 on a node
refused`,

  'the listed nodes are among those of a job or step': `$ sbatch -QW -o out -w 127.0.0.2 -N2 --wrap 'srun -w 127.0.0.2 -N2 printenv SLURMD_NODENAME'; sort out
127.0.0.1
127.0.0.2`,

  'a member that has ended keeps its time limit': `$ submit -a 0-2%1 -t 5 --wrap 'until [ $SLURM_ARRAY_TASK_ID = 0 -o -e go ]; do sleep 0.1; done'; await \${J}_1 %T RUNNING
$ scontrol update JobId=$J TimeLimit=9; squeue -h -t all -j $J -S i -o '%K %l'
0 5:00
1 9:00
2 9:00
$ touch go; recorded $J COMPLETED; sacct -XnP -j $J -o Timelimit | xargs; scontrol show job \${J}_0 | pick TimeLimit
00:05:00 00:09:00 00:09:00
TimeLimit=00:05:00`,

  'scontrol update changes what can change in place': `$ submit -a 0-2%1 -b now+1hour --wrap 'sleep 100'
$ scontrol update JobId=$J Nice=10 Requeue=0 ArrayTaskThrottle=2 StartTime=now; await \${J}_1 %T RUNNING
$ squeue -h -r -j $J -S i -o '%K %T %y' | tail -n 2; scontrol show job \${J}_1 | pick Requeue
1 RUNNING 10
2 PENDING 10
Requeue=0
$ scontrol update job $J ArrayTaskThrottle=0; await \${J}_2 %T RUNNING
$ for word in Requeue=2 NumCPUs=2; do scontrol update JobId=$J $word 2>&1 | cut -d, -f1; done; scancel $J
scontrol: error: Requeue "2": write a whole number from 0 to 1
scontrol: error: update "NumCPUs=2": only TimeLimit`,

  'a script has the variables of newer versions of Slurm': `$ inside() { sbatch -QW -o out $1 --wrap "$2"; cat out; }
$ inside -t10 'echo $((SLURM_JOB_END_TIME - SLURM_JOB_START_TIME)) $((SLURM_JOB_START_TIME <= $(date +%s))) $((SLURM_TASK_PID - $$))'
600 1 0
$ inside '-c2 --export=NONE' 'echo $SLURM_TRES_PER_TASK $SLURM_EXPORT_ENV; A=1 srun printenv A 2> /dev/null || echo unset'
cpu=2 NONE
unset
$ SLURM_EXPORT_ENV=all inside --export=NONE 'A=1 srun printenv A'
1`,

  'the ranks of a cancelled MPI program keep their grace period': `$ echo 'echo cmd=init pmi_version=1 >&$PMI_FD; read -u $PMI_FD' > rank.sh
$ echo '[ $PMI_RANK = 0 ] && trap "sleep 1; touch saved; exit" TERM; touch up$PMI_RANK; sleep 100 & wait' >> rank.sh
$ submit -N1 -n2 --wrap 'exec srun bash rank.sh'; until [ -e up0 -a -e up1 ]; do sleep 0.1; done
$ scancel $J; await $J %T CANCELLED; ls saved
saved`,

  'a job that its dependency has cancelled says so': `$ submit -H -a 0-1 --wrap 'exit $SLURM_ARRAY_TASK_ID'; A=$J; follow() { submit --kill-on-invalid-dep=yes "$@" --wrap true; }
$ follow -d afterok:$A; B=$J; follow -a 0-1 -d aftercorr:$A; C=$J; follow -d afterok:$A; scancel $J
$ scontrol release $A; await $B %T CANCELLED; await \${C}_0 %T COMPLETED; await \${C}_1 %T CANCELLED
$ squeue -h -t all -j $B,$C,$J -S i -o '%T %r'; sacct -XnP -j $B -o Reason
CANCELLED DependencyNeverSatisfied
COMPLETED None
CANCELLED DependencyNeverSatisfied
CANCELLED None
DependencyNeverSatisfied
$ follow -a 0-1 -d afterok:\${A}_1; recorded $J CANCELLED; squeue -h -t all -j $J -o %r | sort -u
DependencyNeverSatisfied`,

  'a waiting job shows the nodes that its tasks need': `$ submit -H -n6 --wrap true; squeue -h -j $J -o '%D %C'; scancel $J
2 6`,

  'waiting jobs are listed in the order of the queue': `$ submit -J line -N2 --exclusive --wrap 'sleep 100'; await $J %T RUNNING
$ for minutes in 5 60 20; do submit -J line -c4 -t $minutes --wrap true; done; squeue -h -n line -t PD -o %l | xargs
5:00 20:00 1:00:00
$ scancel -n line`,

  'sacct says that it omits earlier runs': `$ submit --wrap true; recorded $J COMPLETED; scontrol requeue $J; recorded $J COMPLETED
$ sacct -DXnP -j $J -o State 2>&1 | sed "s/$J/J/"
sacct: warning: only the last run of job J is listed; mete history has all
COMPLETED`,

  'a job beyond its quota says so': `$ mete() { $(sed -n 's/^exec \\(.*\\) slurm sbatch.*/\\1/p' $(command -v sbatch) | tr -d "'") "$@"; }
$ mete quota set small --limit cpus:1 > /dev/null; submit -A small -c2 --wrap true; squeue -h -j $J -o %r; scancel $J
AssociationResourceLimit`,

  'refusals name what is missing': `$ for field in Eligible SubmitLine DerivedExitCode; do sacct -o $field 2>&1 | cut -d';' -f1; done
sacct: error: field "Eligible": mete does not record when a hold or a dependency ends
sacct: error: field "SubmitLine": mete does not store the command line, which may have secrets
sacct: error: field "DerivedExitCode": mete does not record steps
$ for list in 'afterok:1?afterok:2' after:1+5; do sbatch -d $list --wrap true 2>&1 | cut -d';' -f1; done
sbatch: error: --dependency "afterok:1?afterok:2": alternatives with ? are not supported
sbatch: error: --dependency "after:1+5": a delay with + is not supported`,
};

test('the commands show and check the fields of jobs', { skip }, async (context) => {
  const ground = await openGround();
  try {
    const cluster = await startForSlurm(ground, [], ['127.0.0.1']);
    await cluster.addAgent(['--ip', '127.0.0.2', '--hostname', '127.0.0.2', '--resources', 'cpus:4;mem:8000;fpga:2']);
    const start = '$ until [ -n "$(sinfo -h -n 127.0.0.2)" ]; do sleep 0.1; done';
    await runCase({ title: '', text: start }, ground.directory, cluster.env);

    for (const [title, expected] of Object.entries(CASES)) {
      await context.test(title, async (inner) => {
        const { text, errors } = await runCase({ title, text: expected }, ground.directory, cluster.env);
        if (text !== expected) inner.diagnostic(errors);
        assert.equal(text, expected);
      });
    }
  } finally {
    await ground.close();
  }
});
