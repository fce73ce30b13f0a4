/**
 * A program that runs the cases against Debian's Slurm, and prints the table with its answers. Its arguments: where
 * Slurm is unpacked, and a work directory. It needs the namespaces of bench/harness/peers.ts. Without a work directory
 * it only unpacks Slurm, which needs the network.
 */
import { installSlurm, startSlurm } from '../../../bench/jobs/slurm/real-slurm.js';
import { FIRST_NUMBER, HOSTS, NODE, readCases, runCase } from './cases.js';

const [installed = '', directory = ''] = process.argv.slice(2);
if (directory === '') {
  installSlurm(installed, true);
  process.exit(0);
}
const size = `CPUs=${NODE.cpus} RealMemory=${NODE.mem}`;
const env = await startSlurm(installed, directory, {
  accounting: true,
  nodes: { [HOSTS[0]]: `${size} Features=fast`, [HOSTS[1]]: size },
  settings: {
    FirstJobId: String(FIRST_NUMBER),
    SelectTypeParameters: 'CR_CPU_Memory',
    DefMemPerCPU: String(NODE.mem / NODE.cpus),
    SchedulerParameters: 'batch_sched_delay=0,sched_interval=1',
    ProctrackType: 'proctrack/linuxproc',
    // Slurm's default; the benchmarks lower it.
    MinJobAge: '300',
  },
});
const { header, cases } = readCases();
const parts = [header];
for (const given of cases) parts.push(`## ${given.title}\n${(await runCase(given, directory, env)).text}`);
process.stdout.write(`${parts.join('\n\n')}\n`, () => process.exit(0));
