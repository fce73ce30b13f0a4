/**
 * `npm run test:clients [-- --of mesos|slurm] [--only TEXT] [--write]`: runs third-party clients of Mesos and of Slurm,
 * installed unmodified from their registries, against real masters and agents. Needs python3 with venv, go, Maven, a
 * JDK, ZooKeeper, MPICH, Open MPI and PyTorch; some minutes.
 */
import { ensureDist } from './lib/dist.mjs';
import { ensureModules } from './lib/modules.mjs';
import { ensureAddon } from './lib/native.mjs';
import { runTypeScript } from './lib/run-typescript.mjs';

await ensureModules();
await ensureDist();
ensureAddon();
await runTypeScript('test/mesos-clients/real/run.ts', process.argv.slice(2));
