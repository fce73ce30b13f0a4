/** Real clients of Slurm against mete's commands, and Slurm itself against the recorded answers. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isolated } from '../../../../bench/harness/peers.js';
import { waitFor } from '../../../e2e/ground.js';
import { type Client, type Context, lastLines, MissingTool, runTool } from '../../../mesos-clients/real/client.js';
import { CASES_FILE } from '../cases.js';
import { backUp } from '../cluster.js';
import { IN_NAMESPACES } from './parallel.js';
import { installNextflow, installPython, VERSIONS, Workplace } from './workplace.js';

const ORACLE = fileURLToPath(new URL('../oracle.ts', import.meta.url));
const ORACLE_LIMIT_MS = 900_000;
const ENDS = 'jobs succeed, fail, time out and are cancelled, while the master is killed';
const EXAMPLE = 'runs as in the docs';
const ALL_ENDS = 'COMPLETED FAILED TIMEOUT CANCELLED';

type Checks = Readonly<Record<string, (place: Workplace) => Promise<void>>>;

function client(
  name: string,
  version: string,
  checks: Checks,
  install: (context: Context) => Promise<string> = installPython,
  masterFlags: readonly string[] = [],
): Client {
  return {
    name,
    version,
    registry: 'PyPI',
    async run(context) {
      const place = await Workplace.open(context, await install(context), masterFlags);
      for (const [what, check] of Object.entries(checks)) {
        await context.check({ program: name, what }, () => check(place));
      }
    },
  };
}

/** `seen`: what ends.py prints. */
function endsInPython(name: string, states: string, seen: object): Checks {
  return {
    async [ENDS](place) {
      const found = await place.runEnds(`python ends.py ${name}`, false);
      assert.equal(found.ended.code, 0, lastLines(found.ended));
      assert.deepEqual([found.states, JSON.parse(found.ended.stdout)], [states, seen]);
    },
  };
}

function pythonExample(file: string, printed: string): Checks {
  return { [EXAMPLE]: async (place) => assert.equal(await place.runExample(file, `python ${file}`), printed) };
}

function smallProgram(name: string, printed: string): Checks {
  return {
    async 'runs jobs'(place) {
      assert.equal(await place.succeed(`python others.py ${name}`), printed);
      await place.checkSize();
    },
  };
}

const SNAKEMAKE_FLAGS = '--executor slurm --jobs 50 --slurm-init-seconds-before-status-checks 2';

const SNAKEMAKE = client('Snakemake', VERSIONS.snakemake, {
  async [EXAMPLE](place) {
    assert.equal(await place.runExample('Snakefile', `snakemake ${SNAKEMAKE_FLAGS} >&2; cat 1.txt 2.txt`), '1\n4');
  },
  async [ENDS](place) {
    const { ended, states } = await place.runEnds(`snakemake -s ends.smk --keep-going ${SNAKEMAKE_FLAGS}`, true);
    const reported = [...ended.stderr.matchAll(/SLURM status is: '(\w+)'/g)].map(([, state]) => state);
    assert.deepEqual([ended.code, states], [1, ALL_ENDS], lastLines(ended));
    assert.deepEqual([...new Set(reported)].sort(), ['CANCELLED', 'FAILED', 'TIMEOUT']);
    assert.equal(await place.succeed('ls *.done'), 'succeed.done');
  },
  async 'runs each step once through the restore of a backup from before its start'(place) {
    const restore = await backUp(place.cluster);
    const workflow = place.succeed(`snakemake -s restore.smk ${SNAKEMAKE_FLAGS}`);
    workflow.catch(() => undefined);
    await place.succeed('until [ "$(cat runs | wc -l)" = 2 ]; do sleep 0.2; done');

    await restore();
    await place.succeed('touch restored');
    await workflow;
    assert.equal(await place.succeed('sort runs | xargs'), '1.first 1.second 2.first 2.second');
  },
});

const NEXTFLOW = client(
  'Nextflow',
  '24.10.0',
  {
    async [EXAMPLE](place) {
      const line = 'nextflow -q run main.nf -process.executor slurm | grep . | sort | xargs';
      assert.equal(await place.runExample('main.nf', line), '1 4 9');
    },
    async [ENDS](place) {
      const line = 'nextflow run ends.nf -process.executor slurm -with-trace trace.txt';
      const { ended, states } = await place.runEnds(line, true);
      // Its script exits at the signal that it has asked for before the time limit.
      assert.deepEqual([ended.code, states], [0, 'COMPLETED FAILED FAILED CANCELLED'], lastLines(ended));
      const trace = (await place.succeed('tail -n +2 trace.txt | cut -f 4-6 | sort')).replaceAll('\t', ' ').split('\n');
      assert.deepEqual(trace, [
        'job (cancel) FAILED 143',
        'job (fail) FAILED 3',
        'job (succeed) COMPLETED 0',
        'job (timeout) FAILED 140',
      ]);
    },
  },
  installNextflow,
);

// At the signal before its time limit, a job without a checkpoint fails.
const SUBMITIT = client('submitit', VERSIONS.submitit, {
  ...pythonExample('with_submitit.py', '[1, 4, 9]'),
  ...endsInPython('submitit', 'COMPLETED FAILED FAILED CANCELLED', {
    succeed: 'COMPLETED',
    fail: 'FAILED',
    timeout: 'FAILED',
    cancel: 'CANCELLED',
  }),
});

const PREEMPTED = client(
  'submitit at preemption',
  VERSIONS.submitit,
  {
    async 'checkpoints and resumes'(place) {
      const result = place.succeed('python others.py preemption');
      result.catch(() => undefined);
      await waitFor('the job to count', () => existsSync(join(place.cwd, 'counting')));
      const urgent = await place.succeed('sbatch --parsable -c 4 -w 127.0.0.1 --wrap true');
      await place.succeed(`scontrol update JobId=${urgent} Priority=10`);
      assert.equal(await result, 'resumed 1');
    },
  },
  installPython,
  ['--preemption', '--preemption-wait', '1secs'],
);

// With its defaults, the launcher names output directories that do not exist at the submission.
const HYDRA = client("Hydra's submitit launcher", VERSIONS['hydra-submitit-launcher'], {
  async 'runs a sweep as an array'(place) {
    const size = 'hydra.launcher.{cpus_per_task=2,mem_gb=1,timeout_min=10}';
    const line = `python sweep.py --multirun hydra/launcher=submitit_slurm ${size} +n=1,2,3 >&2; cat *.result`;
    assert.equal(await place.succeed(line), '0 1\n1 4\n2 9');
    await place.checkSize();
  },
});

const DASK = client('dask-jobqueue', VERSIONS['dask-jobqueue'], {
  ...pythonExample('with_dask.py', '[1, 4, 9]'),
  ...endsInPython('dask', ALL_ENDS, { succeed: 1024, workers: 0 }),
});

const PARSL = client('Parsl', VERSIONS.parsl, {
  ...pythonExample('with_parsl.py', '[1, 4, 9]'),
  ...endsInPython('parsl', ALL_ENDS, { succeed: 'COMPLETED', fail: 'FAILED', timeout: 'TIMEOUT', cancel: 'CANCELLED' }),
});

/** Debian's packages, for the system's Python. */
async function needParallel(): Promise<string> {
  const probe = 'mpirun -V && /usr/bin/python3 -c "import mpi4py, torch"';
  const found = await runTool('sh', ['-c', probe], { limitMs: ORACLE_LIMIT_MS });
  if (found.code !== 0) throw new MissingTool('install openmpi-bin, python3-mpi4py and python3-torch');
  return '/usr/bin';
}

const submitted = (job: string): string => `sbatch -QW -o out -e err ${job} || { cat err; exit 1; }; sort out`;
const RANKS = '127.0.0.1 6\n127.0.0.1 6\n127.0.0.2 6\n127.0.0.2 6';

const PARALLEL = client(
  'torchrun and mpirun',
  'of Debian',
  {
    async 'torchrun on two nodes, as in the docs'(place) {
      // With Python 3.11, Debian's torchrun fails on the default of these two options.
      const prepare = "export PET_REDIRECTS=2 PET_TEE=2; sed -i 's/train.py/others.py torch/' train.sh";
      const line = `${prepare}; ${submitted('train.sh')}`;
      assert.equal(await place.runExample('train.sh', line), RANKS);
    },
    async 'mpirun on two nodes'(place) {
      const mpirun = 'mpirun --allow-run-as-root --bind-to none --mca btl self,tcp --mca btl_tcp_if_include lo';
      const job = `${mpirun} --mca oob_tcp_if_include lo python3 others.py mpi`;
      assert.equal(await place.succeed(submitted(`-N 2 --ntasks-per-node 2 --wrap '${job}'`)), RANKS);
    },
  },
  needParallel,
);

const SLURM: Client = {
  name: 'Slurm as the oracle',
  version: '22.05',
  registry: 'Debian',
  async run({ directory, check, write }) {
    if (!existsSync('/etc/debian_version')) throw new MissingTool('it needs Debian');
    const work = join(directory, 'work');
    mkdirSync(work);
    const program = [process.execPath, '--import', 'tsx', ORACLE, directory];
    await check({ program: 'cases.txt', what: 'Slurm gives the recorded answers' }, async () => {
      const installed = await runTool(program[0]!, program.slice(1), { limitMs: ORACLE_LIMIT_MS });
      assert.equal(installed.code, 0, lastLines(installed));
      const ended = await runTool('unshare', isolated([...program, work]), { limitMs: ORACLE_LIMIT_MS });
      assert.ok(ended.stdout !== '', lastLines(ended));
      if (write) writeFileSync(CASES_FILE, ended.stdout);
      assert.equal(ended.stdout, readFileSync(CASES_FILE, 'utf8'));
    });
  },
};

export const SLURM_CLIENTS: readonly Client[] = [
  SLURM,
  SNAKEMAKE,
  NEXTFLOW,
  SUBMITIT,
  PREEMPTED,
  HYDRA,
  DASK,
  PARSL,
  PARALLEL,
  IN_NAMESPACES,
  client('PSI-J', VERSIONS['psij-python'], smallProgram('psij', 'COMPLETED FAILED')),
  client('executorlib', VERSIONS['executorlib[cluster]'], smallProgram('executorlib', '1025')),
  client('qtoolkit', VERSIONS.qtoolkit, smallProgram('qtoolkit', 'first 2 100 600 QUEUED SUCCESSFUL DONE')),
  client('Toil', VERSIONS.toil, smallProgram('toil', 'in a job')),
];
