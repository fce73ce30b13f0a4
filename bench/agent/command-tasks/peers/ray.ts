/** Ray: each command is a remote function that starts a shell. */
import { writeFileSync } from 'node:fs';
import { availableParallelism, homedir } from 'node:os';
import { join } from 'node:path';
import { installPython, pythonIn } from './packages.js';
import type { Peer } from './peer.js';
import { PythonCluster, timeProgram } from './programs.js';

const VERSION = '2.61.0';

const COMMAND = `
import subprocess, sys, time, ray
@ray.remote
def run(command):
    return subprocess.run(command, shell=True).returncode
def run_all(count):
    if any(ray.get([run.remote('true') for _ in range(count)])):
        sys.exit('a command failed')
`;

const CLUSTER = `${COMMAND}
ray.init(address='local', num_cpus=int(sys.argv[2]), num_gpus=0, object_store_memory=100_000_000,
         include_dashboard=False, log_to_driver=False, _node_ip_address='127.0.0.1', _temp_dir=sys.argv[1])
print('=' + ray.get_runtime_context().gcs_address, flush=True)
for line in sys.stdin:
    start = time.time()
    run_all(int(line))
    print('=' + str((time.time() - start) * 1000), flush=True)
`;

const CLIENT = `${COMMAND}
ray.init(address=sys.argv[1], log_to_driver=False, _node_ip_address='127.0.0.1')
run_all(1)
`;

/** Ray requests the metadata of cloud machines, even without usage statistics, unless this file names a provider. */
export function keepRayLocal(): void {
  process.env.RAY_USAGE_STATS_ENABLED = '0';
  writeFileSync(join(homedir(), 'ray_bootstrap_config.yaml'), 'provider:\n  type: local\n');
}

export const ray: Peer = {
  title: 'Ray',
  commands: 500,
  install: (directory) => {
    installPython(directory, `ray==${VERSION}`);
    return VERSION;
  },
  start: async (directory, workDirectory) => {
    keepRayLocal();
    const python = pythonIn(directory);
    const cluster = await PythonCluster.start(python, ['-c', CLUSTER, workDirectory, `${availableParallelism()}`]);
    return {
      run: (commands) => cluster.run(commands),
      submitOne: () => timeProgram(python, ['-c', CLIENT, cluster.address]),
    };
  },
};
