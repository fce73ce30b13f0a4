/** MPICH, Open MPI and Lightning on agents in network namespaces, where no rank reaches another through loopback. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { PROGRAM, waitFor } from '../../../e2e/ground.js';
import { type Network, NO_NETWORK, openNetwork } from '../../../faults/network.js';
import {
  type Client,
  type Context,
  INSTALL_MS,
  lastLines,
  MissingTool,
  runTool,
  Unavailable,
} from '../../../mesos-clients/real/client.js';
import { startForSlurm } from '../cluster.js';
import { Workplace } from './workplace.js';

/** Debian's MPICH is 4.0, and Lightning does not work with its PyTorch. That of PyPI brings gigabytes of CUDA. */
const OF_CONDA = ['mpich=5.0.2', 'python=3.12', 'pytorch=2.13.0=cpu_generic*', 'pytorch-lightning=2.6.6'];
const TRAINED = 'rank 0 of 2, weight 3.0\nrank 1 of 2, weight 3.0';

/** With three, mpirun starts its daemons as a step of several tasks. */
const NODES = ['a', 'b', 'c'];

type Check = (place: Workplace) => Promise<void>;
type Checks = Readonly<Record<string, Check>>;

const inScript = (options: string, line: string): string =>
  `sbatch -QW -o out -e err ${options} --wrap '${line}' || { cat err >&2; exit 1; }; sort out`;

/** What world.c prints if its ranks share their nodes with so many. */
function world(...onNodes: number[]): string {
  const size = onNodes.length;
  return onNodes.map((here, rank) => `${rank} of ${size}, ${here} here, sum ${(size * (size - 1)) / 2}`).join('\n');
}

function prints(line: string, expected: string): Check {
  return async (place) => assert.equal(await place.succeed(line), expected);
}

const withMpich = (program: string, mpiexec: string): Checks => ({
  'srun gives one world': prints(`srun -N2 -n4 ${program} | sort`, world(2, 2, 2, 2)),
  'a step of a script, uneven': prints(inScript('-N2 -n4', `srun -n3 ${program}`), world(2, 2, 1)),
  'a step of a script, cyclic': prints(inScript('-N2 -n4', `srun -n3 -m cyclic ${program}`), world(2, 1, 2)),
  async 'MPI_Abort ends the step with its status'(place) {
    const ended = await place.run(`srun -N2 -n3 ${program} 7`);
    assert.equal(ended.code, 7, lastLines(ended));
  },
  'its mpiexec in a script': prints(inScript('-N3', `${mpiexec} ${program}`), world(1, 1, 1)),
});

const OPEN_MPI: Checks = {
  async 'srun fails and names mpirun'(place) {
    const ended = await place.run('srun -N2 ./openmpi');
    assert.deepEqual([ended.code, ended.stdout], [1, ''], lastLines(ended));
    assert.match(ended.stderr, /^srun: error: task \d needs PMIx.* mpirun /m);
  },
  'its mpirun in a script': prints(
    inScript('-N3', 'mpirun.openmpi --allow-run-as-root --bind-to none --mca btl self,tcp ./openmpi'),
    world(1, 1, 1),
  ),
};

const WITH_LIGHTNING: Checks = {
  'the ranks of a gang train together': prints(
    `node ${PROGRAM} run --count 2 --gang --max-per-agent 1 --mem 2000 -- "$(which python)" "$PWD/fit.py" > out; grep -o 'rank .*' out | sort`,
    TRAINED,
  ),
  'the tasks of srun train together': prints(inScript('-N2 --ntasks-per-node=1', 'srun python fit.py'), TRAINED),
};

async function needTools(): Promise<void> {
  if (NO_NETWORK !== false) throw new MissingTool(NO_NETWORK);

  const probe = 'mpicc.mpich -show && mpicc.openmpi --showme';
  const found = await runTool('sh', ['-c', probe], { limitMs: INSTALL_MS });
  if (found.code !== 0) throw new MissingTool('install mpich, libmpich-dev and libopenmpi-dev');
}

async function installWithMicromamba(prefix: string): Promise<void> {
  const args = ['create', '--yes', '--prefix', prefix, '--override-channels', '--channel', 'conda-forge', ...OF_CONDA];
  const ended = await runTool('micromamba', args, { limitMs: INSTALL_MS });
  if (ended.code === 127) throw new Unavailable('MPICH 5 and Lightning need micromamba');
  assert.equal(ended.code, 0, lastLines(ended));
}

async function openPlace({ ground }: Context, network: Network, programs: string): Promise<Workplace> {
  const cluster = await startForSlurm(ground, ['--ip', network.address], []);
  const [token] = /METE1\.\S+/.exec(await ground.succeed(['invite', '--agent', '--master', cluster.master]))!;
  for (const { address, through } of NODES.map((name) => network.host(name))) {
    await cluster.addAgent(['--ip', address, '--hostname', address, '--token', token], { through });
  }
  await waitFor('agents to register', async () => (await cluster.state()).activated_slaves === NODES.length);

  return new Workplace(cluster, programs);
}

export const IN_NAMESPACES: Client = {
  name: 'MPI and Lightning',
  version: 'in network namespaces',
  registry: 'conda-forge',
  async run(context) {
    await needTools();
    const network = openNetwork();

    try {
      const prefix = join(context.directory, 'conda');
      const place = await openPlace(context, network, join(prefix, 'bin'));
      const checkAll = async (program: string, checks: Checks): Promise<void> => {
        for (const [what, check] of Object.entries(checks)) await context.check({ program, what }, () => check(place));
      };

      await place.succeed('mpicc.mpich -o mpich4 world.c; mpicc.openmpi -o openmpi world.c');
      await checkAll('MPICH 4', withMpich('./mpich4', 'mpiexec.mpich'));
      await checkAll('Open MPI', OPEN_MPI);

      await installWithMicromamba(prefix);
      await place.succeed(`MPICH_CC=gcc mpicc -o mpich5 world.c -Wl,-rpath,${prefix}/lib`);
      await checkAll('MPICH 5', withMpich('./mpich5', 'mpiexec'));
      await checkAll('Lightning', WITH_LIGHTNING);
    } finally {
      network.close();
    }
  },
};
