/** A program that measures Slurm or mete on equal nodes. It runs in namespaces of its own, which end its daemons. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { packageFolder } from '../../../src/base/package-folder.js';
import { shellQuote } from '../../../src/base/shell-quote.js';
import { startServiceOf, untilConnected } from '../../agent/agent-restart/processes.js';
import { outputOf } from '../../agent/command-tasks/peers/programs.js';
import { startSlurm } from './real-slurm.js';
import { CPUS, measureAll } from './workloads.js';

const NODES = ['n1', 'n2'];
const MEMORY_MB = 8000;

async function startMete(directory: string): Promise<NodeJS.ProcessEnv> {
  const program = join(packageFolder(), 'dist/bin/mete.js');
  const quiet = ['--ip', '127.0.0.1', '--port', '0', '--log-level', 'error'];
  const { address } = await startServiceOf(program, ['master', ...quiet, '--work-dir', join(directory, 'master')]);
  const joining = ['--master', address, '--resources', `cpus:${CPUS};mem:${MEMORY_MB};disk:1000;ports:[]`];
  for (const node of NODES) {
    await startServiceOf(program, ['agent', ...quiet, ...joining, '--work-dir', join(directory, node)]);
  }
  await untilConnected(address, NODES.length);
  const bin = join(directory, 'bin');
  outputOf(process.execPath, [program, 'slurm', 'link', bin]);
  return { ...process.env, METE_MASTER: address, PATH: `${bin}:${process.env['PATH']}` };
}

async function startRealSlurm(installed: string, directory: string): Promise<NodeJS.ProcessEnv> {
  const nodes = Object.fromEntries(NODES.map((node) => [node, `CPUs=${CPUS} RealMemory=${MEMORY_MB}`]));
  const env = await startSlurm(installed, directory, { nodes, accounting: true, settings: { MaxArraySize: '10000' } });
  // Snakemake removes SLURM_CONF from the environment of its jobs, and their srun needs it.
  const bin = join(directory, 'bin');
  const srun = outputOf('sh', ['-c', 'command -v srun'], { env }).trim();
  const script = `#!/bin/sh\nSLURM_CONF=${shellQuote(env['SLURM_CONF'] ?? '')} exec ${shellQuote(srun)} "$@"\n`;
  mkdirSync(bin);
  writeFileSync(join(bin, 'srun'), script, { mode: 0o755 });
  return { ...env, PATH: `${bin}:${env['PATH']}` };
}

const [name = '', installed = '', directory = ''] = process.argv.slice(2);
// With this variable, each start of Node reads a file of certificates.
delete process.env.NODE_EXTRA_CA_CERTS;
delete process.env.XDG_CACHE_HOME;
process.env.HOME = directory;
process.env.USER = userInfo().username;
process.env.TMPDIR = directory;
const started = name === 'mete' ? startMete(directory) : startRealSlurm(installed, directory);
const answer = await started.then((env) => measureAll(installed, directory, env)).catch(String);
process.send!(answer, () => process.exit(0));
